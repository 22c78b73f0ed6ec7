using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Synod.Api.ZooKeeper.Monitoring;
using Synod.Hosting.Audit;
using Synod.Hosting.Channels;
using Synod.Hosting.Http;
using Synod.Hosting.Serving;
using Synod.Paxos;
using Synod.Transport.Tls;
using Synod.ZooKeeper.Clients;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Sessions;

namespace Synod.Api.ZooKeeper.Connections;

/// <summary>Moves frames between a socket and its <see cref="ClientHandler"/>.</summary>
internal sealed class ZooKeeperConnection : IClientPort, IDisposable
{
    /// <summary>A longer request that is incomplete counts in the budget while it arrives.</summary>
    private const int ShortFrameBytesMax = 16 << 10;

    /// <summary>With this many unread bytes, the connection runs no further requests. It still gets events.</summary>
    private const int AheadBytesMax = 1 << 20;

    private static readonly TimeSpan HandshakeWithin = TimeSpan.FromSeconds(10);

    /// <summary>
    /// A handshake waits this long for an election. After that, the client does better at another member.
    /// </summary>
    private static readonly TimeSpan LeaderWithin = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan LeaderCheckEvery = TimeSpan.FromMilliseconds(10);

    private readonly ConnectionContext _connection;
    private readonly ZooKeeperApi _api;
    private readonly ClientChannel _channel;
    private readonly ConnectionWarnings _warnings;
    private readonly RequestMemory _memory;
    private readonly ClientHandler _handler;
    private volatile bool _isInLongFrame;
    private (Instant ArrivedAt, RequestResult Result, int Count, long Bytes) _ended;

    public ZooKeeperConnection(ConnectionContext connection, ZooKeeperApi api)
    {
        (_connection, _api) = (connection, api);
        _channel = new ClientChannel(connection, api.Answers, api.Log, TimeProvider.System)
        {
            HoldsScarceInput = () => _isInLongFrame && api.Requests.IsShort,
        };
        User = new ConnectionUser(api.Clients.LoginOf(connection), api.Node.Authenticator);
        _memory = new RequestMemory(api.Requests);
        _handler = new ClientHandler(api.Store.Service, this, ConnectionUser.IdentitiesOf(connection));
        (_channel.Outbox.AheadBytesMax, _channel.Outbox.RoomAgain) = (AheadBytesMax, _handler.Wake);
        if (connection.Features.Get<TlsConnection>() is not null)
        {
            _channel.Outbox.SeparatesLastByte = MayHaveSeveralFrames;
        }
        (_warnings, Figures) = (new ConnectionWarnings(api.Log, Address), new ConnectionFigures(Address, api.Traffic));
    }

    public EndPoint? Address => _connection.RemoteEndPoint;

    public int? Port => (_connection.LocalEndPoint as IPEndPoint)?.Port;

    public ConnectionUser User { get; }

    public TreeAccess Access => User.Access;

    public TreeScope Scope => User.Scope;

    public bool IsClosed => _channel.IsClosed;

    /// <summary>What ACLs must allow; null if none counts.</summary>
    public ClientIdentities? Identities => Access == TreeAccess.Root ? null : _handler.Identities;

    public Session? Session => _handler.Session;

    public bool IsReading => Session is not null && _memory.HasRoom;

    public ConnectionFigures Figures { get; }

    private int RequestBytesMax => _api.Store.Options.RequestBytesMax;

    public Task RunAsync() => _channel.RunAsync(ReadAsync);

    public bool CheckRoom(bool isPing) => _channel.Outbox.CheckRoom(isPing ? 0 : int.MaxValue);

    public void Send(ReadOnlySpan<byte> frames)
    {
        _api.Clients.Requests.Sent(User.Name, frames.Length);
        Figures.CountSent(frames);
        if (frames.Length - Frames.LengthBytes > Math.Max(Frames.BytesMax, RequestBytesMax))
        {
            _warnings.LongReply(frames.Length);
        }
        Queue(frames);
    }

    /// <summary>Queues the answer to a four-letter word. Returns false if there is no memory for it.</summary>
    public bool SendText(string text)
    {
        Figures.Traffic.CountSent(1);
        return Queue(Encoding.UTF8.GetBytes(text));
    }

