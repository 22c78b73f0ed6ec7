using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.IO.Pipelines;
using MessagePack;

namespace Synod.Objects.Client.Remote;

/// <summary>A connection to a server. Several calls can wait for their answers.</summary>
internal sealed class ZeoConnection : IAsyncDisposable
{
    /// <summary>A server that is silent for this part of the timeout is asked for a message.</summary>
    private const int AskingPart = 10;

    /// <summary>A server that is silent for this part of the timeout has failed.</summary>
    private const int FailingPart = 3;

    private readonly Link _link;
    private readonly TimeSpan _timeout;
    private readonly Action<ulong, IReadOnlyList<ulong>>? _changed;
    private readonly ConcurrentDictionary<int, Call> _calls = new();
    private readonly SemaphoreSlim _sending = new(1);
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Timer _watch;
    private long _lastHeard = Stopwatch.GetTimestamp();
    private int _lastId;
    private bool _isGreeted;
    private volatile Exception? _lost;

    /// <param name="link">The streams.</param>
    /// <param name="timeout">How long a call waits for its answer.</param>
    /// <param name="changed">
    /// Called with each transaction of other connections and its objects, in their order, between the answers.
    /// </param>
    public ZeoConnection(Link link, TimeSpan timeout, Action<ulong, IReadOnlyList<ulong>>? changed)
    {
        (_link, _timeout, _changed) = (link, timeout, changed);
        _watch = new Timer(_ => Watch(), null, timeout / AskingPart, timeout / AskingPart);
        _ = ReadAllAsync();
    }

    /// <summary>Called after a commit of this connection, and after a pack that has removed objects.</summary>
    public Action? SizeChanged { get; set; }

    /// <summary>Completes when the connection has ended.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Whether calls are still possible.</summary>
    public bool IsOpen => _lost is null;

