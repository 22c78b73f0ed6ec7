using System.Buffers.Binary;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Storage.Snapshots;

namespace Synod.Engine.Snapshots;

/// <summary>The content of a chunk. The numbers are on disk and on the wire.</summary>
internal enum SnapshotChunkKind : byte
{
    /// <summary>The cluster, members and slot of the snapshot.</summary>
    Header = 1,

    /// <summary>The sessions.</summary>
    Sessions = 2,

    /// <summary>A slice of the state machine, whose version is the state machine's.</summary>
    State = 3,

    /// <summary>The end, with the number of chunks before it.</summary>
    End = 4,

    /// <summary>The first bytes of a payload that is too long for one chunk. The next chunk continues it.</summary>
    Part = 5,

    /// <summary>The files of values that the snapshot names. Only a node's own disk has such a snapshot.</summary>
    ValueFiles = 6,

    /// <summary>Like <see cref="State"/>, with the places of values instead of their bytes.</summary>
    LocalState = 7,
}

/// <summary>
/// The first chunk of a snapshot. It has no promises or ballots, so every member writes the same snapshot, and a member
/// that installs it keeps its own promises.
/// </summary>
/// <param name="ClusterId">The cluster.</param>
/// <param name="Group">The group.</param>
/// <param name="Configuration">The number of the configuration in force at the slot.</param>
/// <param name="Voters">Its voters, in order.</param>
/// <param name="Slot">The last slot applied.</param>
/// <param name="EffectSum">The state machine's effect sum.</param>
internal sealed record SnapshotHeader(
    ulong ClusterId, uint Group, ulong Configuration, IReadOnlyList<NodeId> Voters, Slot Slot,
    ulong EffectSum)
{
    /// <summary>The version of header, sessions and end that this code writes.</summary>
    public const byte FormatVersion = 2;

    /// <summary>The first version, which is still read. Its header has one more field.</summary>
    public const byte FirstFormatVersion = 1;

    /// <summary>
    /// In a snapshot of the first version, the sum of the times in all decrees up to the slot, in microseconds. Later
    /// versions do not contain it.
    /// </summary>
    public ulong? DecreeTime { get; init; }

    /// <summary>The whole configuration; null if it is the first one.</summary>
    public Configuration? Changed { get; init; }

    /// <summary>
    /// The state machine has the effects of all slots up to this one, which is later than <see cref="Slot"/>; null if
    /// it has no further ones. Only data format 9 has this field.
    /// </summary>
    public Slot? AheadUpTo { get; init; }

    /// <summary>
    /// The highest accepted time, more than a hundred thousand years. A higher one could overflow and stop the node.
    /// </summary>
    private const ulong DecreeTimeMax = 1UL << 62;

    private const ulong Magic = 0x746F6873_44594E53; // "SNYDshot"

    /// <summary>Whether a file begins like a snapshot. The rest may be damaged.</summary>
    public static bool HasMagic(ReadOnlySpan<byte> file) =>
        file.Length >= SnapshotChunk.HeaderBytes + sizeof(ulong)
        && BinaryPrimitives.ReadUInt64LittleEndian(file[SnapshotChunk.HeaderBytes..]) == Magic;

    internal void Write(ByteWriter into)
    {
        into.U64(Magic);
        into.U64(ClusterId);
        into.U32(Group);
        into.U64(Configuration);
        into.U32((uint)Voters.Count);
        foreach (var voter in Voters)
        {
            into.U32(voter.Number);
        }
        into.Slot(Slot);
        into.U64(EffectSum);
        if (Changed is not null)
        {
            into.Bytes(Changed.ToValue().Span);
        }
        if (AheadUpTo is { } ahead)
        {
            into.Slot(ahead);
        }
    }

    internal static SnapshotHeader? Read(ref ByteReader reader, byte version)
    {
        var magic = reader.U64();
        var cluster = reader.U64();
        var group = reader.U32();
        var configuration = reader.U64();
        var count = reader.U32();
        var voters = new List<NodeId>();
        for (var i = 0u; i < count && !reader.IsBad; i++)
        {
            voters.Add(new NodeId(reader.U32()));
        }
        var slot = reader.Slot();
        ulong? time = version == FirstFormatVersion ? reader.U64() : null;
        var header = new SnapshotHeader(cluster, group, configuration, voters, slot, reader.U64())
        {
            DecreeTime = time,
            Changed = configuration > 1 ? Paxos.Configuration.FromValueOrNull(reader.Value()) : null,
            AheadUpTo = reader.IsAtEnd ? null : reader.Slot(),
        };
        return reader.IsBad || !reader.IsAtEnd || magic != Magic || time > DecreeTimeMax || header.AheadUpTo <= slot
            || configuration != (header.Changed?.Number ?? 1) ? null : header;
    }
}
