using Synod.Engine;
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

    private const int VerdictsMax = 512;

    /// <summary>The timeout grows by this part, because the clocks of the members run at different rates.</summary>
    private const int DriftDivisor = 100;

    /// <summary>A longer pause of this node does not count, because clients could not renew during it.</summary>
    private static readonly TimeSpan PauseCountedMax = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan ScanEvery = TimeSpan.FromMilliseconds(200);

    private readonly Dictionary<long, Deadline> _deadlines = [];
    private Instant _advancedAt;
    private TimeSpan _clock;
    private TimeSpan _scanAt;
    private TimeSpan _sweepAt = options.SweepEvery;
    private Ballot _leader;
    private byte[] _proposed = [];
    private bool _isProposing;

    public void Advance(Instant now)
    {
        if (now > _advancedAt)
        {
            var elapsed = now - _advancedAt;
            _clock += elapsed < PauseCountedMax ? elapsed : PauseCountedMax;
            _advancedAt = now;
        }
    }

    /// <summary>Forgets all deadlines, because the leader or the state has changed.</summary>
    public void Restart()
    {
        _deadlines.Clear();
        (_leader, _isProposing, _scanAt) = (host.LeaderBallot, false, _clock);
    }

    public void Forget(long session) => _deadlines.Remove(session);

    /// <summary>The time until a session expires without a renewal. Only the leader knows it.</summary>
    public TimeSpan TimeLeftOf(Session session) =>
        LifeOf(session) - (_clock - (_deadlines.GetValueOrDefault(session.Id)?.HeardAt ?? _clock));

    /// <summary>Called before each command. Commands of earlier leaders must not count as the open one.</summary>
    public void BeforeCommand(ReadOnlySpan<byte> command) =>
        _isProposing = _isProposing && !command.SequenceEqual(_proposed);

    /// <returns>When the next turn is due.</returns>
    public Instant Turn(Instant now, TreeState state)
    {
        Follow();
        if (_leader.IsNone || _isProposing)
        {
            return now + ScanEvery;
        }
        if (state.Keeper != _leader && state.Sessions.Count > 0)
        {
            Propose(TreeCommands.Keeper(_leader));
        }
        else if (_clock >= _scanAt)
        {
            Scan(state);
        }
        if (!_isProposing && _clock >= _sweepAt)
        {
            Sweep(state);
        }
        return now + (_scanAt > _clock ? _scanAt - _clock : ScanEvery);
    }

    /// <summary>Renews sessions. A quorum has confirmed this leader after the question came.</summary>
    public byte[] Renew(ReadOnlySpan<byte> question, TreeState state)
    {
        Follow();
        var reader = new JuteReader(question);
        var answer = new byte[question.Length / sizeof(long)];
        for (var i = 0; i < answer.Length; i++)
        {
            answer[i] = (byte)(state.Sessions.Find(reader.Long()) is not { } session ? Renewal.Gone
                : _leader.IsNone || state.Keeper != _leader ? Renewal.AskAgain : Renew(session));
        }
        return answer;
    }

    private static TimeSpan LifeOf(Session session) =>
        TimeSpan.FromMilliseconds((long)session.Timeout + (session.Timeout / DriftDivisor)) + Grace;

    private void Follow()
    {
        if (_leader != host.LeaderBallot)
        {
            Restart();
        }
    }

    private Renewal Renew(Session session)
    {
        var deadline = DeadlineOf(session);
        deadline.HeardAt = _clock;
        if (session.IsSilent || (_isProposing && deadline.Verdicts == _proposed))
        {
            _scanAt = _clock; // The next leader would give it only half of its time.
            return Renewal.AskAgain;
        }
        return Renewal.Renewed;
    }

    /// <summary>The time of a session begins when this leader first sees it, also after each handshake.</summary>
    private Deadline DeadlineOf(Session session) => _deadlines.GetValueOrDefault(session.Id)
        ?? (_deadlines[session.Id] = new() { HeardAt = session.IsSilent ? _clock - (LifeOf(session) / 2) : _clock });

    private void Scan(TreeState state)
    {
        List<(Session Session, Verdict Verdict)> verdicts = [];
        foreach (var session in state.Sessions.All)
        {
            var (silence, life) = (_clock - DeadlineOf(session).HeardAt, LifeOf(session));
            var verdict = silence >= life ? Verdict.Expired : silence >= life / 2 ? Verdict.Silent : Verdict.Heard;
            if (verdict != (session.IsSilent ? Verdict.Silent : Verdict.Heard) && verdicts.Count < VerdictsMax)
            {
                verdicts.Add((session, verdict));
            }
        }
        _scanAt = verdicts.Count < VerdictsMax ? _clock + ScanEvery : _clock;
        if (verdicts.Count > 0)
        {
            Propose(TreeCommands.Verdicts(_leader, verdicts));
            verdicts.ForEach(each => DeadlineOf(each.Session).Verdicts = _proposed);
        }
    }

    private void Sweep(TreeState state)
    {
        var time = options.Clock.Now.UnixMilliseconds;
        if (state.Nodes.FirstExpired(time) is null)
        {
            _sweepAt = _clock + options.SweepEvery;
        }
        else
        {
            Propose(TreeCommands.Sweep(time));
        }
    }

    /// <summary>If the queue is full, a later turn comes to the same conclusion.</summary>
    private void Propose(byte[] command) => _isProposing = host.TryProposeAsLeader(_leader, _proposed = command);

    private sealed class Deadline
    {
        public TimeSpan HeardAt { get; set; }

        /// <summary>The last command with a verdict on the session.</summary>
        public byte[]? Verdicts { get; set; }
    }
}
