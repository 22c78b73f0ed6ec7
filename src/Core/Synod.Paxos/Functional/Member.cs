using Synod.Paxos.Essential;
using Synod.Paxos.External;
using Synod.Paxos.Practical;

namespace Synod.Paxos.Functional;

/// <summary>
/// An <see cref="External.Member"/> with its own failure detector. A leader sends heartbeats. A member that hears none
/// for a while campaigns, and backs off when it is refused. Time and randomness are inputs: instants of the host's
/// monotonic clock, and random numbers of 64 bits.
/// </summary>
/// <remarks>
/// The host must call <see cref="Tick"/> at <see cref="NextTick"/>; earlier calls do nothing. Wrong timing can delay a
/// decision, but it never violates safety. The value of a follower waits until that follower leads, unless the host
/// sends it to the leader.
/// </remarks>
public sealed partial class Member
{
    private readonly External.Member _member;
    private readonly LeadershipOptions _options;
    private readonly Backoff _backoff;
    private Instant _leaderHeard;
    private Instant _foreignPrepareHeard;
    private Instant _attemptEnds;
    private Instant _mayRetry;
    private Instant _nextHeartbeat;

    /// <summary>Starts a member, for the first time or after a crash.</summary>
    /// <param name="self">Its number.</param>
    /// <param name="incarnation">The incarnation of its storage; assigned by the cluster.</param>
    /// <param name="configuration">The voters and their quorum system.</param>
    /// <param name="durable">The state on its disk; the default value for a new disk.</param>
    /// <param name="options">The time spans.</param>
    /// <param name="now">The current time. The member first waits as if it had just heard a leader.</param>
    /// <exception cref="ArgumentException">The time spans contradict each other.</exception>
    public Member(
        NodeId self, uint incarnation, Configuration configuration, MemberState durable, LeadershipOptions options,
        Instant now)
    {
        options.Validate();
        _member = new External.Member(self, incarnation, configuration, durable);
        _options = options;
        _backoff = new Backoff(options.BackoffMin, options.BackoffMax);
        (_leaderHeard, _foreignPrepareHeard, _mayRetry) = (now, now, now);
    }

    /// <inheritdoc cref="External.Member.Leader"/>
    public Ballot Leader => _member.Leader;

    /// <inheritdoc cref="Practical.Member.State"/>
    public MemberState State => _member.State;

    /// <inheritdoc cref="Practical.Member.IsActive"/>
    public bool IsActive
    {
        get => _member.IsActive;
        set => _member.IsActive = value;
    }

    /// <inheritdoc cref="Practical.Proposer.IsLeader"/>
    public bool IsLeader => _member.IsLeader;

    /// <summary>Whether this member attempts to lead.</summary>
    public bool IsAcquiring => _member.Stage == ProposerStage.Preparing;

    /// <inheritdoc cref="Practical.Proposer.Ballot"/>
    public Ballot Ballot => _member.Ballot;

    /// <inheritdoc cref="Practical.Proposer.Value"/>
    public Value? Value => _member.Value;

    /// <inheritdoc cref="Practical.Learner.Chosen"/>
    public Value? Chosen => _member.Chosen;

    /// <summary>The earliest instant at which a tick can have an effect. Messages may change it.</summary>
    public Instant NextTick
    {
        get
        {
            if (!IsActive)
            {
                return Instant.Never;
            }
            if (IsLeader)
            {
                return _nextHeartbeat;
            }
            var silence = Later(_leaderHeard + _options.LivenessWindow, QuietUntil) + TimeSpan.FromTicks(1);
            return Later(silence, IsAcquiring ? _attemptEnds : _mayRetry);
        }
    }

    // Here and in IsLeaderAlive, time spans are counted in ticks of 100 ns. NextTick is one tick after both.
    private bool IsQuiet(Instant now) => now - _foreignPrepareHeard <= _options.ForeignPrepareWindow;

    private Instant QuietUntil => _foreignPrepareHeard + _options.ForeignPrepareWindow;

    /// <summary>Whether the leader has sent a heartbeat within the liveness window.</summary>
    public bool IsLeaderAlive(Instant now) => now - _leaderHeard <= _options.LivenessWindow;

