using Synod.Paxos;
using Synod.Simulation.Faults;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;
using Synod.Simulation.Worlds;
using Synod.ZooKeeper;

namespace Synod.Simulator.Tree;

/// <summary>Bugs that show that the judges can fail.</summary>
internal enum TreeBug
{
    None,

    /// <summary>The member believes that its last renewal is recent.</summary>
    FrozenClock,
    NoWallClock,
    LateEvents,
    SwappedRequests,

    /// <summary>A list of children has the zxid of its last slice.</summary>
    LateZxid,
}

/// <summary>
/// Three simulated members with the production code of the tree, and clients that judge what they see.
/// </summary>
internal sealed class TreeWorld
{
    private static readonly TimeSpan s_lookEvery = TimeSpan.FromMilliseconds(20);

    private readonly Dictionary<Life, TreeService> _services = [];
    private readonly Dictionary<long, SessionRecord> _sessions = [];

    /// <summary>Whether slices and commands take time, and a further client only lists children.</summary>
    private readonly bool _isSlow;

    public TreeWorld(ulong seed, TreeBug bug = TreeBug.None, TimeSpan? requestTimeout = null, bool isSlow = false)
    {
        (Chance, Bug, HasLinearizableReads) = (new Chance(seed), bug, seed % 4 == 0);
        var often = TimeSpan.FromMilliseconds(900);
        var options = new WorldOptions
        {
            Seed = seed,
            Clients = 0,
            StateMachine = life => TreeState.Create(life.Number),
            Service = life => _services[life] = new TreeService(
                new(new Clock(life, bug)) { HasLinearizableReads = HasLinearizableReads, ChildrenPerTurnMax = 1 }),
            Faults = new FaultMix
            {
                Wipes = false,
                Every = seed % 2 == 0 ? often : 3 * often,
                LeadershipTransfers = seed % 3 == 0 ? often : default,
                SleepingLeaders = seed % 5 == 1 ? 4 * often : default,
                DyingLeaders = seed % 5 == 2 ? 3 * often : default,
            },
            Snapshots = RandomWorld.SmallSnapshots(Chance),
        };
        (options, _isSlow) = (isSlow ? SlowCommands.WithShortLog(options) : options, isSlow);
        World = new World(options with { NodeTimeout = requestTimeout ?? options.NodeTimeout });
        Lists = new ChildrenJudge(this);
    }

    public World World { get; }

    public Chance Chance { get; }

    public ChildrenJudge Lists { get; }

    /// <summary>Clients that ping at the deadlines of their sessions; null if the world has none.</summary>
    public DeadlineClients? Deadlines { get; set; }

    public TreeBug Bug { get; }

    public bool HasLinearizableReads { get; }

    public Instant Now => World.Scheduler.Now;

    /// <summary>The highest version of the shared node that any client has seen.</summary>
    public int SharedVersion { get; set; }

    public int Replies { get; set; }

    public int RepliesInPauses { get; set; }

    public int Expiries => _sessions.Values.Count(static session => session is { EndedAt: not null, IsClosing: false });

    /// <summary>The trees that are not within a command.</summary>
    public IEnumerable<TreeState> States => World.Machines.Where(static m => m.IsWell)
        .Select(static m => (TreeState)m.Life!.Node!.State.Machine).Where(static state => !state.Pauses.IsPaused);

    public TreeService ServiceOf(Life life) => _services[life];

    public SessionRecord RecordOf(long session) => _sessions.GetValueOrDefault(session) ?? (_sessions[session] = new());

    public void Require(bool holds, string judge, string otherwise)
    {
        if (!holds)
        {
            World.Judges.Verdicts.Add(judge, otherwise);
        }
    }

    public IReadOnlyList<string> Run()
    {
        Require(World.Form(), "liveness", "the cluster does not form");
        List<TreeClient> clients = [.. Enumerable.Range(0, 5).Select(number => new TreeClient(this, number))];
        clients.AddRange(_isSlow ? [new(this, clients.Count) { OnlyLists = true }] : []);
        clients.ForEach(static client => client.Tick());
        Deadlines?.Start();
        Look();
        World.OnObserved = Lists.Look;
        var faults = new FaultInjector(World, Chance.Fork());
        var chaos = TimeSpan.FromSeconds(15);
        faults.Start();
        if (_isSlow)
        {
            SlowCommands.Start(World, faults, Chance.Fork(), chaos);
        }
        World.Run(chaos);
        faults.Stop();
        World.Heal([0, 1, 2]);
        clients.ForEach(static client => client.IsIdle = true);
        Require(
            World.Until(TimeSpan.FromSeconds(30), () => clients.TrueForAll(static client => client.IsUpToDate)),
            "events", $"a client gets no session, or no event for the version {SharedVersion}");
        clients.ForEach(static client => client.IsDead = true);
        Require(
            World.Until(TimeSpan.FromSeconds(15), () => States.Count(
                static state => state is { Sessions.Count: 0, Nodes.Ephemerals: 0 }) == 3),
            "sessions", $"sessions or ephemerals of dead clients stay: {World.Describe()}");
        Require(
            World.Until(TimeSpan.FromSeconds(5), () => States.DistinctBy(static state => state.EffectSum).Count() == 1),
            "agreement", "the trees differ");
        foreach (var (id, session) in _sessions.Where(static each => !each.Value.IsClosing))
        {
            Require(
                !(session.EndedAt < session.PromisedUntil), "sessions",
                $"session {id} ends at {session.EndedAt}, but a reply has promised {session.PromisedUntil}");
        }
        Lists.Close();
        return World.Violations;
    }

    /// <summary>Notes when the first member has ended a session, and checks its ephemerals.</summary>
    private void Look()
    {
        foreach (var state in States)
        {
            foreach (var (id, session) in _sessions.Where(each => each.Key <= state.Zxids.Last))
            {
                var (lives, owns) = (state.Sessions.Find(id) is not null, state.Nodes.EphemeralsOf(id).Any());
                session.EndedAt ??= lives ? null : Now;
                Require(
                    lives ? owns || state.Zxids.Last < session.OwnsSince : !owns, "sessions",
                    lives ? "a living session lacks its ephemeral" : "an ephemeral outlives its session");
            }
        }
        World.Scheduler.After(s_lookEvery, Look);
    }

    private sealed class Clock(Life life, TreeBug bug) : ITreeClock
    {
        /// <summary>
        /// A client can call a paused process. Its clock can be set back when it continues, so it is not read then.
        /// </summary>
        public Moment Now => bug == TreeBug.FrozenClock || life.IsPaused ? field : field = new(
            life.Clock.Read(life.Scheduler.Now),
            bug == TreeBug.NoWallClock ? 0 : life.Scheduler.Now.Nanoseconds / 1_000_000);
    }
}

internal sealed class SessionRecord
{
    /// <summary>The timeout after the sending of the last request that was answered.</summary>
    public Instant PromisedUntil { get; set; }

    public Instant? EndedAt { get; set; }

    public bool IsClosing { get; set; }

    /// <summary>The zxid of its ephemeral node.</summary>
    public long OwnsSince { get; set; } = long.MaxValue;
}
