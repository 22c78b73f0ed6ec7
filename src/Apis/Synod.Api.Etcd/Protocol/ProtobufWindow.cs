using System.Runtime.CompilerServices;
using Synod.KeyValue.Reads;

namespace Synod.Api.Etcd.Protocol;

/// <summary>
/// Writes protobuf fields like <see cref="ProtobufWriter"/>, but keeps only the bytes that fall into a window. So a
/// long value can be sent in pieces without a copy of all of it.
/// </summary>
/// <param name="room">Receives the bytes.</param>
/// <param name="skipped">The number of bytes before the window.</param>
/// <param name="valueSum">The <see cref="ValueSum"/> of the window before.</param>
internal ref struct ProtobufWindow(Span<byte> room, int skipped = 0, uint valueSum = 0)
{
    private const int VarintBytesMax = 10;

    private readonly Span<byte> _room = room;
    private int _skipped = skipped;
    private uint _valueSum = valueSum;

    /// <summary>The checksum of the start of a value that the end of the window has cut.</summary>
    public readonly uint ValueSum => _valueSum;

    /// <summary>The number of bytes in the window.</summary>
    public int Length { get; private set; }

    /// <summary>Whether bytes came after the end of the window.</summary>
    public bool IsCut { get; private set; }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Field(int field, long value)
    {
        if (value != 0)
        {
            Varint((ulong)field << 3);
            Varint((ulong)value);
        }
    }

    public void Field(int field, scoped ReadOnlySpan<byte> value)
    {
        if (!value.IsEmpty)
        {
            Header(field, value.Length);
            Append(value);
        }
    }

    /// <summary>Writes a value of the store. Only its bytes within the window are read from the disk.</summary>
    public void Value(int field, scoped in KeyValueView view)
    {
        if (view.ValueLength is > 0 and var length)
        {
            Header(field, length);
            if (Advance(length, out var before) is { IsEmpty: false } room)
            {
                view.CopyValue(before, room, ref _valueSum);
            }
        }
    }

    /// <inheritdoc cref="ProtobufWriter.Header"/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Header(int field, int length)
    {
        Varint(((ulong)field << 3) | (ulong)WireType.LengthDelimited);
        Varint((ulong)length);
    }

    private void Varint(ulong value)
    {
        if (_skipped == 0 && ProtobufWriter.SizeOf(value) <= _room.Length - Length)
        {
            Length += ProtobufWriter.Varint(_room[Length..], value);
        }
        else
        {
            CutVarint(value);
        }
    }

    private void CutVarint(ulong value)
    {
        Span<byte> bytes = stackalloc byte[VarintBytesMax];
        Append(bytes[..ProtobufWriter.Varint(bytes, value)]);
    }

    private void Append(scoped ReadOnlySpan<byte> bytes)
    {
        var room = Advance(bytes.Length, out var before);
        bytes.Slice(before, room.Length).CopyTo(room);
    }

    /// <summary>Passes over some bytes, and returns the room for those within the window.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Span<byte> Advance(int length, out int before)
    {
        before = Math.Min(_skipped, length);
        var room = _room.Slice(Length, Math.Min(length - before, _room.Length - Length));
        _skipped -= before;
        Length += room.Length;
        IsCut |= before + room.Length < length;
        return room;
    }
}
