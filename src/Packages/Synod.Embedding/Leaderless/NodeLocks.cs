using Synod.Client;
using Synod.Client.Hosting;
using Synod.Node.Stores.Registers.Calls;
using Synod.Registers.Values;

namespace Synod.Leaderless;

/// <summary>The handles of the locks in the registers. A node that stops releases them.</summary>
#pragma warning disable CA1001 // The source has no timer, and calls read it after the end.
internal sealed class NodeLocks(RegisterLocks locks, CallResults results) : ILocks
#pragma warning restore CA1001
{
    /// <summary>Without a majority, a stop does not wait for the time limit of requests.</summary>
    private static readonly TimeSpan ReleaseWithin = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly HashSet<Handle> _held = [];
    private readonly CancellationTokenSource _closed = new();

    public async Task<IHeldLock> AcquireAsync(string name, CancellationToken cancellationToken = default) =>
        (await TakeAsync(name, waits: true, cancellationToken).ConfigureAwait(false))!;

    public Task<IHeldLock?> TryAcquireAsync(string name, CancellationToken cancellationToken = default) =>
        TakeAsync(name, waits: false, cancellationToken);

    public async Task CloseAsync()
    {
        await _closed.CancelAsync().ConfigureAwait(false);
        List<Handle> held;
        lock (_gate)
        {
            held = [.. _held];
        }
        await Task.WhenAll(held.Select(static handle => handle.DisposeAsync().AsTask())).WaitAsync(ReleaseWithin)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<IHeldLock?> TakeAsync(string name, bool waits, CancellationToken cancellation)
    {
        CallResults.Encode(name);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _closed.Token);
        try
        {
            either.Token.ThrowIfCancellationRequested();
            var (held, answer) = await NodeCallHost
                .WithoutContextAsync(() => locks.TakeAsync(name, waits, either.Token)).ConfigureAwait(false);
            if (held is not null)
            {
                return await KeepAsync(name, held).ConfigureAwait(false);
            }
            if (answer.Status != ValueStatus.Conflict)
            {
                throw results.ErrorOf(name, answer);
            }
            return null;
        }
        catch (OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            throw new ObjectDisposedException(typeof(SynodNode).FullName);
        }
    }

    private async Task<Handle> KeepAsync(string name, RegisterLock held)
    {
        var handle = new Handle(name, held);
        lock (_gate)
        {
            _held.Add(handle);
        }
        ClientMetrics.CountHeld(1);
        held.Ended.UnsafeRegister(_ => Forget(handle), null);
        if (_closed.IsCancellationRequested)
        {
            await handle.DisposeAsync().ConfigureAwait(false);
            throw new ObjectDisposedException(typeof(SynodNode).FullName);
        }
        return handle;
    }

    private void Forget(Handle handle)
    {
        handle.MarkLost();
        ClientMetrics.CountHeld(-1);
        lock (_gate)
        {
            _held.Remove(handle);
        }
    }

    private sealed class Handle(string name, RegisterLock held) : IHeldLock
    {
        private readonly CancellationTokenSource _lost = new();
        private readonly Lazy<Task> _released = new(() => Task.Run(held.ReleaseAsync));

        public string Name => name;

        public CancellationToken Lost => _lost.Token;

        public long FencingToken => (long)held.Token;

        /// <summary>The callbacks of the application run on the thread pool, so they delay no other lock.</summary>
        public void MarkLost() => _ = _lost.CancelAsync();

        public ValueTask DisposeAsync()
        {
            MarkLost();
            return new ValueTask(_released.Value);
        }
    }
}
