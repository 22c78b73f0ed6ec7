using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Apply;
using Synod.Engine.Core;
using Synod.Engine.DiskSpace;
using Synod.Engine.LeaderQueries;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.Paxos;
using static Synod.Engine.Tests.ScriptedLog;

namespace Synod.Engine.Tests;

/// <summary>The way of a question to the leader, and of its answer.</summary>
public sealed class LeaderQueryTests
{
    private static readonly TimeSpan OneSecond = TimeSpan.FromSeconds(1);

    private readonly ScriptedLog _log = new();
    private readonly List<(NodeId To, LeaderQuestionId Id, bool IsReply)> _sent = [];
    private readonly NodeContext _node;
    private readonly LeaderQueryExchange _exchange;

    public LeaderQueryTests()
    {
        _node = new NodeContext(
            _log.Options,
            _log.Peers,
            new WholeNode.QuietObserver(),
            new StateMachineService(),
            new ReplicatedState(0, new OrderedStore()),
            new SplitMix64(1),
            new NodeWakes(static () => { }, static () => { }, static () => { }));
        _exchange = new LeaderQueryExchange(
            _node, _log.Host, new DiskSpaceExchange(_log.Options, _log.Peers), new ReadBatcher(1), 1);
        _log.Peers.OnSent = (to, frame) =>
        {
            Assert.True(LeaderQueryPacket.TryRead(frame, 1, out var id, out var isReply, out _));
            _sent.Add((to, id, isReply));
        };
    }

    [Fact]
    public void A_follower_relays_a_question_and_its_answer_once()
    {
        _log.Follow(Second);
        var (ofThird, ofLeader) = (new LeaderQuestionId(Third, 7, 1), new LeaderQuestionId(Second, 8, 1));

        Receive(Third, ofThird, isReply: false);
        Receive(Second, ofThird, isReply: true);
        Assert.Equal([(Second, ofThird, false), (Third, ofThird, true)], _sent);

        // Each of these could travel in a circle.
        _sent.Clear();
        Receive(Third, ofLeader, isReply: false);
        Receive(Second, ofLeader, isReply: false);
        Receive(Third, ofThird, isReply: true);
        Assert.Empty(_sent);
    }

    [Fact]
    public void The_age_of_an_answer_counts_from_the_attempt_that_it_answers()
    {
        _log.Follow(Second);
        var query = Ask();
        _exchange.Turn(_log.Now += OneSecond / 10);
        _exchange.Turn(_log.Now += OneSecond * 0.9);
        Assert.Equal([1u, 2u], _sent.Select(static sent => sent.Id.Attempt));

        Receive(Second, _sent[0].Id with { Attempt = 0 }, isReply: true);
        Receive(Second, _sent[0].Id with { Attempt = 3 }, isReply: true);
        Receive(Second, _sent[0].Id with { Number = 99 }, isReply: true);
        Receive(Second, _sent[0].Id, isReply: true);
        Receive(Second, _sent[1].Id, isReply: true);

        Assert.Equal([OneSecond], query.Ages);
    }

    [Fact]
    public void A_new_leader_is_asked_at_once()
    {
        _log.Follow(Second);
        Ask();

        _log.Follow(Third, round: 6);
        _exchange.Turn(_log.Now);

        Assert.Equal([Second, Third], _sent.Select(static sent => sent.To));
    }

    [Fact]
    public void A_question_that_is_too_long_fails_and_is_not_sent()
    {
        _log.Follow(Second);

        Assert.Equal([Failure.LimitExceeded], Ask(LeaderQuery.BytesMax + 1).Failures);
        Assert.Empty(_sent);
        Assert.Empty(Ask(LeaderQuery.BytesMax).Failures);
    }

    [Fact]
    public void A_stop_fails_each_open_question_once()
    {
        Query[] queries = [Ask(), Ask()];

        _exchange.Stop();
        _exchange.Stop();

        Assert.All(queries, static query => Assert.Equal([Failure.NotServing], query.Failures));
    }

    [Theory]
    [InlineData(true, 7)]
    [InlineData(false, 3)]
    public void A_question_fails_after_its_time_and_sooner_without_a_leader(bool hasLeader, int seconds)
    {
        if (hasLeader)
        {
            _log.Follow(Second);
        }
        var query = Ask();
        var start = _log.Now;

        for (; query.Failures.Count == 0 && _log.Now - start < OneSecond * 10; _log.Now += OneSecond / 10)
        {
            _exchange.Turn(_log.Now);
            _exchange.Expire(_log.Now);
        }

        Assert.Equal([Failure.NoLeader], query.Failures);
        Assert.InRange((_log.Now - start).TotalSeconds, seconds, seconds + 0.5);
    }

    /// <summary>The leader then records its counts of silence again, for the member that has missed them.</summary>
    [Fact]
    public void A_leader_counts_a_member_that_has_caught_up_once()
    {
        var ballot = _log.Lead();
        _exchange.Turn(_log.Now);
        var before = _node.Leadership.Arrivals;

        _log.Hear(Third, ballot);
        _exchange.Turn(_log.Now += OneSecond / 10);
        _exchange.Turn(_log.Now += OneSecond / 10);

        Assert.Equal(before + 1, _node.Leadership.Arrivals);
    }

    [Fact]
    public void A_command_of_an_earlier_leadership_is_not_proposed()
    {
        var ballot = _log.Lead();
        var before = _log.Output.Records.Count;

        _node.Leadership.Commands.TryPost(new LeaderCommand(ballot with { Incarnation = 9 }, new byte[1]));
        _node.Leadership.Commands.TryPost(new LeaderCommand(ballot, new byte[] { 2 }));
        _exchange.Turn(_log.Now);

        Assert.Equal(2, Assert.Single(_log.Output.Records.Skip(before)).Decree.Value.Span[^1]);
    }

    [Fact]
    public void Open_questions_are_limited_and_ask_for_turns()
    {
        Assert.Equal(Instant.Never, _exchange.Turn(_log.Now));
        var count = 0;
        for (; _exchange.HasRoom && count <= LeaderQueryExchange.PendingMax; count++)
        {
            _exchange.Add(new Query(1), _log.Now);
        }

        Assert.Equal(LeaderQueryExchange.PendingMax, count);
        Assert.InRange(_exchange.Turn(_log.Now) - _log.Now, TimeSpan.FromTicks(1), OneSecond);
    }

    [Fact]
    public void A_malformed_packet_is_refused() => Assert.False(_exchange.Take(_log.Now, Second, new byte[3]));

    private Query Ask(int bytes = 1)
    {
        var query = new Query(bytes);
        _exchange.Add(query, _log.Now);
        _exchange.Turn(_log.Now);
        return query;
    }

    private void Receive(NodeId from, LeaderQuestionId id, bool isReply)
    {
        var packet = new ByteWriter();
        LeaderQueryPacket.Write(packet, 1, id, isReply, new byte[1]);
        Assert.True(_exchange.Take(_log.Now, from, packet.Memory));
    }

    private sealed class Query(int bytes) : LeaderQuery(new byte[bytes])
    {
        public List<TimeSpan> Ages { get; } = [];

        public List<Failure> Failures { get; } = [];

        public override bool TryAnswer(ReadOnlyMemory<byte> answer, TimeSpan age)
        {
            Ages.Add(age);
            return true;
        }

        public override void Fail(Failure failure) => Failures.Add(failure);
    }
}
