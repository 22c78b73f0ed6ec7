using Synod.Paxos;

namespace Synod.Blobs.Chunks;

/// <summary>One attempt to store a chunk on several members. It runs on the actor.</summary>
internal sealed class StoreRound(ChunkId id, Instant begunAt)
{
    private readonly TaskCompletionSource<ChunkStatus> _result = new();
    private readonly TaskCompletionSource _ended = new();

    public ChunkId Id => id;

    public Instant BegunAt => begunAt;

    /// <summary>The members that have confirmed the chunk so far.</summary>
    public List<NodeId> Stored { get; } = [];

    /// <summary>It is Done as soon as a majority of the copies is stored.</summary>
    public Task<ChunkStatus> Result => _result.Task;

    /// <summary>Ends with the last request, which can be after the result.</summary>
    public Task Ended => _ended.Task;

    /// <summary>
    /// Asks substitutes for the copies that are late; null if there are no other holders. Its task ends when the chunk
    /// has all its copies, which may never happen.
    /// </summary>
    public Func<Task>? ReplaceLate { get; set; }

    public void Decide(ChunkStatus status) => _result.TrySetResult(status);

    public void End() => _ended.SetResult();
}
