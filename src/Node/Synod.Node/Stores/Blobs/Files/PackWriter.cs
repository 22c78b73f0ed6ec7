using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Synod.Blobs.Chunks;
using Synod.Node.Machines;
using Synod.Node.Proofs;
using Synod.Paxos;

namespace Synod.Node.Stores.Blobs.Files;

/// <summary>What a <see cref="PackWriter"/> needs from the store of all chunks.</summary>
/// <param name="Exists">Whether the disk has a copy of a chunk, which may be damaged.</param>
/// <param name="Keep">Verifies such a copy, or else writes a file for this chunk alone.</param>
/// <param name="MayPack">Whether the format and the free space allow a pack with this many bytes.</param>
internal sealed record SingleChunks(
    Func<ChunkId, bool> Exists, Action<ChunkId, ReadOnlyMemory<byte>, Action<ChunkStatus>> Keep,
    Func<int, bool> MayPack);

/// <summary>
/// The actor that writes packs. The short chunks that arrive during one write share the next file and its two syncs.
/// Between them it rewrites the packs with deleted chunks. The limits of the callers bound the queue.
/// </summary>
internal sealed class PackWriter : IDisposable
{
    /// <summary>A rewrite can wait for this long, because the chunks of a pack are deleted one by one.</summary>
    private static readonly TimeSpan RewriteEvery = TimeSpan.FromSeconds(1);

    /// <summary>The same after a rewrite has failed, because each attempt logs its error.</summary>
    private static readonly TimeSpan RetryEvery = TimeSpan.FromMinutes(1);

    private readonly ConcurrentQueue<Request> _requests = [];
    private readonly Queue<ChunkPack> _rewrites = new();
    private readonly HashSet<ChunkPack> _failed = [];

    /// <summary>The calls of <see cref="RewriteOutdatedAsync"/> whose packs are not in the queue yet.</summary>
    private readonly ConcurrentQueue<TaskCompletionSource> _newCalls = [];
    private readonly List<TaskCompletionSource> _waitingCalls = [];

    private readonly ChunkPacks _packs;
    private readonly SingleChunks _singles;
    private readonly ILogger _log;
    private readonly IActor _actor;
    private readonly NextTurn _nextTurn = new();

    /// <summary>No wake follows the disposal.</summary>
    private readonly Lock _waking = new();
    private volatile bool _isDisposed;

    /// <summary>A chunk that came alone is being written. Without this wait, no two would ever meet.</summary>
    private volatile bool _awaitsSingle;
    private Instant _checkAt;
    private Instant _retryAt;

    public PackWriter(
        Machine machine, ChunkPacks packs, SingleChunks singles, ILogger log, Action<IActor, Exception> failed)
    {
        (_packs, _singles, _log) = (packs, singles, log);
        _actor = machine.CreateActor("chunk-packs", Turn, failed);
        _actor.Start();
    }

    /// <summary>See <see cref="IChunkDisk.KeepAsync"/>.</summary>
    /// <returns>False after the disposal.</returns>
    public bool TryKeep(ChunkId id, ReadOnlyMemory<byte> content, Action<ChunkStatus> done) =>
        TryAdd(_requests, new Request(id, content) { Done = done });

    /// <summary>Ends when each pack with an earlier deletion has been rewritten, or that has failed.</summary>
    public Task RewriteOutdatedAsync()
    {
        var end = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return TryAdd(_newCalls, end) ? end.Task : Task.CompletedTask;
    }

    public Task<bool> AwaitTurnAsync() => _nextTurn.AwaitAsync(Wake);

    /// <summary>Completes the waiting requests, but no further rewrites.</summary>
    public void Dispose()
    {
        lock (_waking)
        {
            _isDisposed = true;
        }
        _actor.Stop(Timeout.InfiniteTimeSpan);
        _actor.Dispose();
    }

    private bool TryAdd<T>(ConcurrentQueue<T> queue, T item)
    {
        lock (_waking)
        {
            if (_isDisposed)
            {
                return false;
            }
            queue.Enqueue(item);
            _actor.Wake();
            return true;
        }
    }

    private void Wake()
    {
        lock (_waking)
        {
            if (!_isDisposed)
            {
                _actor.Wake();
            }
        }
    }

    private Instant Turn(Instant now)
    {
        _nextTurn.Reached();
        if (_isDisposed)
        {
            while (!_requests.IsEmpty)
            {
                Write(Gather());
            }
            _waitingCalls.AddRange(_newCalls);
            _newCalls.Clear();
            EndWaitingCalls();
            return Instant.Never;
        }
        if (!_awaitsSingle)
        {
            Write(Gather());
        }
        RewriteNext(now);
        var isRewriting = _rewrites.Count > 0 || _waitingCalls.Count > 0 || !_newCalls.IsEmpty;
        return isRewriting || (!_awaitsSingle && !_requests.IsEmpty) ? now : _checkAt;
    }

    /// <summary>Takes the requests for new chunks that fit into one pack.</summary>
    private List<Request> Gather()
    {
        List<Request> gathered = [];
        var bytes = 0;
        while (gathered.Count < ChunkPack.ChunksMax && bytes <= ChunkPack.BytesMax - ChunkPack.ChunkBytesMax
            && _requests.TryDequeue(out var request))
        {
            if (gathered.Find(other => other.Id == request.Id) is { } equal)
            {
                equal.Done += request.Done;
            }
            else if (_singles.Exists(request.Id))
            {
                _singles.Keep(request.Id, request.Content, request.Done);
            }
            else
            {
                gathered.Add(request);
                bytes += request.Content.Length;
            }
        }
        return gathered;
    }

    private void Write(List<Request> requests)
    {
        if (requests.Count > 1
            && ChunkFile.Guarded(_log, () => _singles.MayPack(requests.Sum(static each => each.Content.Length))))
        {
            var isDurable = ChunkFile.TryRun(_log, () => _packs.Add(requests.ConvertAll(
                static each => new PackedChunk(each.Id, each.Content, ChunkFile.ChecksumOf(each.Id, each.Content)))));
            requests.ForEach(request => request.Done(isDurable ? ChunkStatus.Done : ChunkStatus.Failed));
            return;
        }
        if (requests is [var only])
        {
            _awaitsSingle = true;
            only.Done += _ =>
            {
                _awaitsSingle = false;
                Wake();
            };
        }
        requests.ForEach(request => _singles.Keep(request.Id, request.Content, request.Done));
    }

    private void RewriteNext(Instant now)
    {
        if (_rewrites.TryDequeue(out var pack))
        {
            if (!ChunkFile.TryRun(_log, () => _packs.Rewrite(pack)))
            {
                _failed.Add(pack);
                _retryAt = now + RetryEvery;
            }
            return;
        }
        EndWaitingCalls();
        while (_newCalls.TryDequeue(out var call))
        {
            _waitingCalls.Add(call);
        }
        if (now >= _checkAt || _waitingCalls.Count > 0)
        {
            _checkAt = now + RewriteEvery;
            _packs.TakeOutdated().ForEach(_rewrites.Enqueue);
            if (now >= _retryAt)
            {
                _failed.ToList().ForEach(_rewrites.Enqueue);
                _failed.Clear();
            }
        }
    }

    private void EndWaitingCalls()
    {
        _waitingCalls.ForEach(static call => call.SetResult());
        _waitingCalls.Clear();
    }

    private sealed record Request(ChunkId Id, ReadOnlyMemory<byte> Content)
    {
        public required Action<ChunkStatus> Done { get; set; }
    }
}
