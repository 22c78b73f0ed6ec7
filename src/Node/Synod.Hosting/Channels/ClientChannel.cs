using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;
using Synod.Hosting.Http;
using Synod.Hosting.Limits;
using Synod.Hosting.Serving;
using Synod.Hosting.Threads;

namespace Synod.Hosting.Channels;

/// <summary>
/// The connection of one client, for every protocol but HTTP. It reads, sends through its <see cref="Outbox"/>, chooses
/// the threads, and disconnects a stalled client (decision 0034). An API only parses requests and writes answers.
/// </summary>
#pragma warning disable CA1001 // Any thread can close the channel at any time. The end of RunAsync stops both timers.
internal sealed class ClientChannel
#pragma warning restore CA1001
{
    /// <summary>After the end of one direction, the other gets this time for its last messages.</summary>
    public static readonly TimeSpan LingerMax = TimeSpan.FromSeconds(5);

    /// <summary>The unsent bytes that the operating system keeps for a client.</summary>
    private const int QueuedBytesMax = 256 << 10;

    /// <summary>Otherwise a client that is slow but never stalls could delay the others for hours.</summary>
    public static readonly TimeSpan DelayingMax = TimeSpan.FromMinutes(2);

    private readonly Lock _gate = new();
    private readonly ConnectionContext _connection;
    private readonly ClientLog _log;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _ending;

    /// <summary>Exists while the client owes the rest of a request.</summary>
    private StallTimer? _stall;

    /// <summary>Exists while it owes the rest of a long one.</summary>
    private volatile RequestSpill? _spill;

    /// <summary>What <see cref="TryReadAsync"/> has left of a read. Only its end advances the input.</summary>
    private ReadOnlySequence<byte> _rest;
    private long _waitsSince;
    private int _isClosed;
    private bool _hasEnded;

    /// <param name="connection">The connection.</param>
    /// <param name="answers">The memory for the unread answers of all clients of the API.</param>
    /// <param name="log">Gets the reason of each disconnect.</param>
    /// <param name="time">The clock for stalls and deadlines.</param>
    public ClientChannel(ConnectionContext connection, ByteBudget answers, ClientLog log, TimeProvider time)
    {
        (_connection, _log, _time) = (connection, log, time);
        (Input, Threads) = (connection.Transport.Input, new ConnectionThreads(connection));
        _ending = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        Ending = _ending.Token;
        Outbox = new ClientOutbox(this, connection.Transport.Output, answers);
    }

    public ConnectionThreads Threads { get; }

    public ClientOutbox Outbox { get; }

    public TimeProvider Time => _time;

    /// <summary>For the end of each read of this class, and for reads that do not wait for the client.</summary>
    public PipeReader Input { get; }

    /// <summary>Whether the received bytes of this client hold memory that other clients need.</summary>
    public Func<bool> HoldsScarceInput { get; set; } = static () => false;

    /// <summary>Cancelled when the API must stop serving. Each of its waits must observe this.</summary>
    public CancellationToken Ending { get; }

    /// <summary>Whether further messages are discarded.</summary>
    public bool IsClosed => Volatile.Read(ref _isClosed) != 0;

    /// <summary>How long <see cref="TryReadAsync"/>, or a read in a request, has waited for the next byte.</summary>
    public TimeSpan Silence => Volatile.Read(ref _waitsSince) is not 0 and var since
        ? TimeSpan.FromMilliseconds(Environment.TickCount64 - since)
        : TimeSpan.Zero;

    private bool IsRequestOnDisk => _spill is { IsOnDisk: true };

    public static bool IsDisconnect(Exception e) =>
        e is IOException or OperationCanceledException or ObjectDisposedException;

    /// <summary>Runs the API until it or the connection ends, and then sends the last messages.</summary>
    public async Task RunAsync(Func<Task> serve)
    {
        using var gone = _connection.ConnectionClosed.UnsafeRegister(_ => _ending.Cancel(), null);
        try
        {
            SendQueue.Limit(_connection.Features, QueuedBytesMax);
            await serve().ConfigureAwait(false);
        }
        catch (Exception e) when (IsDisconnect(e))
        {
            // The client has left, or this node closes the connection.
        }
        finally
        {
            Close(null);
            EndRequest();
            var sent = Outbox.EndAsync();
            await sent.WaitAsync(LingerMax, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            End(mustReset: !sent.IsCompleted || Outbox.IsAborted);
            await sent.ConfigureAwait(false);
        }
    }

    /// <summary>Waits for bytes. The caller must advance <see cref="Input"/> after it.</summary>
    /// <param name="isInRequest">Whether a part of a request has arrived, so that the client must not stall.</param>
    public ValueTask<ReadResult> ReadAsync(bool isInRequest = false)
    {
        if (!isInRequest)
        {
            EndRequest();
        }
        if (!_rest.IsEmpty)
        {
            Input.AdvanceTo(_rest.Start);
            _rest = default;
        }
        var reading = Input.ReadAsync(Ending);
        return !isInRequest || (reading.IsCompleted && _stall is null) ? reading : ReadRestAsync(reading);
    }

    /// <summary>The same within a request, whose bytes can wait on the disk during the call.</summary>
    public ValueTask<ReadResult> ReadAsync(IOpenRequest request)
    {
        var reading = ReadAsync(isInRequest: true);
        if ((reading.IsCompleted && _spill is null && !request.LacksMemory) || !RequestSpill.MayTake(request))
        {
            return reading;
        }
        var spill = _spill ??= new RequestSpill(this, request.Budget);
        return spill.ReadAsync(request, reading.AsTask());
    }

    /// <summary>Reads an exact number of bytes. Returns false if the input ends before.</summary>
    /// <param name="count">The number.</param>
    /// <param name="into">Receives them; null to discard them.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<bool> TryReadAsync(long count, byte[]? into)
    {
        for (var filled = 0L; filled < count;)
        {
            if (_rest.IsEmpty)
            {
                var reading = ReadAsync();
                var hasWaited = !reading.IsCompleted;
                _waitsSince = hasWaited ? Environment.TickCount64 : 0;
                _rest = (await reading.ConfigureAwait(false)).Buffer;
                _waitsSince = 0;
                await YieldAsync(_rest.Length, hasWaited);
            }
            var part = _rest.Slice(0, Math.Min(_rest.Length, count - filled));
            var length = part.Length;
            if (into is not null)
            {
                part.CopyTo(into.AsSpan((int)filled));
            }
            (_rest, filled) = (_rest.Slice(part.End), filled + length);
            if (_rest.IsEmpty)
            {
                _rest = default;
                Input.AdvanceTo(part.End);
            }
            if (length == 0)
            {
                return false;
            }
        }
        EndRequest();
        return true;
    }

    /// <summary>Lets other work of the thread pool go first, if the client sends without a pause.</summary>
    public ThreadChange YieldAsync(long readBytes, bool hasWaited) => Thread.CurrentThread.IsThreadPoolThread
        ? Threads.AfterParsingAsync(readBytes, wasLight: false, hasWaited)
        : default;

    /// <summary>The client has completed its request, so the next one gets its full time.</summary>
    public void EndRequest()
    {
        _stall?.Dispose();
        _stall = null;
        _spill = null;
    }

    /// <summary>Like <see cref="EndRequest"/>, if the memory stays in use. The client must still not stall.</summary>
    public void ContinueWithNextRequest()
    {
        _stall?.Rule.EndDelay();
        _spill = null;
    }

    /// <summary>Ends the connection after this time, unless it is called again before.</summary>
    public void SetDeadline(TimeSpan time) => _ending.CancelAfter(time);

    /// <summary>Ends the connection after the queued messages. Any thread may call it, also repeatedly.</summary>
    /// <param name="reason">For the log; null for a normal end.</param>
    public void Close(string? reason)
    {
        if (Interlocked.Exchange(ref _isClosed, 1) == 0)
        {
            if (reason is not null)
            {
                _log.Warn(_connection.RemoteEndPoint, $"is disconnected: {reason}");
            }
            _ = _ending.CancelAsync();
        }
    }

    /// <summary>Like <see cref="Close"/>, but discards the queued messages.</summary>
    public void Abort(string? reason)
    {
        var isFirst = Outbox.TryAbort();
        Close(reason);
        if (isFirst)
        {
            ThreadPool.QueueUserWorkItem(_ => End(mustReset: true)); // The caller can be an actor.
        }
    }

    /// <summary>Applies the rule for slow clients to one transfer, until the result is disposed.</summary>
    public StallTimer Watch(StallRule rule, string reason) => new(
        rule, _time, () => Abort($"{reason}. Check its network, send less at a time, or give the node more memory"));

    private async ValueTask<ReadResult> ReadRestAsync(ValueTask<ReadResult> reading)
    {
        var stall = _stall ??= Watch(
            new StallRule(() => IsRequestOnDisk || HoldsScarceInput())
            {
                DelayingMax = DelayingMax,
                IsAlone = () => IsRequestOnDisk,
            },
            "it does not complete its request, and other clients need the memory");
        stall.IsPaused = false;
        _waitsSince = reading.IsCompleted ? 0 : Environment.TickCount64;
        var read = await reading.ConfigureAwait(false);
        _waitsSince = 0;
        stall.IsPaused = true;
        stall.Rule.Moved(read.Buffer.Length);
        return read;
    }

    /// <summary>Only the first call counts, because the host disposes the connection after its end.</summary>
    private void End(bool mustReset)
    {
        lock (_gate)
        {
            var resets = mustReset && !_hasEnded;
            _hasEnded = true;
            if (resets)
            {
                _connection.Abort();
                Outbox.CancelWrite();
            }
        }
    }
}