    /// <summary>Opens a database. This must be the first call.</summary>
    /// <param name="storage">The name of the database.</param>
    /// <param name="registered">Gets the last transaction. The changes that are reported follow it.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task<bool> RegisterAsync(
        string storage, Action<ulong> registered, CancellationToken cancellationToken) => CallAsync(
        new ZeoFrames().AddVersion(), "register", 2,
        (ref MessagePackWriter writer) =>
        {
            writer.WriteString(storage);
            writer.WriteBoolean(false);
        },
        (ref MessagePackReader reader) =>
        {
            registered(reader.ReadNumber());
            return true;
        },
        cancellationToken);

    /// <summary>Calls a method of the server.</summary>
    /// <param name="before">Messages that are sent before the call.</param>
    /// <param name="method">The name of the method.</param>
    /// <param name="count">The number of arguments.</param>
    /// <param name="arguments">Writes them.</param>
    /// <param name="result">Reads the result, before later messages of the server are handled.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <param name="timeout">How long to wait for the answer; null for the timeout of the connection.</param>
    /// <exception cref="ServerErrorException">The server has refused the call.</exception>
    /// <exception cref="ConnectionLostException">There was no answer.</exception>
    public async Task<T> CallAsync<T>(
        ZeoFrames before, string method, int count, ArgumentWriter arguments, ResultReader<T> result,
        CancellationToken cancellationToken, TimeSpan? timeout = null)
    {
        var call = new Call<T>(result);
        var id = Interlocked.Increment(ref _lastId);
        _calls[id] = call;
        try
        {
            await SendAsync(before.Add(id, method, count, arguments), cancellationToken).ConfigureAwait(false);
            if (_lost is { } lost)
            {
                call.Fail(lost);
            }
            return await call.Done.WaitAsync(timeout ?? _timeout, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException e)
        {
            Close(e);
            throw new ConnectionLostException(e);
        }
        finally
        {
            _calls.TryRemove(id, out _);
        }
    }

    /// <summary>Closes the connection. The server aborts its transaction.</summary>
    public async ValueTask DisposeAsync()
    {
        Close(new ObjectDisposedException(nameof(ZeoConnection)));
        await Ended.ConfigureAwait(false);
    }

    private async Task SendAsync(ZeoFrames frames, CancellationToken cancellationToken)
    {
        await _sending.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (IsOpen)
            {
                // A message that is sent half would make the others unreadable, so this wait cannot be cancelled.
                await _link.Output.WriteAsync(frames.Written, CancellationToken.None).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException or InvalidOperationException)
        {
            Close(e);
        }
        finally
        {
            _sending.Release();
        }
    }

    private void Watch()
    {
        var silence = Stopwatch.GetElapsedTime(Interlocked.Read(ref _lastHeard));
        if (silence > _timeout / FailingPart)
        {
            Close(new TimeoutException("the server is silent"));
        }
        else if (silence >= _timeout / AskingPart)
        {
            // No call waits for this answer.
            var id = Interlocked.Increment(ref _lastId);
            var question = new ZeoFrames().Add(id, "get_info", 0, static (ref MessagePackWriter _) => { });
            _ = SendAsync(question, CancellationToken.None);
        }
    }

    private async Task ReadAllAsync()
    {
        try
        {
            for (var isOpen = true; isOpen;)
            {
                var read = await _link.Input.ReadAsync().ConfigureAwait(false);
                Interlocked.Exchange(ref _lastHeard, Stopwatch.GetTimestamp());
                var rest = read.Buffer;
                while (TryTakeFrame(ref rest, out var frame))
                {
                    Take(frame);
                }
                _link.Input.AdvanceTo(rest.Start, rest.End);
                isOpen = !read.IsCompleted && !read.IsCanceled;
            }
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException or InvalidOperationException
            or MessagePackSerializationException)
        {
            Close(e);
        }
        finally
        {
            Close(new EndOfStreamException("the server has closed the connection"));
            // Another thread can still be in Close, and a completed stream cannot be cancelled.
            await _closed.Task.ConfigureAwait(false);
            await _sending.WaitAsync().ConfigureAwait(false);
            await _link.Output.CompleteAsync().ConfigureAwait(false);
            _sending.Release();
            await _link.Input.CompleteAsync().ConfigureAwait(false);
            await _watch.DisposeAsync().ConfigureAwait(false);
            _ended.TrySetResult();
        }
    }

    private static bool TryTakeFrame(ref ReadOnlySequence<byte> buffer, out ReadOnlySequence<byte> frame)
    {
        var reader = new SequenceReader<byte>(buffer);
        frame = default;
        if (!reader.TryReadBigEndian(out int length) || reader.Remaining < length)
        {
            return false;
        }
        frame = buffer.Slice(sizeof(int), length);
        buffer = buffer.Slice(frame.End);
        return true;
    }

    private void Take(in ReadOnlySequence<byte> frame)
    {
        if (!_isGreeted)
        {
            _isGreeted = frame.ToArray().AsSpan().SequenceEqual(ZeoFrames.Version);
            if (!_isGreeted)
            {
                throw new MessagePackSerializationException("the server does not speak version M5 of ZEO's protocol");
            }
            return;
        }
        var reader = new MessagePackReader(frame);
        var header = ZeoHeader.Read(ref reader);
        if (header.IsReply)
        {
            if (_calls.TryGetValue(header.Id, out var call))
            {
                call.Take(header.IsError, ref reader);
            }
        }
        else if (header.Method == "invalidateTransaction" && _changed is not null)
        {
            reader.ReadArrayHeader();
            var tid = reader.ReadNumber();
            var oids = new ulong[reader.ReadArrayHeader()];
            for (var i = 0; i < oids.Length; i++)
            {
                oids[i] = reader.ReadNumber();
            }
            _changed(tid, oids);
        }
        else if (header.Method == "info")
        {
            SizeChanged?.Invoke();
        }
    }

    private void Close(Exception reason)
    {
        if (Interlocked.CompareExchange(ref _lost, reason, null) is null)
        {
            _link.Input.CancelPendingRead();
            _link.Output.CancelPendingFlush();
            _link.Owner?.Dispose();
            foreach (var call in _calls.Values)
            {
                call.Fail(reason);
            }
            _closed.SetResult();
        }
    }

    private abstract class Call
    {
        public abstract void Take(bool isError, ref MessagePackReader reader);

        public abstract void Fail(Exception reason);
    }

    private sealed class Call<T>(ResultReader<T> result) : Call
    {
        private readonly TaskCompletionSource<T> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<T> Done => _done.Task;

        public override void Take(bool isError, ref MessagePackReader reader)
        {
            if (isError)
            {
                _done.TrySetException(new ServerErrorException(ZeoRefusal.Read(ref reader)));
            }
            else
            {
                _done.TrySetResult(result(ref reader));
            }
        }

        public override void Fail(Exception reason) => _done.TrySetException(new ConnectionLostException(reason));
    }
}

/// <summary>A connection has ended before the answer of a call.</summary>
internal sealed class ConnectionLostException(Exception cause)
    : ObjectStoreException($"The connection to the server was lost: {cause.Message}", cause);

/// <summary>A server has refused a call.</summary>
internal sealed class ServerErrorException(ZeoRefusal refusal)
    : ObjectStoreException($"The server has refused the request: {refusal.Message}")
{
    public bool IsConflict => refusal.IsConflict;

    public bool IsMissing => refusal.IsMissing;
}
