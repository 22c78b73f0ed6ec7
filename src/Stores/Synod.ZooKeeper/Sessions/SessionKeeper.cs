using Synod.Engine;
using Synod.Engine.LeaderQueries;
using Synod.Paxos;
using Synod.ZooKeeper.Protocol;

namespace Synod.ZooKeeper.Sessions;

/// <summary>The leader's answer for one session.</summary>
internal enum Renewal : byte
{
    Gone = 0,
    Renewed = 1,

    /// <summary>A command of the leader must be applied first.</summary>
    AskAgain = 2,
}

/// <summary>
/// Keeps the deadlines of the sessions while this node leads, and proposes verdicts and sweeps. It runs on the apply
/// actor. A new leader renews nothing until the log names it as the keeper, because earlier verdicts count until then.
/// </summary>
internal sealed class SessionKeeper(IServiceHost host, TreeOptions options)
{
    /// <summary>
    /// A renewal also covers the requests that arrive in this time after it was asked for. So a session lasts this much
    /// longer than its timeout.
    /// </summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    private const int SessionsPerCommandMax = 512;

    /// <summary>Once its expired sessions have so many nodes, a command takes no further verdict.</summary>
    private const int EphemeralsPerCommandMax = 4096;

    private static readonly TimeSpan ScanEvery = TimeSpan.FromMilliseconds(200);

    private readonly SilenceClock _clock = new(host);
    private readonly Dictionary<long, Deadline> _deadlines = [];

    /// <summary>The sessions whose renewal waits for a verdict, and those whose silence is to be recorded.</summary>
    private readonly SortedSet<long> _heard = [];
    private readonly SortedSet<long> _unrecorded = [];
    private TurnSilence _turn;
    private Instant _scanAt;
    private Instant? _sweepAt;
    private Ballot _leader;
    private byte[] _proposed = [];
    private bool _isProposing;

    public void Advance(Instant now, TreeState state) =>
        state.Silences.Now += _turn.Advance(_clock, now, state.Keeper);

    /// <summary>Forgets all deadlines, because the leader or the state has changed.</summary>
    public void Restart()
    {
        _deadlines.Clear();
        _heard.Clear();
        _unrecorded.Clear();
        _clock.BeginTerm();
        (_leader, _isProposing, _scanAt) = (host.LeaderBallot, false, default);
    }

    public void Forget(long session) => _deadlines.Remove(session);

    /// <summary>The time until a session expires without a renewal. Only the leader knows it.</summary>
    public TimeSpan TimeLeftOf(Session session, TreeState state) =>
        session.Life - (state.Silences.Now - _deadlines.GetValueOrDefault(session.Id)?.HeardAt ?? TimeSpan.Zero);

    /// <summary>Called before each command. Commands of earlier leaders must not count as the open one.</summary>
    public void BeforeCommand(ReadOnlySpan<byte> command) =>
        _isProposing = _isProposing && !command.SequenceEqual(_proposed);

    /// <returns>When the next turn is due.</returns>
    public Instant Turn(Instant now, TreeState state)
    {
        _turn.EndTurn();
        Follow();
        _sweepAt ??= now + options.SweepEvery;
        if (_leader.IsNone || _isProposing)
        {
            return now + ScanEvery;
        }
        if (Keeps(state))
        {
            ProposeDue(now, state);
        }
        else if (state.Sessions.Count > 0)
        {
            // The first keeper inherits no session from another one.
            Propose(TreeCommands.Keeper(_leader, countsAll: !state.Keeper.IsNone));
        }
        if (!_isProposing && now >= _sweepAt)
        {
            Sweep(now, state);
        }
        return _scanAt > now ? _scanAt : now + ScanEvery;
    }

    /// <summary>Renews sessions. A quorum has confirmed this leader after the question came.</summary>
    public byte[] Renew(ReadOnlySpan<byte> question, TreeState state, Predicate<long>? isPending = null)
    {
        Follow();
        var reader = new JuteReader(question);
        var answer = new byte[question.Length / sizeof(long)];
        for (var i = 0; i < answer.Length; i++)
        {
            var id = reader.Long();

            // A pending session is heard too. Otherwise it could expire before its client asks again.
            var renewal = state.Sessions.Find(id) is not { } session ? Renewal.Gone
                : Keeps(state) ? Renew(session, state) : Renewal.AskAgain;
            answer[i] = (byte)(isPending?.Invoke(id) == true ? Renewal.AskAgain : renewal);
        }
        return answer;
    }

    /// <summary>Whether the next leader would give a session less than its full time.</summary>
    private static bool IsCounted(Session session, TreeState state) =>
        session.IsSilent || state.Silences.Of(session.Id) is not null;

