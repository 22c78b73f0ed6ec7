using System.Collections.Concurrent;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine;
using Synod.Engine.Apply;
using Synod.Engine.Requests;
using Synod.Paxos;
using Synod.ZooKeeper.Clients;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Sessions;
using Synod.ZooKeeper.Tree;

namespace Synod.ZooKeeper;

/// <summary>
/// The part of the tree that is not replicated: connections, watches and deadlines. It all runs on the apply actor, so
/// a connection gets replies and events in the order of the changes.
/// </summary>
internal sealed class TreeService(TreeOptions options) : StateMachineService, ITreeObserver
{
    /// <summary>A buffer that one long reply has enlarged beyond this is replaced.</summary>
    private const int KeptBufferBytesMax = 2 << 20;

    /// <summary>The work to look for the watches of a change, or to send one event.</summary>
    private const int EventSteps = 20;

    /// <summary>Each connection is in here at most once.</summary>
    private readonly ConcurrentQueue<ClientHandler> _woken = new();
    private readonly SortedDictionary<long, ClientHandler> _attached = [];
    private readonly List<ClientHandler> _unflushed = [];

    /// <summary>The connections whose next request waits for the paused command, each at most once.</summary>
    private readonly List<ClientHandler> _postponed = [];
    private readonly WakeUp _wakeUp = new();
    private SessionKeeper _keeper = null!;
    private ByteWriter _body = new();
    private ByteWriter _frame = new();
    private volatile bool _isStopped;

    /// <summary>The latest time of the engine, and the reading of the monotonic clock when it came.</summary>
    private (Instant Engine, Instant Clock) _advanced;

    public TreeOptions Options => options;

    public StateMachineNode Node { get; private set; } = null!;

    public TreeState State { get; private set; } = null!;

    public WatchTable Watches { get; private set; } = null!;

    /// <summary>The work of the read or estimate in progress, which all connections share.</summary>
    public TreeWork Work { get; } = new();

    /// <summary>The checks for the events since the last turn.</summary>
    public TreeWork EventChecks { get; } = new();

    public Renewals Renewals { get; private set; } = null!;

    /// <summary>The connection with a <see cref="ChildListing"/>. Others wait, because it takes memory.</summary>
    public ClientHandler? Lister { get; set; }

    /// <summary>The connections that have a session.</summary>
    public IReadOnlyCollection<ClientHandler> Attached => _attached.Values;

    /// <summary>The lengths of the commands that this member has applied.</summary>
    public Tally CommandBytes { get; } = new();

    /// <inheritdoc cref="SessionKeeper.TimeLeftOf"/>
    public TimeSpan TimeLeftOf(Session session) => _keeper.TimeLeftOf(session, State);

    public override bool TakesSpace(ReadOnlySpan<byte> command) => command is [(byte)CommandKind.Writes, ..];

    public override void Start(IServiceHost host, IStateMachine state)
    {
        (Node, _keeper, Renewals) = ((StateMachineNode)host, new SessionKeeper(host, options), new Renewals(this));
        Installed(state);
        Watches = new WatchTable(State.Comparer, options.WatchBytesMax)
        {
            EventsMax = options.RefusesLongWrites ? LongWrites.EventsMax : WatchTable.EventsPerZxidMax,
        };
    }

    public override void Advance(Instant now)
    {
        _advanced = now > _advanced.Engine ? (now, options.Clock.Now.Monotonic) : _advanced;
        _keeper.Advance(now, State);
    }

    public override void BeforeCommand(ReadOnlySpan<byte> command)
    {
        CommandBytes.Add(command.Length);
        _keeper.BeforeCommand(command);
    }

    /// <summary>The watches would miss the changes in the snapshot. Clients restore them when they reconnect.</summary>
    public override void BeforeInstall() => CloseAll("this member fell behind, and its tree is replaced");

    public override void Installed(IStateMachine state)
    {
        State = (TreeState)state;
        State.Observer = this;
        _keeper.Restart();
    }