    /// <inheritdoc cref="Practical.Proposer.Propose"/>
    public Accept? Propose(Value value) => _member.Propose(value);

    /// <summary>
    /// A leader sends a heartbeat when it is due, and its Accept again. The repeated votes inform members that have
    /// missed the first ones. A member that hears neither a leader nor another candidate starts an attempt to lead, or
    /// the next one. A passive member does nothing.
    /// </summary>
    /// <param name="now">The current time.</param>
    /// <param name="draw">A random number, for the back-off.</param>
    public Outcome Tick(Instant now, ulong draw)
    {
        if (!IsActive)
        {
            return default;
        }
        if (IsLeader)
        {
            return now < _nextHeartbeat ? default : Beat(now);
        }
        if (IsLeaderAlive(now) || IsQuiet(now) || (IsAcquiring && now < _attemptEnds))
        {
            return default;
        }
        if (IsAcquiring && _member.Nacks != MemberSet.Empty)
        {
            GiveUp(now, draw);
        }
        if (now < _mayRetry)
        {
            return default;
        }
        _attemptEnds = now + _options.AttemptTimeout;
        return new(_member.Prepare(), null, null, null);
    }

    /// <inheritdoc cref="Practical.Member.Step(in Essential.Prepare)"/>
    public Answer<MemberState, Promise> Step(in Prepare prepare, Instant now)
    {
        if (prepare.Ballot.Node != _member.Self)
        {
            _foreignPrepareHeard = now;
        }
        return _member.Step(prepare);
    }

    /// <inheritdoc cref="Practical.Member.Step(in Accept)"/>
    public Answer<MemberState, Accepted> Step(in Accept accept) => _member.Step(accept);

    /// <inheritdoc cref="Practical.Learner.Step"/>
    public Value? Step(in Accepted accepted) => _member.Step(accepted);

    /// <summary>
    /// Phase 2a. The promise that completes a quorum makes this member the leader. It sends the first heartbeat at
    /// once.
    /// </summary>
    public Outcome Step(in Promise promise, Instant now)
    {
        var outcome = _member.Step(promise);
        if (outcome.Change is not { } gained)
        {
            return new(null, outcome.Accept, null, null);
        }
        _backoff.Reset();
        return Beat(now) with { Accept = outcome.Accept, Change = gained };
    }

    /// <summary>
    /// Counts a refusal. A leader that can no longer get a quorum steps down. A candidate gives up its attempt, once
    /// per ballot. It waits until the other candidate's time is over, and then a random time.
    /// </summary>
    public LeaderChange? Step(in Nack nack, Instant now, ulong draw)
    {
        var acquired = IsAcquiring;
        var lost = _member.Step(nack);
        if (acquired && !IsAcquiring)
        {
            GiveUp(now, draw);
        }
        return lost;
    }

    /// <summary>
    /// Processes a heartbeat of the known leader, or of a leader with a higher ballot. This member then follows the new
    /// leader, and ends its own leadership or attempt. Lower ballots are ignored.
    /// </summary>
    public LeaderChange? Step(in Heartbeat heartbeat, Instant now)
    {
        var change = _member.Step(new Proclamation(heartbeat.Ballot));
        if (change.HasValue || (heartbeat.Ballot == Leader && !Leader.IsNone))
        {
            _leaderHeard = now;
            _backoff.Reset();
        }
        return change;
    }

    private Outcome Beat(Instant now)
    {
        _leaderHeard = now;
        _nextHeartbeat = now + _options.HeartbeatPeriod;
        return new(null, _member.ResendAccept(), IsActive ? new Heartbeat(Ballot) : null, null);
    }

    private void GiveUp(Instant now, ulong draw)
    {
        _member.Resign();
        // The random wait begins after the time that other candidates are given. Otherwise members that hear each other
        // would all start at the same moment.
        _mayRetry = Later(now, QuietUntil) + _backoff.Next(draw);
    }

    private static Instant Later(Instant left, Instant right) => left >= right ? left : right;
}
