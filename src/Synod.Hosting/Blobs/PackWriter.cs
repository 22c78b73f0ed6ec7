using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Synod.Blobs.Chunks;

namespace Synod.Hosting.Blobs;

/// <summary>What a <see cref="PackWriter"/> needs from the store of all chunks.</summary>
/// <param name="Exists">Whether the disk has a copy of a chunk, which may be damaged.</param>
/// <param name="KeepAsync">Verifies such a copy, or else writes a file for this chunk alone.</param>
/// <param name="MayPack">Whether the format and the free space allow a pack with this many bytes.</param>
internal sealed record SingleChunks(
    Func<ChunkId, bool> Exists, Func<ChunkId, ReadOnlyMemory<byte>, Task<ChunkStatus>> KeepAsync,
    Func<int, bool> MayPack);

/// <summary>
/// The thread that writes packs. The short chunks that arrive during one write share the next file and its two syncs.
/// Between them it rewrites the packs with deleted chunks. The limits of the callers bound the queue.
/// </summary>
internal sealed class PackWriter : IDisposable
{
    /// <summary>A rewrite waits for this long, because a pass deletes the chunks of a pack one by one.</summary>
    private static readonly TimeSpan RewriteEvery = TimeSpan.FromSeconds(1);

    /// <summary>The same after a rewrite has failed, because each attempt logs its error.</summary>
    private static readonly TimeSpan RetryEvery = TimeSpan.FromMinutes(1);

    private readonly BlockingCollection<Request> _requests = [];
    private readonly Queue<ChunkPack> _rewrites = new();
    private readonly HashSet<ChunkPack> _failed = [];
    private readonly ChunkPacks _packs;
    private readonly SingleChunks _singles;
    private readonly ILogger _log;
    private readonly Thread _thread;
    private long _lastCheck;
    private long _lastRetry;

    public PackWriter(ChunkPacks packs, SingleChunks singles, ILogger log)
    {
        (_packs, _singles, _log) = (packs, singles, log);
        _thread = new Thread(Work) { Name = "chunk-packs", IsBackground = true };
        _thread.Start();
    }

    /// <inheritdoc cref="IChunkDisk.KeepAsync"/>
    public Task<ChunkStatus> KeepAsync(ChunkId id, ReadOnlyMemory<byte> content)
    {
        var request = new Request(id, content);
        _requests.Add(request);
        return request.Result.Task.Unwrap();
    }

    /// <summary>Completes the waiting requests, but no further rewrites.</summary>
    public void Dispose()
    {
        _requests.CompleteAdding();
        _thread.Join();
        _requests.Dispose();
    }

    private void Work()
    {
        while (!_requests.IsCompleted)
        {
            if (_requests.TryTake(out var first, _rewrites.Count > 0 ? TimeSpan.Zero : RewriteEvery))
            {
                Write(Gather(first));
            }
            RewriteNext();
        }
    }

    /// <summary>Takes the requests for new chunks that fit into one pack.</summary>
    private List<Request> Gather(Request? request)
    {
        List<Request> gathered = [];
        var bytes = 0;
        while (request is not null)
        {
            if (gathered.Find(other => other.Id == request.Id) is { } equal)
            {
                request.Result.SetResult(equal.Result.Task.Unwrap());
            }
            else if (_singles.Exists(request.Id))
            {
                request.Result.SetResult(_singles.KeepAsync(request.Id, request.Content));
            }
            else
            {
                gathered.Add(request);
                bytes += request.Content.Length;
            }
            request = gathered.Count < ChunkPack.ChunksMax && bytes <= ChunkPack.BytesMax - ChunkPack.ChunkBytesMax
                && _requests.TryTake(out var next) ? next : null;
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
            var status = Task.FromResult(isDurable ? ChunkStatus.Done : ChunkStatus.Failed);
            requests.ForEach(request => request.Result.SetResult(status));
            return;
        }
        var writes = requests.ConvertAll(request => _singles.KeepAsync(request.Id, request.Content));
        foreach (var (request, write) in requests.Zip(writes))
        {
            request.Result.SetResult(write);
        }
        if (writes is [var only])
        {
            only.Wait(); // Otherwise no second chunk would ever wait here.
        }
    }

    private void RewriteNext()
    {
        if (_rewrites.TryDequeue(out var pack))
        {
            if (!ChunkFile.TryRun(_log, () => _packs.Rewrite(pack)))
            {
                _failed.Add(pack);
                _lastRetry = Stopwatch.GetTimestamp();
            }
        }
        else if (Stopwatch.GetElapsedTime(_lastCheck) >= RewriteEvery)
        {
            _lastCheck = Stopwatch.GetTimestamp();
            _packs.TakeOutdated().ForEach(_rewrites.Enqueue);
            if (Stopwatch.GetElapsedTime(_lastRetry) >= RetryEvery)
            {
                _failed.ToList().ForEach(_rewrites.Enqueue);
                _failed.Clear();
            }
        }
    }

    private sealed class Request(ChunkId id, ReadOnlyMemory<byte> content)
    {
        public ChunkId Id => id;

        public ReadOnlyMemory<byte> Content => content;

        /// <summary>Callers do not continue on the writer's thread, because all short chunks wait for it.</summary>
        public TaskCompletionSource<Task<ChunkStatus>> Result { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
