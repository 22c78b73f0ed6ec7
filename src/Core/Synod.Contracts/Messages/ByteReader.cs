using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Contracts.Messages;

/// <summary>
/// Reads the fields that a <see cref="ByteWriter"/> wrote. It never throws on malformed input. The first invalid field
/// sets <see cref="IsBad"/>, and every later field reads as zero. So the caller checks once, at the end.
/// </summary>
/// <remarks>
/// Returned bytes are slices of the input, so they keep all of the input in memory. <see cref="Value"/> limits that.
/// </remarks>
public ref struct ByteReader(ReadOnlyMemory<byte> memory)
{
    /// <summary>
    /// Values of frames up to this size are never copied. It is just large enough to make the blocks of
    /// <see cref="ByteBlocks"/> large objects.
    /// </summary>
    public const int FrameBytesKeptMin = 84 * 1024;

    /// <summary>A value of a larger frame is copied if it is smaller than the frame divided by this number.</summary>
    public const int KeptShareMax = 4;

    private readonly ReadOnlyMemory<byte> _memory = memory;
    private readonly ReadOnlySpan<byte> _span = memory.Span;

    private ByteReader(ReadOnlySpan<byte> span)
        : this(default(ReadOnlyMemory<byte>)) => _span = span;

    /// <summary>
    /// Creates a reader for bytes that are valid only for a short time, such as a command that is being applied. The
    /// reader returns copies of them.
    /// </summary>
    public static ByteReader Over(ReadOnlySpan<byte> span) => new(span);

    /// <summary>Bytes read so far.</summary>
    public int Position { get; private set; }

    /// <summary>Whether the input is malformed.</summary>
    public bool IsBad { get; private set; }

    /// <summary>Whether all input is read, or the input is malformed.</summary>
    public readonly bool IsAtEnd => IsBad || Position == _span.Length;

    /// <summary>One byte.</summary>
    public byte U8() => TryTake(1, out var span) ? span[0] : (byte)0;

    /// <summary>Four bytes.</summary>
    public uint U32() => TryTake(4, out var span) ? BinaryPrimitives.ReadUInt32LittleEndian(span) : 0;

    /// <summary>Eight bytes.</summary>
    public ulong U64() => TryTake(8, out var span) ? BinaryPrimitives.ReadUInt64LittleEndian(span) : 0;

    /// <summary>Eight bytes.</summary>
    public long I64() => unchecked((long)U64());

    /// <summary>A Boolean: one byte, 0 or 1.</summary>
    public bool Flag()
    {
        var b = U8();
        IsBad |= b > 1;
        return b == 1;
    }

    /// <summary>A slot.</summary>
    public Slot Slot()
    {
        var number = U64();
        if (number > Paxos.Slot.NumberMax)
        {
            IsBad = true;
            number = 0;
        }
        return new Slot(number);
    }

    /// <summary>A ballot.</summary>
    public Ballot Ballot()
    {
        var ballot = new Ballot(U64(), new NodeId(U32()), U32());
        // Either all fields are zero, or the round is in its range and node and incarnation are set.
        var none = ballot == default;
        var possible = ballot.Round is > 0 and <= Paxos.Ballot.RoundMax
            && ballot.Node.Number != 0 && ballot.Incarnation != 0;
        IsBad |= !none && !possible;
        return IsBad ? default : ballot;
    }

    /// <summary>A length, then that many bytes. They are copied only if <see cref="Over"/> made the reader.</summary>
    public ReadOnlyMemory<byte> Bytes()
    {
        var length = U32();
        var start = Position;
        if (length > int.MaxValue || !TryTake((int)length, out var span))
        {
            return Bad();
        }
        return _memory.Length == _span.Length ? _memory.Slice(start, (int)length) : span.ToArray();
    }

    /// <summary>
    /// A value. A small value of a large frame is copied, because values are kept for long. Otherwise a value of a
    /// hundred bytes could keep a megabyte in memory, and the limits on memory would not hold.
    /// </summary>
    public Value Value()
    {
        var bytes = Bytes();
        return new Value(KeepsTooMuch(bytes) ? bytes.ToArray() : bytes);
    }

    /// <summary>Skips bytes.</summary>
    public void Skip(int count) => TryTake(count, out _);

    /// <summary>A decree.</summary>
    public Decree Decree()
    {
        var kind = (DecreeKind)U8();
        var value = Value();
        IsBad |= kind is < DecreeKind.NoOp or > DecreeKind.FirstFormat;
        return IsBad ? default : new Decree(kind, value);
    }

    /// <summary>Marks the input as malformed. Returns no bytes.</summary>
    public ReadOnlyMemory<byte> Bad()
    {
        IsBad = true;
        return default;
    }

    private static bool KeepsTooMuch(ReadOnlyMemory<byte> bytes) =>
        MemoryMarshal.TryGetArray(bytes, out var part)
        && part.Array!.Length > FrameBytesKeptMin && part.Count < part.Array.Length / KeptShareMax;

    private bool TryTake(int count, out ReadOnlySpan<byte> span)
    {
        if (IsBad || count > _span.Length - Position)
        {
            IsBad = true;
            span = default;
            return false;
        }
        span = _span.Slice(Position, count);
        Position += count;
        return true;
    }
}
