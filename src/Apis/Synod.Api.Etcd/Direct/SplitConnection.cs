using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Synod.Api.Etcd.Hosting;
using Synod.Contracts;
using Synod.Hosting.Http;
using Synod.Hosting.Serving;
using Synod.Hosting.Threads;
using Synod.Protocol.Etcd.Http2;

namespace Synod.Api.Etcd.Direct;

/// <summary>Connects a <see cref="StreamSplitter"/> to a client's connection and to Kestrel.</summary>
internal sealed class SplitConnection : IConnectionOwner, IStreamHolder, IThreadPoolWorkItem
{
    /// <summary>The most bytes that are parsed at once. It is more than the longest frame.</summary>
    private const int SliceBytesMax = 64 * 1024;

    /// <summary>Reading pauses while this many bytes wait for the client, because its requests add more.</summary>
    private const int UnsentBytesMax = 4 * ClientOutput.FullBytes;

    /// <summary>How long direct calls and the last frames can take after the client or Kestrel has ended.</summary>
    private static readonly TimeSpan LastFramesWithin = TimeSpan.FromSeconds(2);

    // Kestrel's reader only copies the bytes, so it needs no thread of its own.
    private static readonly PipeOptions s_toKestrel = new(
        readerScheduler: PipeScheduler.Inline, useSynchronizationContext: false);

    private static readonly PipeOptions s_fromKestrel = new(useSynchronizationContext: false);

    private readonly Lock _gate = new();
    private readonly Pipe _kestrelInput = new(s_toKestrel);
    private readonly Pipe _kestrelOutput = new(s_fromKestrel);
    private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConnectionContext _connection;
    private readonly IDuplexPipe _client;
    private readonly StreamSplitter _splitter;
    private readonly Outlet _toClient;
    private readonly Outlet _toKestrel;
    private readonly ConnectionThreads _threads;
    private readonly OpenCalls _callsOfNode;
    private readonly DirectService _service;
    private readonly Action _send;
    private StreamBytes _reportedBytes;
    private bool _hasKestrelEnded;
    private volatile bool _isSendDue;
    private volatile bool _isEvicted;
    private volatile bool _isWriting;

    private SplitConnection(ConnectionContext connection, DirectService service)
    {
        (_connection, _client, _service) = (connection, connection.Transport, service);
        connection.Features.Set<IStreamHolder>(this);
        connection.Features.Set(this);
        (_threads, _callsOfNode) = (new ConnectionThreads(connection), service.Limits.Calls);
        _send = Send;
        _splitter = new StreamSplitter(service, ClientLogin.CallerOf(connection.Features), this);
        _toClient = new Outlet(_splitter.ToClient, _client.Output, _gate, Refill);
        _toKestrel = new Outlet(_splitter.ToKestrel, _kestrelInput.Writer, _gate, static () => { });
    }

    /// <inheritdoc/>
    public IPAddress? Address => (_connection.RemoteEndPoint as IPEndPoint)?.Address;

    /// <summary>The first call can need a login. It is a prediction, so it needs no lock.</summary>
    private bool IsLight => _splitter.HadDirectCall && ThreadPolicy.MayParse(_isWriting, _callsOfNode.Direct);

    /// <summary>Serves a connection whose unread bytes begin with the HTTP/2 preface.</summary>
    public static Task ServeAsync(ConnectionContext connection, ConnectionDelegate kestrel, DirectService service) =>
        new SplitConnection(connection, service).RunAsync(kestrel);

    /// <inheritdoc/>
    public void CallsEnded(bool isWrite)
    {
        _isWriting = isWrite;
        _threads.Send(_send, this, ThreadPolicy.MaySend(isWrite, _callsOfNode.Direct));
    }

    /// <inheritdoc/>
    public void Run(Action action)
    {
        lock (_gate)
        {
            action();
        }
        Send();
    }

    /// <inheritdoc/>
    public void CountAnswer(int stream, int bytes)
    {
        lock (_gate)
        {
            _splitter.CountAnswer(stream, bytes);
            ReportMemory();
        }
    }

    /// <inheritdoc cref="StreamSplitter.TakeBody"/>
    public DirectBody? TakeBody(int stream)
    {
        lock (_gate)
        {
            return _splitter.TakeBody(stream);
        }
    }

    /// <summary>
    /// Writes bytes of a body if that needs no wait. All bytes of one turn of the calling actor leave together.
    /// </summary>
    public bool TrySend(DirectBody body, ReadOnlySpan<byte> bytes)
    {
        if (!_gate.TryEnter())
        {
            return false;
        }
        try
        {
            if (!body.TryWrite(bytes))
            {
                return false;
            }
            if (!_isSendDue)
            {
                _isSendDue = true;
                _threads.Send(_send, this, isLight: true);
            }
            return true;
        }
        finally
        {
            _gate.Exit();
        }
    }

    /// <inheritdoc/>
    public void Evict()
    {
        _isEvicted = true;
        ThreadPool.QueueUserWorkItem(_ =>
        {
            _connection.Abort();
            ApiLog.ClientEvicted(_service.Logger, _connection.RemoteEndPoint);
        });
    }

    /// <inheritdoc/>
    void IThreadPoolWorkItem.Execute() => Send();

