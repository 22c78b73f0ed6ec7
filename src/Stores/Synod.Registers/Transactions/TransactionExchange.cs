using Synod.Paxos;
using Synod.Paxos.Transactions;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Queues;
using Synod.Registers.Requests;

namespace Synod.Registers.Transactions;

/// <summary>
/// Runs the transactions of this node's clients, and ends those that other nodes have abandoned (decision 0053). Their
/// steps are ordinary changes and reads, so they continue through a change of members.
/// </summary>
internal sealed class TransactionExchange
{
    /// <summary>The most steps of one transaction that are in progress.</summary>
    public const int RequestsInFlightMax = 1024;

    /// <summary>
    /// The most reads of one transaction that are in progress. Their values count only when they end.
    /// </summary>
    public const int ReadsInFlightMax = 128;

    private const int RecoveriesMax = 1024;

    /// <summary>A transaction gets the time of one more request for so many keys, or bytes of keys.</summary>
    private const int KeysPerTimeout = 512;
    private const int KeyBytesPerTimeout = 256 << 10;
    private const int TimeoutsMax = 10;

    /// <summary>Keys that share a counter of pins are not told apart, which only delays a removal.</summary>
    private const int PinCounters = 1 << 14;

    public static readonly Comparer<ReadOnlyMemory<byte>> KeyOrder =
        Comparer<ReadOnlyMemory<byte>>.Create(static (left, right) => left.Span.SequenceCompareTo(right.Span));

    /// <summary>
    /// A request aborts the transaction of a running coordinator only near the end of its patience. A transaction that
    /// needs longer than this cannot commit while others keep writing its keys.
    /// </summary>
    private const double AbortAfterPatience = 0.9;

    private readonly RegisterAcceptor _acceptor;
    private readonly BlockedRequests _blocked;
    private readonly UnfinishedRegisters _unfinished;
    private readonly LinkedList<ClientTransaction> _clients = [];
    private readonly SortedDictionary<Ballot, RunningTransaction> _running = [];
    private readonly SortedDictionary<Ballot, RunningRecovery> _recoveries = [];
    private readonly Queue<ClientTransaction> _delayed = new();
    private readonly Continuations _continuations = new();
    private int[]? _pins;

    public TransactionExchange(
        RegisterOptions options, RegisterAcceptor acceptor, RequestInbox inbox, RegisterCounters counters)
    {
        (Options, _acceptor, Inbox, Counters) = (options, acceptor, inbox, counters);
        (_blocked, _unfinished) = (new BlockedRequests(this), new UnfinishedRegisters(this));
        (Traces, Reserve) = (new TraceExchange(this), new IntentReserve(acceptor));
        acceptor.Transactions = this;
    }

    public RegisterOptions Options { get; }

    public RequestInbox Inbox { get; }

    public RegisterCounters Counters { get; }

    public TraceExchange Traces { get; }

    public IntentReserve Reserve { get; }

    /// <summary>The registers in which this node's acceptor holds an intent or a commit record.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> UnfinishedKeys =>
        _unfinished.Keys.Where(key => !StateOf(key.Span).IsEmpty);

    /// <summary>The actor of the present configuration; null while this node takes no requests.</summary>
    public (RegisterActor Actor, RegisterContext Context)? Serving { get; set; }

    /// <summary>The bytes of the values and outcomes that all transactions hold.</summary>
    public long HeldBytes { get; set; }

    /// <summary>See <see cref="Deletion.Horizons.Rises"/>.</summary>
    public long Rises => _acceptor.Horizons.Rises;

    /// <summary>The outcome of a change that is blocked until its proposer knows the time of day.</summary>
    public static ReadOnlyMemory<byte> AwaitsTimeOfDay { get; } = new byte[] { 0 };

    /// <summary>When the next turn is due.</summary>
    public Instant Next => Serving is null ? Instant.Never
        : _continuations.AreDue || _blocked.HasWoken ? Now : Instant.Min(
            Instant.Min(Instant.Min(_blocked.Next, _unfinished.Next), _continuations.CheckAt),
            Instant.Min(Traces.Next, _delayed.Count > 0 ? Traces.PausedUntil : Instant.Never));

    public Instant Now => _acceptor.Now;