    public override ReadOnlyMemory<byte> Answer(ReadOnlyMemory<byte> question) => _keeper.Renew(question.Span, State);

    public override Instant Turn(Instant now, bool isIdle)
    {
        _postponed.ForEach(static client => client.Resume());
        _postponed.Clear();
        var next = ServeClients(now);
        EventChecks.Restart();
        return Instant.Min(next, _keeper.Turn(now, State));
    }

    /// <summary>
    /// In a pause, only batches advance the time of the engine, and a member that is cut off gets none. It must still
    /// disconnect its clients before their sessions end.
    /// </summary>
    public void ServeClientsInPause() =>
        ServeClients(_advanced.Engine + (options.Clock.Now.Monotonic - _advanced.Clock));

    /// <returns>When the next turn is due.</returns>
    private Instant ServeClients(Instant now)
    {
        Renewals.TakeAnswers(now);
        for (var left = _woken.Count; left > 0 && _woken.TryDequeue(out var client); left--)
        {
            client.Turn();
        }
        _unflushed.ForEach(static client => client.Flush());
        _unflushed.Clear();
        return Renewals.Ask(now);
    }

    public void Postpone(ClientHandler client) => _postponed.Add(client);

    internal override PauseService BeginPauses() => new TreePauses(this, _keeper);

    public override void Stop(Failure failure)
    {
        _isStopped = true;
        Interlocked.MemoryBarrier(); // Either this thread sees a connection in the queue, or its thread sees the flag.
        CloseAll(null);
        CloseWoken();
    }

    public void Changed(EventType type, Znode node) =>
        State.Pauses.Spend(EventSteps * (1L + Watches.Fire(type, node, State.Zxids.Last)));

    public void Detached(long session)
    {
        _keeper.Forget(session);
        _attached.GetValueOrDefault(session)?.Detach();
    }

    /// <summary>Gives the connection a turn. Any thread may call it.</summary>
    public void Post(ClientHandler client)
    {
        _woken.Enqueue(client);
        Wake();
        Interlocked.MemoryBarrier();
        if (_isStopped)
        {
            CloseWoken();
        }
    }

    /// <summary>Gives the apply actor a turn. Any thread may call it.</summary>
    public void Wake()
    {
        if (_wakeUp.TryUse())
        {
            Node.Submit(_wakeUp);
        }
    }

    public void Add(long session, ClientHandler client)
    {
        _attached.GetValueOrDefault(session)?.Close(null); // It waits for a close that can no longer happen.
        _attached.Add(session, client);
    }

    public void Remove(long session) => _attached.Remove(session);

    public void FlushAfterTurn(ClientHandler client) => _unflushed.Add(client);

    /// <summary>An empty buffer for the body of a reply, which all connections share.</summary>
    public ByteWriter BeginBody() => Reuse(ref _body);

    /// <summary>Like <see cref="BeginBody"/>, for a frame or a command.</summary>
    public ByteWriter BeginFrame() => Reuse(ref _frame);

    private static ByteWriter Reuse(ref ByteWriter buffer)
    {
        buffer = buffer.Length > KeptBufferBytesMax ? new ByteWriter() : buffer;
        buffer.Clear();
        return buffer;
    }

    private void CloseAll(string? reason) => _attached.Values.ToList().ForEach(client => client.Close(reason));

    private void CloseWoken()
    {
        while (_woken.TryDequeue(out var client))
        {
            client.Port.Close(null);
        }
    }

    /// <summary>
    /// A read that does nothing. If the node refuses it, the actor is busy, or it has no cluster yet.
    /// </summary>
    private sealed class WakeUp() : QueryRequest(linearizable: false)
    {
        private int _isQueued;

        public bool TryUse() => Interlocked.Exchange(ref _isQueued, 1) == 0;

        public override void Run(IStateMachine state) => Interlocked.Exchange(ref _isQueued, 0);

        public override void Fail(Failure failure) => Interlocked.Exchange(ref _isQueued, 0);
    }
}
