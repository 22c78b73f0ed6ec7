using Synod.Blobs.Chunks;

namespace Synod.Blobs.Maintenance;

/// <summary>Moves chunks in the background, several at a time. It runs on the actor.</summary>
internal static class Transfers
{
    /// <summary>
    /// One at a time would leave a long link idle. The window of each peer limits the bytes on its link.
    /// </summary>
    private const int InFlightMax = 12;

    public static async Task RunAsync(IEnumerable<ChunkId> chunks, Func<ChunkId, Task> move)
    {
        using var next = chunks.GetEnumerator();
        await Task.WhenAll(Enumerable.Range(0, InFlightMax).Select(async _ =>
        {
            while (next.MoveNext())
            {
                await move(next.Current);
            }
        }));
    }
}
