using System.Text;
using Synod.Registers;
using Synod.Registers.Copies;
using Synod.Registers.Requests;

namespace Synod.Blobs.Metadata;

/// <summary>Requests to the registers as async methods. Any thread may call them.</summary>
internal sealed class RegisterCalls(IRegisterNode registers, MetadataRelay? relay = null)
{
    /// <summary>
    /// The most keys of a page. Callers read all registers of a page together, so this bounds their memory.
    /// </summary>
    private const int PageKeysMax = 64;

    private const int UpdateAttemptsMax = 100;

    /// <summary>The last update of each key on this node. Its result says whether it found no quorum.</summary>
    private readonly Dictionary<string, Task<bool>> _updates = new(StringComparer.Ordinal);

    public Task<RegisterView> ReadAsync(string key) => CallAsync<RegisterView>(end => new Read(key, end));

    /// <summary>Reads a state that can be as old as the walk.</summary>
    public Task<RegisterView> ReadAsync(string key, CopyWalk walk) =>
        CallAsync<RegisterView>(end => new Read(key, end) { Walk = walk });

    public async Task<bool> WriteAsync(
        string key, ReadOnlyMemory<byte> payload, ulong expected = CompareAndSet.AnyVersion,
        bool ignoresMemoryLimit = false, TimeSpan? patience = null) =>
        !(await ChangeAsync(key, CompareAndSet.Encode(expected, payload.Span), ignoresMemoryLimit, patience)).IsEmpty;

    /// <summary>Returns the outcome. It is empty if nothing was written.</summary>
    /// <remarks>The patience is that of <see cref="MetadataRelay.TrySubmit"/>.</remarks>
    public Task<ReadOnlyMemory<byte>> ChangeAsync(
        string key, byte[] change, bool ignoresMemoryLimit = false, TimeSpan? patience = null) =>
        CallAsync<ReadOnlyMemory<byte>>(
            end => new Change(key, change, end) { IgnoresMemoryLimit = ignoresMemoryLimit }, patience);

    /// <summary>Sends the unchanged payload to all acceptors, unless another write comes first.</summary>
    public async Task RewriteAsync(string key)
    {
        if (await ReadAsync(key) is { Payload: { } payload } current)
        {
            await WriteAsync(key, payload, current.Version);
        }
    }

    public Task<(string[] Keys, byte[]? Next)> ScanAsync(string prefix, byte[] from, ScanShortcut? shortcut = null) =>
        CallAsync<(string[], byte[]?)>(end => new Scan(prefix, from, end) { Shortcut = shortcut });

    public async Task ForEachPageAsync(string prefix, Func<string[], Task> visit, CopyWalk? walk = null)
    {
        for (var from = Encoding.UTF8.GetBytes(prefix); from is not null;)
        {
            (var keys, from) = await ScanAsync(prefix, from, walk);
            await visit(keys);
        }
    }

    /// <summary>
    /// Changes a register atomically. Updates of one key on this node take turns, so they do not conflict.
    /// </summary>
    public Task UpdateAsync(
        string key, Func<ReadOnlyMemory<byte>?, ReadOnlyMemory<byte>> change, bool ignoresMemoryLimit = false) =>
        UpdateAsync(key, payload => ValueTask.FromResult(change(payload)), ignoresMemoryLimit);

    /// <summary>
    /// The function may read other registers. The write fails if this one has changed meanwhile. The first attempt uses
    /// <c>seen</c> instead of a read, so that must be a chosen state from the time of the client's request.
    /// </summary>
    public async Task UpdateAsync(
        string key, Func<ReadOnlyMemory<byte>?, ValueTask<ReadOnlyMemory<byte>>> change, bool ignoresMemoryLimit,
        RegisterView? seen = null)
    {
        var turn = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<bool>? before;
        lock (_updates)
        {
            _updates.Remove(key, out before);
            _updates.Add(key, turn.Task);
        }
        var lacksQuorum = false;
        try
        {
            // Otherwise every waiting update would add a timeout of its own.
            await (before is not null && await before
                ? throw ErrorOf(RegisterFailure.NoQuorum)
                : RetryAsync(key, change, ignoresMemoryLimit, seen));
        }
        catch (BlobException e) when (e.Failure == BlobFailure.Unavailable)
        {
            lacksQuorum = true;
            throw;
        }
        finally
        {
            lock (_updates)
            {
                if (_updates[key] == turn.Task)
                {
                    _updates.Remove(key);
                }
            }
            turn.SetResult(lacksQuorum);
        }
    }

