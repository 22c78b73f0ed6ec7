namespace Synod.Benchmark.Rows;

/// <summary>Random values, which no server can compress or recognize.</summary>
internal static class Content
{
    public const int KiB = 1 << 10;
    public const int MiB = 1 << 20;

    /// <summary>The length of a value, unless its row names another.</summary>
    public const int Small = 256;

    public const int Large = 100_000;

    /// <summary>The number of keys or members in a large input.</summary>
    public const int Many = 10_000;

    private const int RingBytes = 32 * MiB;
    private const int StoredBytes = 17 * MiB;

    private static readonly Lock s_lock = new();
    private static readonly byte[] s_ring = new byte[RingBytes];
    private static readonly Lazy<byte[]> s_stored = new(static () =>
    {
        var bytes = new byte[StoredBytes];
        new Random(1).NextBytes(bytes);
        return bytes;
    });

    private static int s_used;

    /// <summary>New bytes for a write. They stay valid while less than 16 MiB of others are taken.</summary>
    public static ReadOnlyMemory<byte> Fresh(int length = Small)
    {
        Memory<byte> bytes;
        lock (s_lock)
        {
            var start = s_used + length > RingBytes ? 0 : s_used;
            bytes = s_ring.AsMemory(start, length);
            s_used = start + length;
        }
        Random.Shared.NextBytes(bytes.Span);
        return bytes;
    }

    /// <summary>
    /// The value of the key with this number, the same in every process, so that a read can check it.
    /// </summary>
    public static ReadOnlyMemory<byte> Stored(int number, int length = Small) =>
        s_stored.Value.AsMemory(number, length);

    public static int Any(int count = Many) => Random.Shared.Next(count);

    /// <summary>Runs a write for each number, a hundred at a time.</summary>
    public static async Task FillAsync(int count, Func<int, Task> write)
    {
        foreach (var numbers in Enumerable.Range(0, count).Chunk(100))
        {
            await Task.WhenAll(numbers.Select(write));
        }
    }
}
