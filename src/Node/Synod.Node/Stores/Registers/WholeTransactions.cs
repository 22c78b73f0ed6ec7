using System.Runtime.CompilerServices;
using Synod.Hosting.Backup;
using Synod.Node.Backup;
using Synod.Registers;
using Synod.Registers.Requests;

namespace Synod.Node.Stores.Registers;

/// <summary>
/// Names the registers that a backup or export must read again, so that it has no part of a transaction. Its methods
/// throw a <see cref="BackupException"/> if that cannot be ensured.
/// </summary>
internal sealed class WholeTransactions : IDisposable
{
    /// <summary>With more bytes of keys, they are read again before the end. Most are read only once more.</summary>
    private const int KeyBytesMax = 4 << 20;
    private const int BytesPerKey = 80;

    /// <summary>
    /// At the end, transactions are delayed when a report has at most so many keys, or after so many reports.
    /// </summary>
    private const int FewKeys = 1024;
    private const int ReportsWithoutPauseMax = 8;

    private static readonly TimeSpan EndWithin = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan RetryFor = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    private readonly SortedSet<ReadOnlyMemory<byte>> _keys =
        new(Comparer<ReadOnlyMemory<byte>>.Create(static (left, right) => left.Span.SequenceCompareTo(right.Span)));

    private readonly IRegisterNode _node;
    private readonly TimeProvider _time;
    private readonly bool _keepsContext;
    private TransactionTrace? _trace;
    private int _bytes;
    private int _lastReports;
    private long? _pausedAt;

    /// <summary>Begins nothing yet.</summary>
    /// <param name="node">The registers.</param>
#pragma warning disable RS0030 // A node passes the time of its machine, and stays in its context.
    public WholeTransactions(IRegisterNode node) => (_node, _time, _keepsContext) = (node, TimeProvider.System, false);

    internal WholeTransactions(IRegisterNode node, TimeProvider time) =>
        (_node, _time, _keepsContext) = (node, time, true);

    /// <summary>Call it before the first scan or read.</summary>
    public async Task BeginAsync(CancellationToken cancellation)
    {
        for (var began = _time.GetTimestamp(); ; await PauseAsync(cancellation))
        {
            Dispose();
            _trace = new TransactionTrace();
            await AskAsync(TraceStep.Report, cancellation).ConfigureAwait(_keepsContext);
            if (!_trace.IsBroken || _time.GetElapsedTime(began) > RetryFor)
            {
                return;
            }
        }
    }

    /// <summary>Call it regularly while the registers are copied.</summary>
    /// <returns>The registers to read again now.</returns>
    public async Task<IReadOnlyList<ReadOnlyMemory<byte>>> ContinueAsync(CancellationToken cancellation)
    {
        for (var before = -FewKeys; _keys.Count - before >= FewKeys && _bytes <= KeyBytesMax;)
        {
            before = _keys.Count; // A report has a limited length, so a long one can have a rest.
            await CollectAsync(TraceStep.Report, cancellation).ConfigureAwait(_keepsContext);
        }
        return _bytes > KeyBytesMax ? TakeKeys() : [];
    }

    /// <summary>Call it after all registers were read, and again after those of its result were read.</summary>
    /// <returns>The registers to read again; none if the copy is complete.</returns>
    public async Task<IReadOnlyList<ReadOnlyMemory<byte>>> FinishAsync(CancellationToken cancellation)
    {
        if (_pausedAt is { } since && _time.GetElapsedTime(since) > EndWithin)
        {
            throw new BackupException("transactions change keys faster than they can be saved. Repeat with less load");
        }
        var step = _pausedAt is null ? TraceStep.Report : TraceStep.Pause;
        await CollectAsync(step, cancellation).ConfigureAwait(_keepsContext);
        if (_keys.Count <= FewKeys || ++_lastReports >= ReportsWithoutPauseMax)
        {
            _pausedAt ??= _time.GetTimestamp();
        }
        return TakeKeys();
    }

    /// <summary>Lets the members forget their notes, and continue their transactions.</summary>
    public void Dispose()
    {
        if (_trace is not null)
        {
            _node.Submit(new Request(_trace, TraceStep.End));
            _trace = null;
        }
    }

    private ConfiguredTaskAwaitable PauseAsync(CancellationToken cancellation) =>
        Task.Delay(RetryAfter, _time, cancellation).ConfigureAwait(_keepsContext);

    private ReadOnlyMemory<byte>[] TakeKeys()
    {
        ReadOnlyMemory<byte>[] keys = [.. _keys];
        _keys.Clear();
        _bytes = 0;
        return keys;
    }

    private async Task CollectAsync(TraceStep step, CancellationToken cancellation)
    {
        var keys = _trace!.IsBroken ? [] : await AskAsync(step, cancellation).ConfigureAwait(_keepsContext);
        if (_trace.IsBroken)
        {
            throw new BackupException(
                "transactions could be saved in part, because members have changed, restarted or run out of room for "
                + "their notes meanwhile. Repeat it");
        }
        foreach (var key in keys)
        {
            _bytes += _keys.Add(key) ? key.Length + BytesPerKey : 0;
        }
    }

    private async Task<IReadOnlyList<ReadOnlyMemory<byte>>> AskAsync(TraceStep step, CancellationToken cancellation)
    {
        for (var began = _time.GetTimestamp(); ; await PauseAsync(cancellation))
        {
            var request = new Request(_trace!, step);
            _node.Submit(request);
            if (await request.Ended.Task.ConfigureAwait(_keepsContext) is { } keys)
            {
                return keys;
            }
            var error = RegisterPart.ErrorOf(request.Failure);
            if (error is not StoreBusyException || _time.GetElapsedTime(began) > RetryFor)
            {
                throw new BackupException(error.Message, error);
            }
        }
    }
#pragma warning restore RS0030

    private sealed class Request(TransactionTrace trace, TraceStep step) : TraceRequest(trace, step)
    {
        public TaskCompletionSource<IReadOnlyList<ReadOnlyMemory<byte>>?> Ended { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public RegisterFailure Failure { get; private set; }

        public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> keys) => Ended.SetResult(keys);

        public override void Fail(RegisterFailure failure)
        {
            Failure = failure;
            Ended.SetResult(null);
        }
    }
}
