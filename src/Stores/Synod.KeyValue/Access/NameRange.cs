namespace Synod.KeyValue.Access;

/// <summary>Some of the names with a prefix. Both bounds begin with that prefix.</summary>
/// <param name="Prefix">The prefix.</param>
/// <param name="First">The first possible name.</param>
/// <param name="End">The first name after the range; null if it has all further names with the prefix.</param>
internal sealed record NameRange(byte[] Prefix, byte[] First, byte[]? End)
{
    public static NameRange Of(byte[] prefix) => new(prefix, prefix, null);

    /// <summary>Whether a name from <see cref="First"/> on lies after the range.</summary>
    public bool IsPast(ReadOnlySpan<byte> name) =>
        End is null ? !name.StartsWith(Prefix) : name.SequenceCompareTo(End) >= 0;

    /// <summary>The same range in a store whose names begin with other bytes.</summary>
    /// <param name="replaced">The number of bytes that are removed. The prefix has at least so many.</param>
    /// <param name="head">Takes their place.</param>
    public NameRange WithHead(int replaced, byte[] head) => new(
        [.. head, .. Prefix[replaced..]], [.. head, .. First[replaced..]],
        End is null ? null : [.. head, .. End[replaced..]]);
}