    public void Add(TransactionRequest request)
    {
        request.Arrival = Now + -request.Waited;
        var timeouts = Math.Min(
            TimeoutsMax, 1 + (request.Keys.Count / KeysPerTimeout) + (request.KeyBytes / KeyBytesPerTimeout));
        var timeout = timeouts == 1 ? Options.TimeoutOf(request) : Options.RequestTimeout * timeouts;
        var client = new ClientTransaction(this, request, Now + timeout, Now + (Options.RequestTimeout * TimeoutsMax))
        {
            IsPrompt = timeout < Options.RequestTimeout,
        };
        client.Place = _clients.AddLast(client);
        if (request is ComputeRequest { IsReadOnly: true })
        {
            client.Pin();
            new SnapshotRead(this, client).Begin();
        }
        else
        {
            Begin(client);
        }
    }

    /// <summary>Begins an attempt that locks the registers.</summary>
    public void Begin(ClientTransaction client)
    {
        client.Reset();
        if (Serving is not { } serving || client.Place is null || client.Deadline <= Now
            || (Now < Traces.PausedUntil && !client.Request.Waits))
        {
            client.Fail(RegisterFailure.TooManyRequests);
            return;
        }
        if (Now < Traces.PausedUntil)
        {
            _delayed.Enqueue(client);
            return;
        }
        if (Reserve.TryTake(client.Request, serving.Context.Memory) is { } refusal)
        {
            client.Fail(refusal);
            return;
        }
        var transaction = new RunningTransaction(this, client, serving.Context.Ballots.Next());
        _running.Add(transaction.Id, transaction);
        transaction.Continue();
    }

    /// <summary>Starts a step or a read of a transaction.</summary>
    /// <param name="request">The request.</param>
    /// <param name="deadline">When it times out; null for the usual time.</param>
    public void Send(RegisterRequest request, Instant? deadline)
    {
        if (Serving is not { } serving)
        {
            Inbox.Fail(request, RegisterFailure.NotServing);
            return;
        }

        var timeoutAt = Now + Options.TimeoutOf(request);
        request.Deadline = Instant.Min(deadline ?? timeoutAt, timeoutAt);
        if (request is not StepRequest { Waits: true } step || !_blocked.TryJoin(step))
        {
            serving.Actor.Take(request);
        }
    }

    /// <summary>Starts a blocked request again.</summary>
    public void Repeat(RegisterRequest request) => Serving!.Value.Actor.Take(request);

    /// <summary>Whether a transaction runs on this node, and waits for no other one.</summary>
    public bool Advances(Ballot transaction) => _running.TryGetValue(transaction, out var running) && running.Advances;

    /// <summary>The owner of a key has called the blocked requests of this node.</summary>
    public void Wake(ReadOnlySpan<byte> key, ulong hash) => _blocked.Wake(key, hash);

    /// <summary>Queues a result. Its owner continues in the next turn, because the caller is inside a round.</summary>
    public void Ended(StepOwner owner, RegisterRequest request)
    {
        _continuations.Add(owner, request);
        if (request is StepRequest { Waits: true } step)
        {
            _blocked.Ended(step);
        }
    }

    public void ContinueLater(StepOwner owner) => _continuations.AddComputing(Now, owner);

    public void Postpone(StepOwner owner) => _continuations.Postpone(owner);

    public void Remove(RunningTransaction transaction)
    {
        if (_running.Remove(transaction.Id))
        {
            Reserve.Return(transaction.Request);
        }
    }

    public void Remove(RunningRecovery recovery) => _recoveries.Remove(recovery.Transaction);

    /// <summary>Takes a change that has not happened, because a transaction or an older request is first.</summary>
    public void Blocked(ChangeRequest request, ReadOnlyMemory<byte> outcome, Instant deadline)
    {
        request.Deadline = deadline;
        if (request is StepRequest { Waits: false } step)
        {
            step.End(new StepReply(StepAnswer.Busy));
        }
        else if (outcome.Span.SequenceEqual(AwaitsTimeOfDay.Span))
        {
            _blocked.Pause(Now, request);
        }
        else
        {
            _blocked.Add(Now, request, request.Key, TransactionCodec.ReadObstacle(outcome));
        }
    }

    /// <summary>Repeats a read soon, because its value can have ended while this node was stopped.</summary>
    public void Pause(ReadRequest request, Instant deadline)
    {
        request.Deadline = deadline;
        _blocked.Pause(Now, request);
    }