    public void Ended(in Request request, ErrorCode error)
    {
        var result = error switch
        {
            ErrorCode.Ok => RequestResult.Ok,
            ErrorCode.QuotaExceeded => RequestResult.ServerError,
            _ => RequestResult.ClientError,
        };
        _warnings.Ended(request.Op, error, request.Problem);
        if (error == ErrorCode.QuotaExceeded || request.Problem is not null)
        {
            _api.Clients.Requests.Refusals.Add(request.Problem ?? "the memory for the tree or for watches is full");
        }
        if (error == ErrorCode.NoAuth || request.Op == OpCode.SetAcl)
        {
            User.Audit(request, error switch
            {
                ErrorCode.Ok => AuditResult.Done,
                ErrorCode.NoAuth => AuditResult.Denied,
                _ => AuditResult.Failed,
            });
        }
        Figures.Ended(request);
        if ((request.ArrivedAt.Monotonic, result) != (_ended.ArrivedAt, _ended.Result))
        {
            CountEnded();
        }
        _ended = (request.ArrivedAt.Monotonic, result, _ended.Count + 1, _ended.Bytes + request.Frame.Length);
    }

    public void PartDenied(ReadOnlySpan<byte> path) =>
        User.Client.Denied(nameof(OpCode.MultiRead), AuditObject.Of("path", path));

    public void Abandoned(in Request request)
    {
        if (request.Op == OpCode.SetAcl)
        {
            User.Audit(request, AuditResult.Unknown);
        }
    }

    public void Flush()
    {
        _channel.Outbox.Flush();
        Figures.Flushed(_api.Store.Service.State.Zxids.Last);
        CountEnded();
    }

    public void Close(string? reason) => _channel.Close(reason);

    public void Dispose() => _memory.Close();

    /// <summary>
    /// kazoo reads one frame each time its socket is readable, and misses a frame that TLS has decrypted with an
    /// earlier one. A further record keeps the socket readable until the last frame is read.
    /// </summary>
    private static bool MayHaveSeveralFrames(ReadOnlyMemory<byte> bytes) =>
        !BinaryPrimitives.TryReadInt32BigEndian(bytes.Span, out var length)
        || length != bytes.Length - Frames.LengthBytes;

    private bool Queue(ReadOnlySpan<byte> bytes)
    {
        var isAdmitted = _channel.Outbox.Admit(bytes.Length);
        _channel.Outbox.Add(bytes);
        return isAdmitted;
    }

    /// <summary>Requests that arrived and ended together are counted together.</summary>
    private void CountEnded()
    {
        if (_ended.Count > 0)
        {
            var arrivedAt = SystemClock.TimestampOf(_ended.ArrivedAt);
            _api.Clients.Requests.Ended(User.Name, _ended.Result, arrivedAt, _ended.Count);
            Figures.Traffic.CountLatency((long)Stopwatch.GetElapsedTime(arrivedAt).TotalMilliseconds, _ended.Count);
            _memory.Return(_ended.Bytes + (_ended.Count * RequestMemory.OverheadBytes));
            _ended = default;
        }
    }

    private async Task ReadAsync()
    {
        try
        {
            if (await TryOpenAsync().ConfigureAwait(false))
            {
                while (await TryReadRequestsAsync().ConfigureAwait(false))
                {
                    if (!_memory.HasRoom)
                    {
                        await _memory.WaitAsync(static memory => memory.HasRoom, _channel.Ending).ConfigureAwait(false);
                    }
                }
                // A client can close its socket right after its last requests, such as the end of its session.
                _channel.SetDeadline(ClientChannel.LingerMax);
                await _memory.WaitAsync(static memory => memory.IsEmpty, _channel.Ending).ConfigureAwait(false);
            }
        }
        finally
        {
            _handler.Disconnect(null);
        }
    }

    /// <summary>Reads the handshake, or answers a four-letter word in its place.</summary>
    private async Task<bool> TryOpenAsync()
    {
        _channel.SetDeadline(HandshakeWithin);
        var start = await ReadExactlyAsync(Frames.LengthBytes).ConfigureAwait(false);
        var length = BinaryPrimitives.ReadInt32BigEndian(start);
        Figures.Traffic.CountReceived(1);
        if (length is < 0 or > Handshake.BytesMax)
        {
            var isWord = await FourLetterWords.TryAnswerAsync(Encoding.ASCII.GetString(start), _api, this)
                .ConfigureAwait(false);
            Close(isWord ? null : "it has sent no handshake of ZooKeeper. Check the port, and whether it has TLS");
            return false;
        }
        if (Handshake.Read(await ReadExactlyAsync(length).ConfigureAwait(false)) is not { } handshake)
        {
            Close("its handshake is malformed");
            return false;
        }
        _channel.SetDeadline(Timeout.InfiniteTimeSpan);
        for (var waited = TimeSpan.Zero; !_api.IsServing && waited < LeaderWithin; waited += LeaderCheckEvery)
        {
            await Task.Delay(LeaderCheckEvery, _channel.Ending).ConfigureAwait(false);
        }
        if (!_api.IsServing || !await User.TryCatchUpAsync().ConfigureAwait(false))
        {
            Close("this member has no leader");
            return false;
        }
        _handler.Connect(handshake with
        {
            Timeout = _api.Store.Options.GrantTimeout(handshake.Timeout),
            Password =
                handshake.Session == 0 ? RandomNumberGenerator.GetBytes(Frames.PasswordBytes) : handshake.Password,
        });
        return true;
    }

