using System.Runtime.CompilerServices;

namespace Synod.Api.Etcd.Protocol;

/// <summary>The protobuf wire types.</summary>
internal enum WireType
{
    Varint = 0,
    Fixed64 = 1,
    LengthDelimited = 2,
    Fixed32 = 5,
}

/// <summary>
/// The fields of a put, a deletion or a range, read without allocation. In all three, the fields 1 and 2 have bytes,
/// and the others numbers. As in generated code, a known number with an unexpected wire type is an unknown field.
/// </summary>
internal ref struct RequestFields
{
    /// <summary>The highest field number of a <c>RangeRequest</c>.</summary>
    private const int FieldMax = 13;

    private const int VarintBytesMax = 10;

    private Numbers _numbers;

    public ReadOnlySpan<byte> Key { get; private set; }

    /// <summary>The value of a put, or the end of a range.</summary>
    public ReadOnlySpan<byte> Second { get; private set; }

    /// <summary>The number in a field; 0 if it is missing.</summary>
    public readonly long this[int field] => (long)_numbers[field];

    /// <summary>Returns false if the message ends within a field or contains an invalid tag.</summary>
    public static bool TryRead(ReadOnlySpan<byte> rest, out RequestFields fields)
    {
        fields = default;
        while (!rest.IsEmpty)
        {
            if (!TryVarint(ref rest, out var tag) || tag > uint.MaxValue || tag >> 3 == 0)
            {
                return false;
            }
            var (field, length) = ((int)(tag >> 3), 0UL);
            switch ((WireType)(tag & 7))
            {
                case WireType.Varint when TryVarint(ref rest, out var number):
                    fields._numbers[field <= FieldMax ? field : 0] = number; // No field has the number 0.
                    break;
                case WireType.LengthDelimited when TryVarint(ref rest, out length) && length <= (ulong)rest.Length:
                    fields.Key = field == 1 ? rest[..(int)length] : fields.Key;
                    fields.Second = field == 2 ? rest[..(int)length] : fields.Second;
                    break;
                case WireType.Fixed64 when rest.Length >= sizeof(ulong):
                    length = sizeof(ulong);
                    break;
                case WireType.Fixed32 when rest.Length >= sizeof(uint):
                    length = sizeof(uint);
                    break;
                default:
                    return false; // The field is incomplete, or a group. Groups do not exist in proto3.
            }
            rest = rest[(int)length..];
        }
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryVarint(scoped ref ReadOnlySpan<byte> rest, out ulong value)
    {
        value = 0;
        for (var i = 0; i < VarintBytesMax && i < rest.Length; i++)
        {
            value |= (ulong)(rest[i] & 0x7f) << (7 * i);
            if (rest[i] < 0x80)
            {
                rest = rest[(i + 1)..];
                return true;
            }
        }
        return false;
    }

    [InlineArray(FieldMax + 1)]
    private struct Numbers
    {
        private ulong _first;
    }
}