    /// <summary>Lets a read wait if the content of the chosen value may be outdated.</summary>
    /// <param name="request">The read.</param>
    /// <param name="value">The value.</param>
    /// <param name="deadline">When the read times out.</param>
    /// <param name="hasExpired">Whether only an intent keeps the content from expiring.</param>
    public bool TryBlock(ReadRequest request, Value? value, Instant deadline, bool hasExpired)
    {
        var state = RegisterContent.TransactionsOf(value);
        if (!request.WaitsForIntents || !state.BlocksRead(request.AwaitedTransaction, hasExpired))
        {
            return false;
        }
        request.Deadline = deadline;
        _blocked.Add(Now, request, request.Key, state.Obstacle);
        return true;
    }

    /// <summary>Whether <see cref="Accepted"/> also needs the values without an intent or a commit record.</summary>
    public bool HasBlocked => _blocked.HasKeys;

    /// <summary>This node's acceptor has accepted a value.</summary>
    public void Accepted(ReadOnlySpan<byte> key, ulong hash, in TransactionState state) =>
        _blocked.Accepted(Now, key, hash, state);

    /// <summary>This node's acceptor holds a value with an intent or a commit record.</summary>
    public void Found(ReadOnlySpan<byte> key, ulong hash)
    {
        _unfinished.Add(Now, key, hash);
        Traces.Found(Now, key);
    }

    /// <summary>A link is down, so the requests that wait for that node's transactions can end them.</summary>
    public void LinkDown() => _blocked.CheckAt(Now);

    /// <summary>What this node's acceptor holds. It is a hint, because the value may be old or not chosen.</summary>
    public TransactionState StateOf(ReadOnlySpan<byte> key) => _acceptor.TransactionsOf(key);

    public Ballot? ObstacleOf(ReadOnlySpan<byte> key) => _acceptor.ObstacleOf(key);

    /// <summary>The length of the value in this node's acceptor. It is a hint too.</summary>
    public int LengthOf(ReadOnlySpan<byte> key) => _acceptor.LengthOf(key);

    /// <summary>
    /// Begins a recovery if the coordinator has probably stopped. A wrong guess only costs an attempt. While no request
    /// waits, the patience is null, and a connected coordinator gets the time of the largest transaction.
    /// </summary>
    public void RecoverIfAbandoned(ReadOnlyMemory<byte> key, in Intent found, Instant since, TimeSpan? patience)
    {
        if (Serving is not { Context: var context })
        {
            return;
        }
        var (node, waited) = (found.Transaction.Node, Now - since);
        var isAbandoned = node == context.Self ? !_running.ContainsKey(found.Transaction)
            : !context.Peers.IsUp(node) || (patience is null ? waited >= Options.RequestTimeout * TimeoutsMax
                : waited >= Options.RequestTimeout / 2 || waited >= patience.Value * AbortAfterPatience
                    || context.Silence.IsSilent(node, since, Options.ResendAfter));
        if (!_recoveries.TryGetValue(found.Transaction, out var recovery) && isAbandoned
            && _recoveries.Count < RecoveriesMax)
        {
            recovery = new RunningRecovery(this, found.Transaction, found.Primary ?? new Value(key));
            _recoveries.Add(found.Transaction, recovery);
            _continuations.Add(recovery, request: null);
            Counters.Recoveries++;
        }
        recovery?.Coordinator.Add(new Value(key));
    }

    public void Pin(ulong[] hashes, int count)
    {
        foreach (var hash in hashes)
        {
            (_pins ??= new int[PinCounters])[hash % PinCounters] += count;
        }
    }

    /// <summary>Whether a read of several registers needs the tombstone of this one.</summary>
    public bool IsPinned(ulong hash) => _pins?[hash % PinCounters] > 0;

    public void Turn()
    {
        if (Serving is not { Context: var context })
        {
            return;
        }
        Traces.Turn(context);
        while (Now >= Traces.PausedUntil && _delayed.TryDequeue(out var client))
        {
            Begin(client);
        }
        _unfinished.Turn(Now);
        _blocked.Turn(context);
        if (Now >= _continuations.CheckAt)
        {
            _continuations.WakeComputing();
        }
        _continuations.Run(context.Slice);
    }

    /// <summary>
    /// Ends all requests, because the node does not serve. Every further step fails at once, so no transaction commits
    /// that was reported as failed.
    /// </summary>
    public void Stop(RegisterFailure failure)
    {
        Serving = null;
        _delayed.Clear();
        Traces.Stop(failure);
        _blocked.Fail(failure);
        _continuations.Run(slice: null);
        while (_clients.First is { } first)
        {
            first.Value.Fail(failure);
        }
        _continuations.WakeComputing();
        _continuations.Run(slice: null);
        foreach (var transaction in _running.Values)
        {
            transaction.EndApplying();
        }
    }
}
