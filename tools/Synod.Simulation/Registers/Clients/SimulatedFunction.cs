using System.Buffers.Binary;
using Synod.Contracts.Messages;
using Synod.Registers;
using Synod.Registers.Copies;

namespace Synod.Simulation.Registers.Clients;

/// <summary>
/// The change function of simulated clients. The value of a key begins with the number of the operation that wrote it. A
/// list consists of such numbers.
/// </summary>
internal sealed class SimulatedFunction : IChangeFunction, IRegisterClasses
{
    public const int EntryBytes = 4;

    /// <summary>The outcome of a change.</summary>
    /// <param name="Found">The value before the change, or the number of entries after it.</param>
    /// <param name="Version">The version after the change; 0 if the register never had content.</param>
    /// <param name="Changed">Whether the change has written.</param>
    /// <param name="Remaining">The time that remains, if the change has written nothing.</param>
    public readonly record struct Outcome(ulong Found, ulong Version, bool Changed, TimeSpan? Remaining)
    {
        public static Outcome Read(ReadOnlyMemory<byte> bytes)
        {
            var reader = new ByteReader(bytes);
            return new Outcome(
                reader.U64(), reader.U64(), reader.Flag(), reader.IsAtEnd ? null : new TimeSpan((long)reader.U64()));
        }
    }

    /// <summary>Encodes the change of an operation.</summary>
    public static byte[] Encode(KeyOperation operation)
    {
        var writer = new ByteWriter(64);
        writer.U8((byte)operation.Kind);
        writer.U64(operation.Number);
        writer.U64(operation.Expected);
        writer.U32((uint)operation.TimeToLive.TotalMilliseconds);
        writer.U8(operation.KeepsTimeToLive ? (byte)1 : (byte)0);
        writer.U32((uint)operation.FillBytes);
        writer.U8(operation.VariesTimeToLive ? (byte)1 : (byte)0);
        writer.U8(operation.ReadsTimeToLive ? (byte)1 : (byte)0);
        return writer.Span.ToArray();
    }

    /// <summary>The milliseconds that a change sets if its time to live depends on the value that it has found.</summary>
    public static uint Vary(uint timeToLive, ulong found) => found % 2 == 1 ? 1 + (timeToLive / 20) : timeToLive;

    public static bool IsOdd(ReadOnlySpan<byte> payload) => payload[0] % 2 == 1;

    public bool IsMarked(ReadOnlySpan<byte> key, ReadOnlySpan<byte> payload) => IsOdd(payload);

    public byte GroupOf(ReadOnlySpan<byte> key) => KeyNames.GroupOf(key);

    public bool ReadsTimeToLive(ReadOnlySpan<byte> change) => change[^1] == 1;

    /// <summary>The number of the operation that wrote a value; 0 for an empty register.</summary>
    public static ulong ValueOf(ReadOnlyMemory<byte>? payload) =>
        payload is { } bytes ? BinaryPrimitives.ReadUInt64LittleEndian(bytes.Span) : 0;

    /// <summary>The entries of a list.</summary>
    public static ulong[] EntriesOf(ReadOnlyMemory<byte>? payload)
    {
        var bytes = payload.GetValueOrDefault();
        var entries = new ulong[bytes.Length / EntryBytes];
        for (var i = 0; i < entries.Length; i++)
        {
            entries[i] = BinaryPrimitives.ReadUInt32LittleEndian(bytes.Span[(i * EntryBytes)..]);
        }
        return entries;
    }

    public ChangeResult Apply(in RegisterView current, ReadOnlySpan<byte> change)
    {
        var reader = new ByteReader(change.ToArray());
        var kind = (KeyOperationKind)reader.U8();
        var (number, expected, timeToLive) = (reader.U64(), reader.U64(), reader.U32());
        var (keeps, fill) = (reader.Flag(), reader.U32());
        if (kind == KeyOperationKind.Append)
        {
            var old = current.Payload.GetValueOrDefault().Span;
            var list = new byte[old.Length + EntryBytes];
            old.CopyTo(list);
            BinaryPrimitives.WriteUInt32LittleEndian(list.AsSpan(old.Length), (uint)number);
            return Written(current, list, (ulong)(list.Length / EntryBytes), ExpiryChange.Keep, 0);
        }
        var found = ValueOf(current.Payload);
        timeToLive = reader.Flag() ? Vary(timeToLive, found) : timeToLive;
        if (kind == KeyOperationKind.Look || (kind == KeyOperationKind.Swap && found != expected)
            || (kind == KeyOperationKind.Delete && found == 0))
        {
            var remaining = ReadsTimeToLive(change) ? current.TimeToLive : null;
            return new ChangeResult { Outcome = Encode(found, current.Version, false, remaining) };
        }
        if (kind == KeyOperationKind.Delete)
        {
            return Written(current, null, found, ExpiryChange.Clear, 0);
        }
        var value = new byte[8 + fill];
        BinaryPrimitives.WriteUInt64LittleEndian(value, number);
        return Written(
            current, value, found,
            keeps ? ExpiryChange.Keep : timeToLive > 0 ? ExpiryChange.Set : ExpiryChange.Clear, timeToLive);
    }

    private static ChangeResult Written(
        in RegisterView current, byte[]? payload, ulong found, ExpiryChange expiry, uint timeToLive) => new()
        {
            Writes = true,
            Payload = payload is null ? (ReadOnlyMemory<byte>?)null : payload,
            Expiry = expiry,
            TimeToLive = TimeSpan.FromMilliseconds(timeToLive),
            Outcome = Encode(found, current.NextVersion, true),
        };

    private static byte[] Encode(ulong found, ulong version, bool changed, TimeSpan? remaining = null)
    {
        var writer = new ByteWriter(17);
        writer.U64(found);
        writer.U64(version);
        writer.U8(changed ? (byte)1 : (byte)0);
        if (remaining is { } time)
        {
            writer.U64((ulong)time.Ticks);
        }
        return writer.Span.ToArray();
    }
}