    private async Task RunAsync(ConnectionDelegate kestrel)
    {
        _connection.Transport = new Pipes(_kestrelInput.Reader, _kestrelOutput.Writer);
        Send();
        var reading = ReadClientAsync();
        var relaying = ReadKestrelAsync();
        var serving = RunKestrelAsync(kestrel);
        // Kestrel ends only after its last flush, so a client that does not read could delay it forever.
        await Task.WhenAny(serving, _closed.Task).ConfigureAwait(false);
        using var timeout = new CancellationTokenSource(LastFramesWithin, _service.Time);
        await using var abort = timeout.Token.Register(_connection.Abort).ConfigureAwait(false);
        await Task.WhenAll(serving, relaying, reading).ConfigureAwait(false);
        await _toClient.WaitUntilBelowAsync(0).ConfigureAwait(false);
    }

    private async Task RunKestrelAsync(ConnectionDelegate kestrel)
    {
        try
        {
            await kestrel(_connection).ConfigureAwait(false);
        }
        finally
        {
            _connection.Transport = _client;
            lock (_gate)
            {
                _hasKestrelEnded = true;
                ReportMemory();
            }
            await _kestrelInput.Reader.CompleteAsync().ConfigureAwait(false);
            await _kestrelOutput.Writer.CompleteAsync().ConfigureAwait(false);
        }
    }

    private async Task ReadClientAsync()
    {
        var input = _client.Input;
        try
        {
            await _begun.Task.ConfigureAwait(false);
            var preface = await input.ReadAtLeastAsync(FrameReader.Preface.Length).ConfigureAwait(false);
            input.AdvanceTo(preface.Buffer.GetPosition(Math.Min(preface.Buffer.Length, FrameReader.Preface.Length)));
            while (!_splitter.IsClosed)
            {
                var read = await input.ReadAsync().ConfigureAwait(false);
                var bytes = read.Buffer.Length;
                await _threads.BeforeParsingAsync(bytes + _splitter.UnparsedBytes, IsLight);
                if (!Take(input, read, isFromClient: true))
                {
                    break;
                }
                await _threads.AfterParsingAsync(bytes, IsLight, hasWaited: false);
                await _toKestrel.WaitUntilBelowAsync(ClientOutput.FullBytes).ConfigureAwait(false);
                await _toClient.WaitUntilBelowAsync(UnsentBytesMax).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException)
        {
            // The connection was reset, lost or aborted. Kestrel only needs to see the end of its input.
        }
        finally
        {
            await _threads.MoveToPoolAsync();
            Run(_splitter.Close);
            await _toKestrel.WaitUntilBelowAsync(0).ConfigureAwait(false);
            await _kestrelInput.Writer.CompleteAsync().ConfigureAwait(false);
        }
    }

    private async Task ReadKestrelAsync()
    {
        var input = _kestrelOutput.Reader;
        try
        {
            while (Take(input, await input.ReadAsync().ConfigureAwait(false), isFromClient: false)
                && !_splitter.IsClosed)
            {
                if (_splitter.HasBegun)
                {
                    _begun.TrySetResult();
                }
                await _toClient.WaitUntilBelowAsync(ClientOutput.FullBytes).ConfigureAwait(false);
            }
        }
        finally
        {
            await input.CompleteAsync().ConfigureAwait(false);
            Run(_splitter.KestrelEnded);
            _begun.TrySetResult();
            await _closed.Task.ConfigureAwait(false);
            _client.Input.CancelPendingRead();
        }
    }

    /// <summary>Passes received bytes to the splitter, and sends what follows from them.</summary>
    /// <returns>False at the end of the input.</returns>
    private bool Take(PipeReader input, ReadResult read, bool isFromClient)
    {
        using var parsing = ConnectionThreads.BeginParsing();
        var slice = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, SliceBytesMax));
        var isAll = slice.Length == read.Buffer.Length;
        var copy = slice.IsSingleSegment ? null : ArrayPool<byte>.Shared.Rent((int)slice.Length);
        if (copy is not null)
        {
            slice.CopyTo(copy);
        }
        var bytes = copy is null ? slice.FirstSpan : copy.AsSpan(0, (int)slice.Length);
        int taken;
        bool hasStopped;
        using (Burst.Begin())
        {
            lock (_gate)
            {
                taken = isFromClient ? _splitter.FromClient(bytes) : _splitter.FromKestrel(bytes);
                hasStopped = isFromClient && _splitter.IsKestrelFull;
            }
        }
        if (copy is not null)
        {
            ArrayPool<byte>.Shared.Return(copy);
        }
        input.AdvanceTo(slice.GetPosition(taken), hasStopped ? slice.GetPosition(taken) : slice.End);
        Send();
        return !read.IsCompleted || !isAll || hasStopped;
    }

    private void Send()
    {
        _isSendDue = false; // Before the lock, so that this send includes all bytes that have relied on it.
        Refill();
        _toClient.Send();
    }

    private void Refill()
    {
        bool hasForKestrel;
        lock (_gate)
        {
            _splitter.Fill();
            ReportMemory();
            hasForKestrel = _splitter.ToKestrel.Length > 0;
            if (_splitter.IsClosed)
            {
                _closed.TrySetResult();
            }
        }
        if (hasForKestrel)
        {
            _toKestrel.Send();
        }
    }

    /// <summary>The caller must hold the lock.</summary>
    private void ReportMemory()
    {
        var bytes = _hasKestrelEnded || _isEvicted ? default : _splitter.CountStreamBytes().RoundDown();
        if (bytes != _reportedBytes)
        {
            _service.Streams.Report(this, _reportedBytes = bytes);
        }
    }

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