    /// <summary>Takes the sessions for one command. Only those that are still counted need it.</summary>
    private static List<Session> Take(SortedSet<long> ids, TreeState state)
    {
        List<Session> taken = [];
        for (; ids.Count > 0 && taken.Count < SessionsPerCommandMax; ids.Remove(ids.Min))
        {
            if (state.Sessions.Find(ids.Min) is { } session && IsCounted(session, state))
            {
                taken.Add(session);
            }
        }
        return taken;
    }

    private bool Keeps(TreeState state) => !_leader.IsNone && state.Keeper == _leader && state.Silences.IsComplete;

    private void Follow()
    {
        if (_leader != host.LeaderBallot)
        {
            Restart();
        }
    }

    private Renewal Renew(Session session, TreeState state)
    {
        var deadline = DeadlineOf(session, state);
        deadline.HeardAt = state.Silences.Now;
        if (IsCounted(session, state) || (_isProposing && deadline.Verdicts == _proposed))
        {
            _heard.Add(session.Id);
            return Renewal.AskAgain;
        }
        return Renewal.Renewed;
    }

    /// <summary>Unless it is counted, the time of a session begins when this leader first sees it.</summary>
    private Deadline DeadlineOf(Session session, TreeState state) =>
        _deadlines.GetValueOrDefault(session.Id) ?? (_deadlines[session.Id] =
            new() { HeardAt = state.Silences.Now - (state.Silences.Of(session.Id) ?? TimeSpan.Zero) });

    /// <summary>Proposes at most one command. Clients wait for the first kind.</summary>
    private void ProposeDue(Instant now, TreeState state)
    {
        if (_heard.Count > 0)
        {
            Propose(Take(_heard, state).ConvertAll(static session => (session, Verdict.Heard)), state);
        }
        if (!_isProposing && now >= _scanAt)
        {
            Scan(now, state);
        }
        if (_unrecorded.Count == 0 && _clock.TakeRecordDue(state.Sessions.Count))
        {
            _unrecorded.UnionWith(state.Sessions.All.Where(each => IsCounted(each, state)).Select(static s => s.Id));
        }
        if (!_isProposing && _unrecorded.Count > 0 && Take(_unrecorded, state) is [_, ..] counted)
        {
            Propose(TreeCommands.Silences(
                _leader, counted.Select(session => (session, state.Silences.Of(session.Id) ?? TimeSpan.Zero))));
        }
    }

    private void Scan(Instant now, TreeState state)
    {
        List<(Session Session, Verdict Verdict)> verdicts = [];
        var (ephemerals, hasRoom) = (0, true);
        foreach (var session in state.Sessions.All)
        {
            var (silence, life) = (state.Silences.Now - DeadlineOf(session, state).HeardAt, session.Life);
            var verdict = silence >= life ? Verdict.Expired : silence >= life / 2 ? Verdict.Silent : Verdict.Heard;
            var recorded = session.IsSilent ? Verdict.Silent : Verdict.Heard;
            if (verdict != recorded && hasRoom)
            {
                verdicts.Add((session, verdict));
                ephemerals += verdict == Verdict.Expired ? state.Nodes.CountEphemeralsOf(session.Id) : 0;
                hasRoom = verdicts.Count < SessionsPerCommandMax && ephemerals < EphemeralsPerCommandMax;
            }
        }
        _scanAt = hasRoom ? now + ScanEvery : now;
        Propose(verdicts, state);
    }

    private void Sweep(Instant now, TreeState state)
    {
        var time = options.Clock.Now.UnixMilliseconds;
        if (state.Nodes.FirstExpired(time) is null)
        {
            _sweepAt = now + options.SweepEvery;
        }
        else
        {
            Propose(TreeCommands.Sweep(time));
        }
    }

    private void Propose(List<(Session Session, Verdict Verdict)> verdicts, TreeState state)
    {
        if (verdicts.Count > 0)
        {
            Propose(TreeCommands.Verdicts(_leader, verdicts));
            verdicts.ForEach(each => DeadlineOf(each.Session, state).Verdicts = _proposed);
        }
    }

    /// <summary>If the queue is full, a later turn or renewal comes to the same conclusion.</summary>
    private void Propose(byte[] command) => _isProposing = host.TryProposeAsLeader(_leader, _proposed = command);

    private sealed class Deadline
    {
        public TimeSpan HeardAt { get; set; }

        /// <summary>The last command with a verdict on the session.</summary>
        public byte[]? Verdicts { get; set; }
    }
}
