using System.Buffers.Binary;

namespace Synod.Paxos.Registers;

/// <summary>A value of a register, written as its difference from an earlier one.</summary>
/// <param name="base">Names the earlier value. That is enough, because a ballot has one value in a register.</param>
/// <param name="pieces">
/// The parts of the value in their order; none if the value is unchanged. A piece has three numbers: the count of its
/// new bytes, and the start and length of the bytes of the base that follow them. Then come its new bytes.
/// </param>
internal readonly struct Patch(Ballot @base, ReadOnlyMemory<byte> pieces)
{
    public const int PieceHeadBytes = 3 * sizeof(uint);

    /// <summary>Without these two limits, a short patch of a faulty peer could fill the memory.</summary>
    private const int GrowthMax = 4;
    private const int ValueBytesMax = 4 << 20;

    public Ballot Base => @base;

    public ReadOnlySpan<byte> Pieces => pieces.Span;

    /// <summary>The longest value that a patch can make from a base of this length.</summary>
    public static int LengthMaxFrom(int baseLength) => (int)Math.Min((long)GrowthMax * baseLength, ValueBytesMax);

    /// <summary>Writes a piece, and returns its length.</summary>
    public static int WritePiece(Span<byte> buffer, ReadOnlySpan<byte> added, int start, int copied)
    {
        BinaryPrimitives.WriteInt32LittleEndian(buffer, added.Length);
        BinaryPrimitives.WriteInt32LittleEndian(buffer[sizeof(uint)..], start);
        BinaryPrimitives.WriteInt32LittleEndian(buffer[(2 * sizeof(uint))..], copied);
        added.CopyTo(buffer[PieceHeadBytes..]);
        return PieceHeadBytes + added.Length;
    }

    /// <summary>The length of the value; null if the patch is malformed, or does not fit such a base.</summary>
    public int? LengthFrom(int baseLength)
    {
        if (Pieces.IsEmpty)
        {
            return baseLength;
        }
        var length = 0L;
        var rest = Pieces;
        while (rest.Length >= PieceHeadBytes)
        {
            var (added, start, copied) = HeadOf(rest);
            if ((added | start | copied) < 0 || added > rest.Length - PieceHeadBytes || copied > baseLength - start)
            {
                return null;
            }
            length += (long)added + copied;
            rest = rest[(PieceHeadBytes + added)..];
        }
        return rest.IsEmpty && length <= LengthMaxFrom(baseLength) ? (int)length : null;
    }

    /// <summary>Writes the value into a buffer of the length that <see cref="LengthFrom"/> has returned.</summary>
    public void Apply(ReadOnlySpan<byte> baseValue, Span<byte> value)
    {
        if (Pieces.IsEmpty)
        {
            baseValue.CopyTo(value);
            return;
        }
        var rest = Pieces;
        while (!rest.IsEmpty)
        {
            var (added, start, copied) = HeadOf(rest);
            rest.Slice(PieceHeadBytes, added).CopyTo(value);
            baseValue.Slice(start, copied).CopyTo(value[added..]);
            value = value[(added + copied)..];
            rest = rest[(PieceHeadBytes + added)..];
        }
        Check.That(value.IsEmpty);
    }

    private static (int Added, int Start, int Copied) HeadOf(ReadOnlySpan<byte> piece) => (
        BinaryPrimitives.ReadInt32LittleEndian(piece),
        BinaryPrimitives.ReadInt32LittleEndian(piece[sizeof(uint)..]),
        BinaryPrimitives.ReadInt32LittleEndian(piece[(2 * sizeof(uint))..]));
}