    private async Task<byte[]> ReadExactlyAsync(int count)
    {
        var bytes = new byte[count];
        return await _channel.TryReadAsync(count, bytes).ConfigureAwait(false)
            ? bytes
            : throw new EndOfStreamException();
    }

    /// <summary>Passes on the requests of one read. Returns false at the end of the requests.</summary>
    private async ValueTask<bool> TryReadRequestsAsync()
    {
        var read = await _channel.ReadAsync().ConfigureAwait(false);
        await _channel.Threads.BeforeParsingAsync(read.Buffer.Length);
        var run = FrameRun.In(read.Buffer, RequestBytesMax);
        var frames = read.Buffer.Slice(0, run.Bytes).ToArray();
        var isLong = run is { Count: 0, NextBytes: > ShortFrameBytesMax };
        var end = read.Buffer.GetPosition(run.Bytes);
        _channel.Input.AdvanceTo(end, run.Count == 0 && !isLong ? read.Buffer.End : end);
        if (run.Count == 0 && (run.NextBytes < Request.HeaderBytes || run.NextBytes > RequestBytesMax))
        {
            if (run.NextBytes > RequestBytesMax)
            {
                _api.Clients.Requests.Refusals.Add($"a request can have {RequestBytesMax} bytes");
            }
            Close($"its request has {run.NextBytes} bytes, and the limit is {RequestBytesMax} "
                + "(--zookeeper-max-request-bytes)");
            return false;
        }
        if (isLong)
        {
            await _channel.Threads.MoveToPoolAsync();
            frames = await ReadLongFrameAsync(Frames.LengthBytes + run.NextBytes!.Value).ConfigureAwait(false);
            run = FrameRun.In(new ReadOnlySequence<byte>(frames), RequestBytesMax);
        }
        _memory.Take((isLong ? 0 : run.Bytes) + (run.Count * RequestMemory.OverheadBytes));
        Figures.Traffic.CountReceived(run.Count);
        if (run.Count > 0 && !await TryDeliverAsync(frames, run.IsAuth).ConfigureAwait(false))
        {
            Close("this member cannot check its user now");
            return false;
        }
        await _channel.Threads.AfterParsingAsync(run.Bytes, wasLight: !isLong && !run.IsAuth, hasWaited: false);
        return run.Count > 0 || !read.IsCompleted;
    }

    private async Task<byte[]> ReadLongFrameAsync(int bytes)
    {
        var request = new SizedRequest(bytes, _api.Requests, ReserveAsync, () => _memory.Return(bytes));
        var frame = await request.ReadAsync(_channel).ConfigureAwait(false);
        _isInLongFrame = false;
        return frame;

        async Task ReserveAsync(CancellationToken cancellation)
        {
            await _api.Requests.WaitForTurnAsync(cancellation).ConfigureAwait(false);
            _memory.Take(bytes);
            _isInLongFrame = true;
        }
    }

    private async ValueTask<bool> TryDeliverAsync(byte[] frames, bool isAuth)
    {
        _api.Clients.Requests.Received(User.Name, frames.Length);
        if (!await User.TryCatchUpAsync().ConfigureAwait(false))
        {
            return false;
        }
        if (isAuth)
        {
            User.TakePassword(frames.AsSpan(Frames.LengthBytes + Request.HeaderBytes));
        }
        if (User.MustLogIn)
        {
            await _channel.Threads.MoveToPoolAsync();
            if (!await User.TryLogInAsync(_channel.Ending).ConfigureAwait(false))
            {
                return false;
            }
        }
        using (ConnectionThreads.BeginParsing())
        {
            _handler.Receive(frames);
        }
        return true;
    }
}
