using System.Buffers.Binary;
using Synod.Engine;
using Synod.Engine.Requests;
using Synod.Paxos;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Sessions;

namespace Synod.ZooKeeper.Tests;

/// <summary>The leader's keeper of sessions. The test applies its commands.</summary>
public sealed class SessionKeeperTests
{
    private const int Timeout = 4000;
    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(100);

    private readonly TreeState _state = TreeState.Create(seed: 1);
    private readonly Leader _host = new();
    private readonly SessionKeeper _keeper;
    private Instant _now = new(1_000_000_000);

    public SessionKeeperTests() => _keeper = new SessionKeeper(_host, new TreeOptions(_host));

    [Fact]
    public void A_session_outlasts_its_timeout_by_the_grace_and_the_drift_of_clocks() =>
        Assert.Equal(TimeSpan.FromSeconds(101) + SessionKeeper.Grace, Attach(timeout: 100_000).Life);

    [Fact]
    public void Only_the_session_without_renewals_expires_and_not_before_its_time()
    {
        var (silent, renewed) = (Attach(), Attach());
        for (var second = 1; second <= 10; second++)
        {
            Pass(seconds: 1);
            Assert.Equal([Renewal.Renewed], Renew(renewed));
            Assert.Equal(second <= silent.Life.TotalSeconds, _state.Sessions.Find(silent.Id) is not null);
        }

        Assert.Equal([Renewal.Gone], Renew(silent));
    }

    [Fact]
    public void Silent_sessions_are_renewed_together_after_one_verdict()
    {
        Session[] sessions = [Attach(), Attach(), Attach()];
        Pass(seconds: 3.5);
        Assert.All(Renew(sessions), static renewal => Assert.Equal(Renewal.AskAgain, renewal));

        Pass(seconds: 0.1, applies: false);
        Apply(_host.Proposed.Dequeue());

        Assert.All(Renew(sessions), static renewal => Assert.Equal(Renewal.Renewed, renewal));
    }

    /// <summary>The open verdict could end the session after its client was told of the renewal.</summary>
    [Fact]
    public void A_session_is_not_renewed_while_a_verdict_on_it_is_open()
    {
        var (judged, other) = (Attach(), Attach(timeout: 10 * Timeout));
        Pass(seconds: 1);

        Pass(seconds: 6, applies: false);

        Assert.Single(_host.Proposed);
        Assert.Equal([Renewal.AskAgain, Renewal.Renewed], Renew(judged, other));
    }

    [Fact]
    public void A_new_leader_renews_nothing_before_the_log_names_it()
    {
        var session = Attach();
        Pass(seconds: 1);

        _host.LeaderBallot = _host.LeaderBallot with { Round = 2 };
        Pass(seconds: 1, applies: false);
        Assert.Equal([Renewal.AskAgain], Renew(session));

        Pass(seconds: 0.5);
        Renew(session);
        Pass(seconds: 0.5);
        Assert.Equal([Renewal.Renewed], Renew(session));
    }

    [Fact]
    public void Changes_of_leader_neither_prolong_nor_shorten_a_silent_session()
    {
        Attach();
        Pass(seconds: 0.5);
        for (var change = 1; change <= 7; change++)
        {
            _host.LeaderBallot = _host.LeaderBallot.NextFor(new NodeId(1), 1);
            Pass(seconds: 1);
            Assert.True(change > 4 || _state.Sessions.Count == 1);
        }

        Assert.Equal(0, _state.Sessions.Count);
    }

    [Fact]
    public void More_sessions_than_one_command_can_name_expire_in_time()
    {
        for (var i = 0; i < 1100; i++)
        {
            Attach();
        }

        Pass(seconds: 6);

        Assert.Equal((0, 0, 0), (_state.Sessions.Count, _state.Sessions.Bytes, (long)_state.Sessions.Sum));
    }

    [Fact]
    public void The_time_left_falls_until_the_next_renewal()
    {
        var session = Attach();
        Pass(seconds: 1);
        Renew(session);

        Pass(seconds: 2);

        Assert.Equal(session.Life - TimeSpan.FromSeconds(2), _keeper.TimeLeftOf(session, _state));
    }

    [Fact]
    public void A_follower_and_a_leader_without_sessions_propose_nothing()
    {
        Pass(seconds: 70, applies: false);
        Attach();
        _host.LeaderBallot = Ballot.None;
        Pass(seconds: 10, applies: false);

        Assert.Empty(_host.Proposed);
        Assert.InRange(_keeper.Turn(_now, _state) - _now, s_step, TimeSpan.FromSeconds(1));
    }

    private Session Attach(int timeout = Timeout) =>
        Apply(TreeCommands.Handshake(new Handshake(0, timeout, 0, new byte[Frames.PasswordBytes], true))).Session!;

    private TreeOutcome Apply(byte[] command)
    {
        _keeper.BeforeCommand(command);
        return (TreeOutcome)_state.Apply(_host.AppliedUpTo = _host.AppliedUpTo.Next, command, wantOutcome: true)!;
    }

    private Renewal[] Renew(params Session[] sessions)
    {
        var question = new byte[sessions.Length * sizeof(long)];
        foreach (var (index, session) in sessions.Index())
        {
            BinaryPrimitives.WriteInt64BigEndian(question.AsSpan(index * sizeof(long)), session.Id);
        }
        return Array.ConvertAll(_keeper.Renew(question, _state), static answer => (Renewal)answer);
    }

    private void Pass(double seconds, bool applies = true)
    {
        for (var end = _now + TimeSpan.FromSeconds(seconds); _now < end;)
        {
            _now += s_step;
            _keeper.Advance(_now, _state);
            while (applies && _host.Proposed.TryDequeue(out var command))
            {
                Apply(command);
            }
            _keeper.Turn(_now, _state);
        }
    }

    private sealed class Leader : IServiceHost, ITreeClock
    {
        public Ballot LeaderBallot { get; set; } = new(1, new NodeId(1), 1);

        public Slot AppliedUpTo { get; set; }

        public Queue<byte[]> Proposed { get; } = new();

        public Moment Now => default;

        public NodeStatus Status => new(new NodeId(1), LeaderBallot.Node, LeaderBallot, default, default, true, null);

        public Configuration Configuration => throw new NotSupportedException();

        public void Submit(CommandRequest request) => throw new NotSupportedException();

        public void Submit(LeaderQuery request) => throw new NotSupportedException();

        public void RoomChanged() => throw new NotSupportedException();

        public bool TryProposeAsLeader(Ballot leader, ReadOnlyMemory<byte> command)
        {
            Proposed.Enqueue(command.ToArray());
            return true;
        }
    }
}
