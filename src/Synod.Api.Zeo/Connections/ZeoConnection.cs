using MessagePack;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Synod.Api.Zeo.Databases;
using Synod.Api.Zeo.Protocol;
using Synod.Contracts;
using Synod.Engine;
using Synod.Hosting.Http;
using Synod.Hosting.Serving;
using Synod.Objects;
using Synod.Objects.Storage;
using Synod.Objects.Transactions;
using Synod.Paxos;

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

    /// <summary>A client that has closed its direction of the connection has this time to take its answers.</summary>
    private static readonly TimeSpan LastAnswersTimeout = TimeSpan.FromSeconds(3);

    private readonly ConnectionContext _connection;
    private readonly ZeoApi _api;
    private readonly ILogger _log;
    private readonly ConnectionOutbox _outbox;
    private readonly SemaphoreSlim _room = new(RequestsMax);
    private readonly CallDispatcher _calls;
    private readonly TransactionCalls _transactions;
    private readonly ConnectionInput _input;
    private readonly StallDetector _stalls;
    private CommandQueue? _commands;
    private IMapReader? _reader;
    private volatile bool _waitsForMemory;
    private bool _isGreeted;
    private volatile bool _isClosed;
    private volatile bool _hasEnded;

    public ZeoConnection(ConnectionContext connection, ZeoApi api, ILogger log)
    {
        (_connection, _api, _log) = (connection, api, log);
        Access = new DatabaseAccess(api.Clients.LoginOf(connection));
        Requests = new OpenRequests(api.Clients.Requests, RequestsMax);
        _outbox = new ConnectionOutbox(connection, api.Memory, Close) { Sending = Requests.Sending };
        _input = new ConnectionInput(connection.Transport.Input);
        _stalls = new StallDetector(_input, _outbox, api.Memory);
        Queries = new QueryQueue(this, _outbox);
        Searches = new SearchQueue(this, _outbox, api.Searches, connection.ConnectionClosed);
        _transactions = new TransactionCalls(this, api.Memory.Transactions);
        _calls = new CallDispatcher(this, _transactions, Register);
    }

    public DatabaseAccess Access { get; }

    public OpenRequests Requests { get; }

    public QueryQueue Queries { get; }

    public SearchQueue Searches { get; }

    /// <summary>Whether the connection has ended.</summary>
    public bool IsClosed => _isClosed;

    /// <summary>How long the client has sent nothing.</summary>
    public TimeSpan Silence => _input.Silence;

    /// <summary>The database of the client; null before it has registered.</summary>
    public ZeoDatabase? Database { get; private set; }

    /// <summary>The node of the database.</summary>
    public StateMachineNode Node { get; private set; } = null!;

    /// <summary>Whether the client may not write.</summary>
    public bool IsReadOnly { get; private set; }

    /// <summary>Serves the client until one side closes the connection.</summary>
    public async Task RunAsync()
    {
        Send(ZeoMessage.Greeting);
        var sending = _outbox.RunAsync();
        try
        {
            SendQueue.Limit(_connection.Features, ConnectionOutbox.FlushBytes);
            var interval = StallRule.CheckInterval;
            // The disposal waits for a running check. Otherwise that check could abort a disposed connection.
            await using var checks = _api.Time.CreateTimer(_ => CheckProgress(), null, interval, interval)
                .ConfigureAwait(false);
            await ReadAllAsync().ConfigureAwait(false);
        }
        finally
        {
            // ZEO has no error for a failure of the node, so the node closes the connection instead.
            Requests.EndAll(_isClosed ? RequestResult.ServerError : RequestResult.ClientError);
            _isClosed = true;
            _transactions.AbortAll();
            _hasEnded = true;
            Interlocked.Exchange(ref _reader, null)?.Dispose();
            _outbox.Complete();
            using var patience = new CancellationTokenSource(LastAnswersTimeout);
            using var abort = patience.Token.Register(_connection.Abort);
            await sending.ConfigureAwait(false);
        }
    }

    /// <summary>Sends a message after all earlier ones. Any thread may call it.</summary>
    public void Send(byte[] message)
    {
        if (IsStillOpen())
        {
            _outbox.Send(message);
        }
    }

    /// <summary>Sends the last message for a request, and counts its end.</summary>
    public void Answer(byte[] answer)
    {
        Send(answer);
        RequestEnded();
    }

    /// <summary>Answers on the connection's thread, so that the request does not wait for commits.</summary>
    /// <returns>False if it needs a <see cref="Query"/>.</returns>
    public bool TryAnswerNow(Func<ObjectTables, byte[]?> answer)
    {
        if (Queries.IsPaused || Volatile.Read(ref _reader) is not { } reader
            || !_outbox.TrySendNow(() => answer(new ObjectTables(reader))))
        {
            return false;
        }
        RequestEnded();
        return true;
    }

    public IEnumerable<(string Name, StateMachineNode Node)> OtherDatabases => _api.DatabasesBeside(Database!);

    public void PackKeptObjects(string referrer) => _log.PackKeptObjects(Database!.Name, referrer);

    public void PackFailed(string reason) => _log.PackFailed(Database!.Name, reason);

    /// <summary>Waits until the client has taken most of what was sent.</summary>
    public Task WaitForBlobRoomAsync() => _outbox.WaitForBlobRoomAsync();

    /// <summary>Closes the connection. The client connects again, to this node or another one.</summary>
    public void Close(string reason)
    {
        if (!_isClosed)
        {
            _isClosed = true;
            _log.ConnectionClosed(_connection.RemoteEndPoint, _connection.ConnectionId, reason);
            _connection.Abort();
        }
    }

    /// <summary>Answers a request from the database.</summary>
    /// <param name="request">The request.</param>
    /// <param name="linearizable">Whether the answer must include everything that was committed anywhere before.</param>
    /// <param name="answer">Creates the answer. It runs on the thread that also reports commits, so the order is right.</param>
    /// <param name="isScan">Whether the answer can take long, so that other clients must be served after it.</param>
    /// <param name="recordBytes">
    /// Returns the length of the record in the answer. Without it, the answer counts as long when memory is short.
    /// </param>
    public void Query(
        in ZeoRequest request, bool linearizable, Func<ObjectDatabase, byte[]> answer, bool isScan = false,
        Func<ObjectTables, int>? recordBytes = null)
    {
        var id = request.Id;
        Queries.Submit(
            linearizable,
            database =>
            {
                try
                {
                    Send(answer(database));
                }
                catch (Exception e) when (CallDispatcher.IsMalformed(e))
                {
                    Send(ZeoErrors.WithText(id, "builtins.TypeError", e.Message));
                }
                RequestEnded();
            },
            isScan,
            recordBytes is null ? null : database =>
                id.Length + recordBytes(database.Tables) + AnswerOverheadBytesMax <= ClientMemory.ShortAnswerBytesMax);
    }

    /// <summary>A <see cref="Query"/> whose answer has at most <see cref="AnswerOverheadBytesMax"/>.</summary>
    public void ShortQuery(in ZeoRequest request, bool linearizable, Func<ObjectDatabase, byte[]> answer) =>
        Query(request, linearizable, answer, recordBytes: static _ => 0);

    /// <summary>Sends a command to the log. If its outcome is not known, the connection is closed.</summary>
    public void Submit(byte[] command, Action<Outcome> applied) =>
        _commands!.Add(command, applied, failure => Close($"the cluster has not carried out a change: {failure}"));

    /// <summary>Counts the end of a request whose answer did not come at once.</summary>
    public void RequestEnded() => _room.Release();

    /// <summary>Whether this is the client's open transaction.</summary>
    public bool Owns(TransactionKey key) => _transactions.Owns(key);

    /// <summary>A vote of this connection has ended.</summary>
    public void VoteEnded(TransactionKey key, VoteResult result) => _transactions.VoteEnded(key, result);

    /// <summary>A transaction of this connection was committed.</summary>
    public void Committed(TransactionKey key, ulong tid, Progress progress) => _transactions.Committed(key, tid, progress);

    /// <summary>A transaction of this connection has ended without a commit.</summary>
    public void TransactionEnded(TransactionKey key) => _transactions.Ended(key);

    private long MessageBytesMaxNow => Math.Min(MessageBytesMax, _api.Memory.MessageBytesMax);

    private bool IsStillOpen()
    {
        if (Access.IsLost)
        {
            Close("its user has lost the permission for the database");
        }
        return !_isClosed;
    }

    private void CheckProgress()
    {
        if (_waitsForMemory || (Queries.IsPaused && _room.CurrentCount == 0))
        {
            _input.ResetSilence(); // The node does not read, so it cannot hear the client.
        }
        if (_stalls.Check(isRegistered: Database is not null) is { } reason)
        {
            Close(reason);
        }
    }

    private async Task ReadAllAsync()
    {
        var isOpen = true;
        while (isOpen && !_isClosed && await _input.ReadLengthAsync().ConfigureAwait(false) is { } length)
        {
            if (Database is null && length > UnregisteredBytesMax)
            {
                Close("the client sends a long message before its registration");
                return;
            }
            isOpen = length > MessageBytesMaxNow
                ? TryRefuse(length) && await _input.TrySkipAsync(length).ConfigureAwait(false)
                : await TryReceiveAsync((int)length).ConfigureAwait(false);
        }
    }

    private bool TryRefuse(uint length)
    {
        var problem =
            $"a record of {length} bytes exceeds the limit of {MessageBytesMaxNow}; store large data as blobs";
        if (!_transactions.TryRefuse(problem))
        {
            Close(problem);
        }
        return !_isClosed;
    }

    /// <summary>Waits for memory, and then reads and handles a message.</summary>
    /// <returns>False if the connection must be closed.</returns>
    private async ValueTask<bool> TryReceiveAsync(int length)
    {
        var closed = _connection.ConnectionClosed;
        await _room.WaitAsync(closed).ConfigureAwait(false);
        _waitsForMemory = true;
        if (_outbox.MustDrain)
        {
            await _outbox.DrainAsync().ConfigureAwait(false);
        }
        // The reservation comes last, so that its holder never waits for a commit lock or for unread answers.
        var budget = _api.Memory.BudgetFor(length);
        using var reservation = budget is null ? null : await budget.ReserveAsync(length, closed).ConfigureAwait(false);
        _waitsForMemory = false;
        if (await _input.ReadMessageAsync(length, budget).ConfigureAwait(false) is not { } message
            || !await TryHandleAsync(message).ConfigureAwait(false))
        {
            return false;
        }
        // A long message keeps its reservation until its commands are submitted, because they contain its data.
        // After a short message, one command may stay in the queue. So loads do not wait for a vote.
        if (_commands?.Count > (reservation is null ? 1 : 0))
        {
            _waitsForMemory = true;
            await _commands.WaitUntilEmptyAsync().ConfigureAwait(false);
            _waitsForMemory = false;
        }
        return true;
    }

    /// <summary>Handles a message.</summary>
    /// <returns>False if the connection must be closed.</returns>
    private async ValueTask<bool> TryHandleAsync(byte[] message)
    {
        _api.Clients.Requests.Received(ZeoMessage.LengthBytes + message.Length);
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
            return ZeoMessage.Answer(
                id, (ref MessagePackWriter writer) => ZeoMessage.WriteId(ref writer, state.Progress.LastTid));
        });
    }
}