    private static BlobException ErrorOf(RegisterFailure failure) => failure switch
    {
        RegisterFailure.Unknown => new(BlobFailure.Unknown, "No quorum answered in time. The change may still happen."),
        RegisterFailure.TooManyRequests => new(BlobFailure.Busy, "Too many requests wait on this node."),
        RegisterFailure.NoSpace => new(BlobFailure.NoSpace, "The disk of this node is full."),
        RegisterFailure.NoMemory => new(
            BlobFailure.NoSpace, "The memory for metadata is full. Delete objects, or add memory."),
        RegisterFailure.TooLarge => RecordRoom.TooLarge(),
        RegisterFailure.NoQuorum => new(BlobFailure.Unavailable, "No quorum of nodes answers."),
        RegisterFailure.NotServing => new(
            BlobFailure.Unavailable, "This node does not vote now: it starts, stops or is a learner. Use another one."),
        _ => new(BlobFailure.Unavailable, $"This node cannot serve objects now ({failure}). Use another one."),
    };

    private async Task RetryAsync(
        string key, Func<ReadOnlyMemory<byte>?, ValueTask<ReadOnlyMemory<byte>>> change, bool ignoresMemoryLimit,
        RegisterView? seen)
    {
        for (var attempt = 0; attempt < UpdateAttemptsMax; attempt++, seen = null)
        {
            var current = seen ?? await ReadAsync(key);
            // The change makes its result unique only if the relay is needed while it runs.
            var isRelayed = relay?.IsNeeded == true;
            var next = await change(current.Payload);
            if (next.Span.SequenceEqual(current.Payload.GetValueOrDefault().Span)
                || await (isRelayed && relay!.IsNeeded
                    ? relay.WriteAsync(key, next, current, ignoresMemoryLimit)
                    : WriteAsync(key, next, CompareAndSet.VersionOf(current), ignoresMemoryLimit)))
            {
                return;
            }
        }
        throw new BlobException(BlobFailure.Busy, "Too many requests change this key at the same time.");
    }

    private async Task<T> CallAsync<T>(Func<Call<T>, RegisterRequest> create, TimeSpan? patience = null)
    {
        var end = new Call<T>(relay);
        var request = create(end);
        if (relay?.IsNeeded != true || !relay.TrySubmit(request, patience))
        {
            registers.Submit(request);
        }
        return await end.Task;
    }

    private sealed class Call<T>(MetadataRelay? relay)
        : TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        /// <summary>
        /// The relay also serves while this node gets or loses its vote. It never reports that failure.
        /// </summary>
        public void Fail(RegisterRequest request, RegisterFailure failure)
        {
            if (failure != RegisterFailure.NotServing || relay?.TrySubmit(request) != true)
            {
                SetException(ErrorOf(failure));
            }
        }
    }

    private sealed class Read(string key, Call<RegisterView> end)
        : ReadRequest(Encoding.UTF8.GetBytes(key))
    {
        public override void Done(in RegisterView state) => end.SetResult(state);

        public override void Fail(RegisterFailure failure) => end.Fail(this, failure);
    }

    private sealed class Change(string key, byte[] change, Call<ReadOnlyMemory<byte>> end)
        : ChangeRequest(Encoding.UTF8.GetBytes(key), change)
    {
        public override void Done(ReadOnlyMemory<byte> outcome) => end.SetResult(outcome);

        public override void Fail(RegisterFailure failure) => end.Fail(this, failure);
    }

    private sealed class Scan(string prefix, byte[] from, Call<(string[], byte[]?)> end)
        : ScanRequest(Encoding.UTF8.GetBytes(prefix), from, PageKeysMax)
    {
        public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> keys, ReadOnlyMemory<byte>? next) =>
            end.SetResult(([.. keys.Select(static key => Encoding.UTF8.GetString(key.Span))], next?.ToArray()));

        public override void Fail(RegisterFailure failure) => end.Fail(this, failure);
    }
}
