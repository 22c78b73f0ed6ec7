namespace Synod.Fuzz;

/// <summary>
/// An input that consists of several parts, such as packets. A marker separates them, because lengths would become
/// wrong whenever the fuzzer inserts a byte.
/// </summary>
internal static class Parts
{
    private static ReadOnlySpan<byte> Marker => "<~~>"u8;

    public static byte[] Join(params IEnumerable<byte[]> parts) =>
        parts.Aggregate(static (left, right) => [.. left, .. Marker, .. right]);

    public static List<byte[]> Split(ReadOnlySpan<byte> input, int countMax)
    {
        List<byte[]> parts = [];
        foreach (var range in input.Split(Marker))
        {
            if (parts.Count < countMax)
            {
                parts.Add(input[range].ToArray());
            }
        }
        return parts;
    }
}
