using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Contents;
using RegisterView = Synod.Registers.RegisterView;

namespace Synod.Node.Stores.Registers;

/// <summary>One register in a record of a backup.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Payload">Its content.</param>
/// <param name="Version">Its version.</param>
/// <param name="Ticks">Its remaining time to live, or <see cref="NoTimeToLive"/>.</param>
internal readonly record struct SavedRegister(
    ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Payload, ulong Version, long Ticks)
{
    public const long NoTimeToLive = -1;

    /// <summary>Stands in place of the ticks. The date and the ticks follow. It needs data format 9.</summary>
    private const long DateMark = -2;

    /// <summary>The <see cref="ContentHead.Date"/> from which the ticks count, or 0.</summary>
    public ulong Date { get; init; }

    public RegisterView State => new(Payload, Version, 0, Ticks == NoTimeToLive ? null : new TimeSpan(Ticks));

    public uint KeySum => Crc32C.Of(Key.Span);

    public uint WholeSum
    {
        get
        {
            var numbers = new ByteWriter(sizeof(ulong) + sizeof(long));
            numbers.U64(Version);
            numbers.I64(Ticks);
            return Crc32C.Of(numbers.Span, Crc32C.Of(Payload.Span, KeySum));
        }
    }

    public static SavedRegister Read(ref ByteReader reader)
    {
        var register = new SavedRegister(reader.Bytes(), reader.Bytes(), reader.U64(), reader.I64());
        if (register.Ticks == DateMark)
        {
            register = register with { Date = reader.U64(), Ticks = reader.I64() };
        }
        if (register.Date > ContentHead.DateMax)
        {
            reader.Bad();
        }
        return register;
    }

    public void Write(ByteWriter writer)
    {
        writer.Bytes(Key.Span);
        writer.Bytes(Payload.Span);
        writer.U64(Version);
        if (Date != 0)
        {
            writer.I64(DateMark);
            writer.U64(Date);
        }
        writer.I64(Ticks);
    }
}
