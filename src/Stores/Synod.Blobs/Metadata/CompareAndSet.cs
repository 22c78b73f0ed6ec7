using System.Buffers.Binary;
using Synod.Paxos;
using Synod.Registers;
using Synod.Registers.Copies;
using Synod.Registers.Queues;

namespace Synod.Blobs.Metadata;

/// <summary>
/// The change of the object store's registers: an expected version, followed by the new payload. Only the announcement
/// of an upload is computed from the record, so that it needs no read before it.
/// </summary>
internal sealed class CompareAndSet : IChangeFunction, IRegisterClasses
{
    internal const ulong AnyVersion = ulong.MaxValue;

    /// <summary>No register has this version, so it marks an announcement.</summary>
    private const ulong Announcement = ulong.MaxValue - 1;

    /// <summary>The mark, the blob and the node.</summary>
    private const int AnnouncementBytes = (2 * sizeof(ulong)) + sizeof(uint);

    private static readonly byte[] Written = [1];

    /// <summary>
    /// A refused update reads the register again and returns, and <see cref="RegisterCalls"/> runs only one at a time
    /// for a key. Without a place in the queue, a distant node would never write between the updates of a near one.
    /// </summary>
    private static readonly Contender Updater = new(Contender.IdOfNode, TimeSpan.FromMilliseconds(150));

    /// <inheritdoc/>
    public ChangeResult Apply(in RegisterView current, ReadOnlySpan<byte> change)
    {
        if (change.Length == AnnouncementBytes && BinaryPrimitives.ReadUInt64LittleEndian(change) == Announcement)
        {
            return Announce(current, change[sizeof(ulong)..]);
        }
        if (!BinaryPrimitives.TryReadUInt64LittleEndian(change, out var expected))
        {
            return default;
        }

        var contender = expected == AnyVersion ? default : Updater;
        if (expected != AnyVersion && expected != VersionOf(current))
        {
            return new ChangeResult { Contender = contender };
        }

        var result = new ChangeResult { Writes = true, Outcome = Written, Contender = contender };
        return change.Length == sizeof(ulong) ? result : result with { Payload = change[sizeof(ulong)..].ToArray() };
    }

    /// <inheritdoc/>
    public bool TakesSpace(ReadOnlySpan<byte> change) => change.Length > sizeof(ulong) && !LeavesOnlyUploads(change);

    bool IRegisterClasses.IsMarked(ReadOnlySpan<byte> key, ReadOnlySpan<byte> payload) =>
        key.StartsWith((byte)RegisterKeys.Objects[0]) && RecordCodec.MayHaveMultiparts(payload);

    internal static ulong VersionOf(in RegisterView view) => view.Payload is null ? 0 : view.Version;

    internal static byte[] Encode(ulong expected, ReadOnlySpan<byte> payload)
    {
        var change = new byte[sizeof(ulong) + payload.Length];
        BinaryPrimitives.WriteUInt64LittleEndian(change, expected);
        payload.CopyTo(change.AsSpan(sizeof(ulong)));
        return change;
    }

    internal static byte[] EncodeAnnouncement(ulong blob, NodeId node)
    {
        Span<byte> fields = stackalloc byte[AnnouncementBytes - sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(fields, blob);
        BinaryPrimitives.WriteUInt32LittleEndian(fields[sizeof(ulong)..], node.Number);
        return Encode(Announcement, fields);
    }

    /// <summary>The register after an announcement that has created it; otherwise null.</summary>
    internal static RegisterView? CreatedBy(ulong blob, NodeId node, ReadOnlySpan<byte> outcome) =>
        BinaryPrimitives.TryReadUInt64LittleEndian(outcome, out var version)
            ? new(RecordCodec.Write(ObjectRecord.Empty.Begin(blob, node, static _ => true)), version, 0, null)
            : null;

    /// <summary>
    /// Such a change of an existing record counts as a deletion. Otherwise an ended upload would keep its object on a
    /// full disk, where no pass can cancel that upload.
    /// </summary>
    private static bool LeavesOnlyUploads(ReadOnlySpan<byte> change) =>
        BinaryPrimitives.ReadUInt64LittleEndian(change) is > 0 and < Announcement
        && RecordCodec.HasOnlyUploads(change[sizeof(ulong)..]);

    /// <summary>
    /// It writes nothing if the record has another upload of the node, because only the node knows whether that one has
    /// failed. For a new key, the outcome is the version.
    /// </summary>
    private static ChangeResult Announce(in RegisterView current, ReadOnlySpan<byte> fields)
    {
        var blob = BinaryPrimitives.ReadUInt64LittleEndian(fields);
        var node = new NodeId(BinaryPrimitives.ReadUInt32LittleEndian(fields[sizeof(ulong)..]));
        var record = RecordCodec.ReadObject(current.Payload);
        if (record.Running.Any(upload => upload.Node == node))
        {
            return default;
        }
        return new ChangeResult
        {
            Writes = true,
            Payload = RecordCodec.Write(record.Begin(blob, node, static _ => true)),
            Outcome = current.Payload is null ? Encode(current.NextVersion, []) : Written,
        };
    }
}
