using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Objects.Storage;

/// <summary>The numbers of a database that belong to its last command.</summary>
/// <param name="Slot">The slot of the command.</param>
/// <param name="EffectSum">A checksum over all effects.</param>
/// <param name="LastTid">The newest transaction.</param>
/// <param name="LastOid">The highest number of an object that was stored or reserved.</param>
/// <param name="Objects">The number of objects with content.</param>
/// <param name="Bytes">The bytes of all revisions that were written.</param>
/// <param name="PackedUpTo">Revisions that were replaced up to this time may be missing.</param>
/// <param name="Places">How many transactions got a place among those that wait.</param>
internal sealed record Progress(
    Slot Slot, ulong EffectSum, ulong LastTid, ulong LastOid, long Objects, long Bytes, ulong PackedUpTo, ulong Places)
{
    private const ulong Prime = 0x100000001B3;

    /// <summary>The numbers of an empty database.</summary>
    public static Progress None { get; } = new(Slot.Zero, 0, 0, 0, 0, 0, 0, 0);

    /// <summary>Adds an effect to the checksum.</summary>
    public Progress With(params ReadOnlySpan<ulong> effect)
    {
        var sum = EffectSum;
        foreach (var part in effect)
        {
            sum = unchecked((sum ^ part) * Prime);
            sum ^= sum >> 29;
        }
        return this with { EffectSum = sum };
    }

    internal void Put(MapChanges changes)
    {
        var writer = new ByteWriter(80);
        writer.Slot(Slot);
        foreach (var number in new[]
        {
            EffectSum, LastTid, LastOid, (ulong)Objects, (ulong)Bytes, PackedUpTo, Places,
        })
        {
            writer.U64(number);
        }
        changes.Put(Keys.Progress, writer.Memory);
    }

    /// <summary>Reads the numbers of a map.</summary>
    public static Progress Read(IMapReader map)
    {
        ArgumentNullException.ThrowIfNull(map);
        if (!map.TryGet(Keys.Progress, out var value))
        {
            return None;
        }
        var reader = new ByteReader(value);
        return new Progress(
            reader.Slot(), reader.U64(), reader.U64(), reader.U64(), reader.I64(), reader.I64(), reader.U64(), reader.U64());
    }
}
