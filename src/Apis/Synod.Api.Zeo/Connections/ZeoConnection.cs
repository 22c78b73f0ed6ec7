using System.Buffers.Binary;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Synod.Api.Zeo.Databases;
using Synod.Api.Zeo.Protocol;
using Synod.Contracts;
using Synod.Engine;
using Synod.Hosting.Channels;
using Synod.Hosting.Serving;
using Synod.Objects;
using Synod.Objects.Storage;

namespace Synod.Api.Zeo.Connections;

/// <summary>
/// Serves one client. It reads requests one after the other and does not wait for their answers, because all threads of a
/// client share one connection. If anything is wrong, it closes the connection: that is always safe for the client.
/// </summary>
#pragma warning disable CA1001 // The semaphore needs no disposal, because nothing uses its wait handle.
internal sealed class ZeoConnection
#pragma warning restore CA1001
{
    /// <summary>The longest message of a client, and so the largest record of an object.</summary>
    private const int MessageBytesMax = 64 * 1024 * 1024;

    /// <summary>The longest message before a registration, so that strangers take little memory.</summary>
    private const int UnregisteredBytesMax = 16 * 1024;

    /// <summary>The bytes of a short answer beside its record and the id of its request.</summary>
    private const int AnswerOverheadBytesMax = 1024;

    /// <summary>The most requests of a client in progress.</summary>
    private const int RequestsMax = 512;

    /// <summary>A blob is sent while there are fewer bytes than this in front of it.</summary>
    private const int UnsentBytesForBlobs = 4 * 1024 * 1024;

    private static readonly TimeSpan RegistrationWithin = TimeSpan.FromSeconds(30);

    private readonly Lock _order = new();
    private readonly ConnectionContext _connection;
    private readonly ZeoApi _api;
    private readonly ILogger _log;
    private readonly ClientChannel _channel;
    private readonly SemaphoreSlim _room = new(RequestsMax);
    private readonly CallDispatcher _calls;
    private CommandQueue? _commands;
    private IMapReader? _reader;

    /// <summary>The reservation of the incomplete message.</summary>
    private volatile MessageReservation? _arriving;
    private long _sentMessages;
    private bool _isGreeted;
    private volatile bool _hasEnded;

    public ZeoConnection(ConnectionContext connection, ZeoApi api, ILogger log)
    {
        (_connection, _api, _log) = (connection, api, log);
        var login = api.Clients.LoginOf(connection);
        Access = new DatabaseAccess(login);
        Requests = new OpenRequests(api.Clients.Requests, login, RequestsMax);
        _channel = new ClientChannel(connection, api.Memory.Answers, api.Troubles, api.Time)
        {
            HoldsScarceInput = () => _arriving is { IsAwaited: true },
        };
        Queries = new QueryQueue(this, _channel.Outbox);
        Searches = new SearchQueue(this, _channel.Outbox, api.Searches, _channel.Ending);
        Transactions = new TransactionCalls(this, api.Memory.Transactions);
        _calls = new CallDispatcher(this, Transactions, Register);
    }

    public DatabaseAccess Access { get; }

    public OpenRequests Requests { get; }

    public QueryQueue Queries { get; }

    public SearchQueue Searches { get; }

    public TransactionCalls Transactions { get; }

    /// <summary>Whether the connection has ended.</summary>
    public bool IsClosed => _channel.IsClosed;

    /// <summary>How long the client has sent nothing.</summary>
    public TimeSpan Silence => _channel.Silence;

    /// <summary>The database of the client; null before it has registered.</summary>
    public ZeoDatabase? Database { get; private set; }

    /// <summary>The mark of the cluster.</summary>
    public string Cluster => _api.Cluster;

    /// <summary>The node of the database.</summary>
    public StateMachineNode Node { get; private set; } = null!;

    /// <summary>The newest tables, for the connection's thread; null until the registration is answered.</summary>
    public ObjectTables? Tables => Volatile.Read(ref _reader) is { } reader ? new ObjectTables(reader) : null;

    /// <summary>Whether the client may not write.</summary>
    public bool IsReadOnly { get; private set; }

    /// <summary>Serves the client until one side closes the connection.</summary>
    public Task RunAsync() => _channel.RunAsync(ServeAsync);

    /// <summary>Sends a message after all earlier ones. Any thread may call it.</summary>
    public void Send(byte[] message)
    {
        if (IsStillOpen())
        {
            TrySend(message, after: null);
        }
    }

    /// <summary>Sends the last message for a request, and counts its end.</summary>
    public void Answer(byte[] answer)
    {
        Send(answer);
        RequestEnded();
    }

    /// <summary>
    /// Answers on the connection's thread, so that the request does not wait for commits. No message is queued between
    /// the read and its answer. So the answer knows every commit that the client has heard of, and precedes all others.
    /// </summary>
    /// <returns>False if it needs a <see cref="Query"/>.</returns>
    public bool TryAnswerNow(Func<ObjectTables, byte[]?> answer)
    {
        var sent = Volatile.Read(ref _sentMessages);
        if (Queries.IsPaused || Tables is not { } tables || !_channel.Outbox.HasRoom(int.MaxValue)
            || answer(tables) is not { } message || !TrySend(message, after: sent))
        {
            return false;
        }
        RequestEnded();
        return true;
    }

    public IEnumerable<(string Name, StateMachineNode Node)> OtherDatabases => _api.DatabasesBeside(Database!);

    public LimitRefusals Refusals => _api.Clients.Requests.Refusals;

    public bool RefusesLongWrites => _api.RefusesLongWrites;

    public void PackKeptObjects(string referrer) => _log.PackKeptObjects(Database!.Name, referrer);

    public void PackFailed(string reason) => _log.PackFailed(Database!.Name, ClientLog.Sentence(reason));

    /// <summary>Waits until the client has taken most of what was sent.</summary>
    public Task WaitForBlobRoomAsync() => _channel.Outbox.DrainAsync(UnsentBytesForBlobs);

    /// <summary>Closes the connection. The client connects again, to this node or another one.</summary>
    public void Close(string reason)
    {
        if (!IsClosed)
        {
            _channel.Abort(null);
            _log.ConnectionClosed(_connection.RemoteEndPoint, _connection.ConnectionId, ClientLog.Sentence(reason));
        }
    }

    /// <summary>Answers a request from the database.</summary>
    /// <param name="request">The request.</param>
    /// <param name="linearizable">Whether the answer must include everything that was committed anywhere before.</param>
    /// <param name="answer">
    /// Creates the answer. It runs on the thread that also reports commits, so the order is right. It returns null if
    /// it has passed the rest of a long search on to another query.
    /// </param>
    /// <param name="isScan">Whether the answer can take long, so that other clients must be served after it.</param>
    /// <param name="recordBytes">
    /// Returns the length of the record in the answer. Without it, the answer counts as long when memory is short.
    /// </param>
    public void Query(
        in ZeoRequest request, bool linearizable, Func<ObjectDatabase, byte[]?> answer, bool isScan = false,
        Func<ObjectTables, int>? recordBytes = null)
    {
        var id = request.Id;
        Queries.Submit(
            linearizable,
            database =>
            {
                try
                {
                    if (answer(database) is not { } message)
                    {
                        return;
                    }
                    Send(message);
                }
                catch (Exception e) when (CallDispatcher.IsMalformed(e))
                {
                    Send(ZeoErrors.WithText(id, "builtins.TypeError", e.Message));
                }
                RequestEnded();
            },
            isScan,
            recordBytes is null ? null : database =>
                id.Length + recordBytes(database.Tables) + AnswerOverheadBytesMax <= ClientOutbox.OwnBytes);
    }

    /// <summary>A <see cref="Query"/> whose answer has at most <see cref="AnswerOverheadBytesMax"/>.</summary>
    public void ShortQuery(in ZeoRequest request, bool linearizable, Func<ObjectDatabase, byte[]> answer) =>
        Query(request, linearizable, answer, recordBytes: static _ => 0);

    /// <summary>Sends a command to the log. If its outcome is not known, the connection is closed.</summary>
    public void Submit(byte[] command, Action<Outcome> applied) =>
        _commands!.Add(command, applied, failure => Close($"the cluster has not carried out a change: {failure}"));

    /// <summary>Counts the end of a request whose answer did not come at once.</summary>
    public void RequestEnded() => _room.Release();

    private long MessageBytesMaxNow => Math.Min(MessageBytesMax, _api.Memory.MessageBytesMax);

    private bool IsStillOpen()
    {
        if (Access.IsLost)
        {
            Close("its user has lost the permission for the database");
        }
        return !IsClosed;
    }

    /// <summary>Returns false unless the number of all earlier messages is <paramref name="after"/>.</summary>
    private bool TrySend(byte[] message, long? after)
    {
        lock (_order)
        {
            if (_sentMessages > after || !_channel.Outbox.Admit(copiedBytes: 0))
            {
                return false;
            }
            Requests.Sending(message);
            _channel.Outbox.AddShared(message);
            Volatile.Write(ref _sentMessages, _sentMessages + 1);
        }
        _channel.Outbox.Flush();
        return true;
    }

    private async Task ServeAsync()
    {
        try
        {
            Send(ZeoMessage.Greeting);
            _channel.SetDeadline(RegistrationWithin);
            await ReadAllAsync().ConfigureAwait(false);
        }
        finally
        {
            // ZEO has no error for a failure of the node, so the node closes the connection instead.
            Requests.EndAll(IsClosed ? RequestResult.ServerError : RequestResult.ClientError);
            _channel.Close(null);
            Transactions.AbortAll();
            _hasEnded = true;
            Interlocked.Exchange(ref _reader, null)?.Dispose();
        }
    }

    private async Task ReadAllAsync()
    {
        var (isOpen, header) = (true, new byte[ZeoMessage.LengthBytes]);
        while (isOpen && !IsClosed && await _channel.TryReadAsync(header.Length, header).ConfigureAwait(false))
        {
            var length = BinaryPrimitives.ReadUInt32BigEndian(header);
            if (Database is null && length > UnregisteredBytesMax)
            {
                Close("the client sends a long message before its registration");
                return;
            }
            isOpen = length > MessageBytesMaxNow
                ? TryRefuse(length) && await _channel.TryReadAsync(length, null).ConfigureAwait(false)
                : await TryReceiveAsync((int)length).ConfigureAwait(false);
        }
    }

    private bool TryRefuse(uint length)
    {
        var problem =
            $"a record of {length} bytes exceeds the limit of {MessageBytesMaxNow}; store large data as blobs";
        if (!Transactions.TryRefuse(problem))
        {
            Close(problem);
        }
        return !IsClosed;
    }

    /// <summary>Waits for memory, and then reads and handles a message.</summary>
    /// <returns>False if the connection must be closed.</returns>
    private async ValueTask<bool> TryReceiveAsync(int length)
    {
        var closed = _channel.Ending;
        await _room.WaitAsync(closed).ConfigureAwait(false);
        await _channel.Outbox.WaitForRoomAsync().ConfigureAwait(false);
        // The reservation comes last, so that its holder never waits for a commit lock or for unread answers.
        using var reservation = _api.Memory.ReservationFor(length);
        _arriving = reservation;
        var message = reservation is null
            ? new byte[length]
            : await reservation.ReadAsync(_channel).ConfigureAwait(false);
        _arriving = null;
        var isComplete = reservation is not null || await _channel.TryReadAsync(length, message).ConfigureAwait(false);
        if (!isComplete || !await TryHandleAsync(message).ConfigureAwait(false))
        {
            return false;
        }
        // A long message keeps its reservation until its commands are submitted, because they contain its data.
        // After a short message, one command may stay in the queue. So loads do not wait for a vote.
        if (_commands?.Count > (reservation is null ? 1 : 0))
        {
            await _commands.WaitUntilEmptyAsync().ConfigureAwait(false);
        }
        return true;
    }

    /// <summary>Handles a message.</summary>
    /// <returns>False if the connection must be closed.</returns>
    private async ValueTask<bool> TryHandleAsync(byte[] message)
    {
        Requests.Received(ZeoMessage.LengthBytes + message.Length);
        if (_isGreeted)
        {
            return await Access.TryCatchUpAsync().ConfigureAwait(false) && IsStillOpen() && _calls.TryCall(message);
        }
        RequestEnded();
        _isGreeted = message.AsSpan().SequenceEqual(ZeoMessage.Greeting.AsSpan(ZeoMessage.LengthBytes));
        if (message.AsSpan().SequenceEqual("ruok"u8) && Access.IsUser)
        {
            Send(await _api.DescribeStatusAsync().ConfigureAwait(false));
        }
        return _isGreeted && await Access.TryCatchUpAsync().ConfigureAwait(false);
    }

    private void Register(ZeoRequest request)
    {
        var reader = request.Read();
        var name = reader.ReadString() ?? "";
        var isReadOnly = request.Count > 1 && reader.ReadTruth();
        var exists = _api.TryFind(name, out var database, out var node);
        var refusal = Access.Register(request.Id, name, isReadOnly, isWritable: !exists || !database.IsReadOnly);
        if (refusal is not null || !exists)
        {
            Answer(refusal ?? ZeoErrors.WithText(request.Id, "builtins.ValueError", $"unknown storage: {name}"));
            return;
        }
        (Database, Node, IsReadOnly) = (database, node, isReadOnly);
        _channel.SetDeadline(Timeout.InfiniteTimeSpan);
        _commands = new CommandQueue(_api.WindowOf(database), node.Submit, _connection.ConnectionClosed);
        var id = request.Id;
        // The answer has the newest transaction of the cluster, and the client hears of all later ones.
        ShortQuery(request, linearizable: true, state =>
        {
            database.Hub.Register(this);
            Interlocked.Exchange(ref _reader, state.Share());
            if (_hasEnded)
            {
                Interlocked.Exchange(ref _reader, null)?.Dispose();
            }
            return ZeoMessage.Tid(id, state.Progress.LastTid);
        });
    }
}
