using System.Buffers;
using Synod.Engine.LeaderQueries;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Leases;
using Synod.Paxos;

namespace Synod.Engine.Tests;

/// <summary>The leader's keeper of leases. It gets a turn only when it has asked for one.</summary>
public sealed class LeaseKeeperTests
{
    private const long Id = 7;
    private const long TtlSeconds = 10;

    private readonly ScriptedServiceHost _host = new();
    private readonly OrderedStore _store = new();
    private readonly LeaseKeeper _keeper;
    private Instant _now = new(1_000_000_000);

    public LeaseKeeperTests()
    {
        _keeper = new LeaseKeeper(_host);
        Pass(seconds: 0);
        Apply(GrantOf(Id));
        Pass(seconds: 1);
    }

    [Fact]
    public void A_silent_lease_ends_after_its_time_and_its_margin()
    {
        Pass(seconds: TtlSeconds - 1);
        Assert.Equal(1, _store.LeaseCount);

        Pass(seconds: 2);
        Assert.Equal(0, _store.LeaseCount);
    }

    [Fact]
    public void A_question_for_the_remaining_time_does_not_renew()
    {
        Pass(seconds: 3);

        Assert.InRange(Ask(renews: false).SecondsLeft(TimeSpan.Zero), 6, 7);
        Assert.Equal(TtlSeconds, Ask(renews: true).SecondsLeft(TimeSpan.Zero));
    }

    /// <summary>The queue of the leader's commands is short, and a full one stops the node.</summary>
    [Fact]
    public void No_further_command_is_proposed_until_the_open_one_is_applied()
    {
        Pass(seconds: 60, applies: false);
        Assert.Single(_host.Proposed);

        Pass(seconds: 1);
        Assert.Equal(0, _store.LeaseCount);
    }

    [Fact]
    public void A_new_leader_renews_nothing_before_the_log_names_it()
    {
        _host.LeaderBallot = _host.LeaderBallot with { Round = 2 };
        Assert.Equal(LeaseState.Pending, Ask(renews: true).State);

        Pass(seconds: 1, applies: false);
        Assert.Equal((LeaseState.Pending, 1), (Ask(renews: true).State, _host.Proposed.Count));

        Pass(seconds: 1);
        Assert.Equal(LeaseState.Alive, Ask(renews: true).State);
    }

    [Fact]
    public void A_follower_proposes_nothing_and_still_takes_turns_to_count()
    {
        _host.LeaderBallot = Ballot.None;

        Pass(seconds: 60, applies: false);

        Assert.Empty(_host.Proposed);
        Assert.Equal(_now + SilenceClock.TurnEvery, _keeper.Turn(_now, _store));
    }

    [Fact]
    public void Changes_of_leader_do_not_keep_a_silent_lease_alive()
    {
        for (var change = 0; change < 10; change++)
        {
            _host.LeaderBallot = _host.LeaderBallot.NextFor(new NodeId(1), 1);
            Pass(seconds: 2);
        }

        Assert.Equal(0, _store.LeaseCount);
    }

    [Fact]
    public void A_paused_command_delays_only_its_own_leases()
    {
        var question = LeaseMessages.WriteQuestion([Id, Id + 1], renews: true);

        LeaseMessages.TryReadAnswers(_keeper.Answer(question, _store, static id => id != Id), out _, out var answers);

        Assert.Equal([LeaseState.Alive, LeaseState.Pending], answers.Select(static answer => answer.State));
    }

    [Fact]
    public void A_malformed_question_gets_no_answer() =>
        Assert.True(_keeper.Answer(LeaseMessages.WriteQuestion([Id], renews: true)[..^1], _store).IsEmpty);

    [Fact]
    public void A_member_that_has_caught_up_gets_the_remaining_time_of_a_silent_lease()
    {
        Pass(seconds: 8);
        Assert.Empty(_host.Proposed);

        _host.Arrivals++;
        Pass(seconds: 0, applies: false);

        Assert.Single(_host.Proposed);
    }

    /// <summary>The deadlines in a snapshot of a peer are not those of this leader.</summary>
    [Fact]
    public void A_replaced_store_is_not_renewed_before_the_next_turn()
    {
        var (other, command) = (new OrderedStore(), new ArrayBufferWriter<byte>());
        var writer = new CommandWriter(command);
        writer.Begin();
        writer.LeaseLeader(_host.LeaderBallot);
        other.Apply(new Slot(1), command.WrittenSpan, wantOutcome: false);
        other.Apply(new Slot(2), GrantOf(Id), wantOutcome: false);

        LeaseMessages.TryReadAnswers(
            _keeper.Answer(LeaseMessages.WriteQuestion([Id, Id + 1], renews: true), other), out _, out var answers);

        Assert.Equal([LeaseState.Pending, LeaseState.Gone], answers.Select(static answer => answer.State));
    }

    private LeaseAnswer Ask(bool renews)
    {
        var answer = _keeper.Answer(LeaseMessages.WriteQuestion([Id], renews), _store);
        Assert.True(LeaseMessages.TryReadAnswers(answer, out _, out var answers));
        return Assert.Single(answers);
    }

    private static ReadOnlySpan<byte> GrantOf(long id)
    {
        var command = new ArrayBufferWriter<byte>();
        var writer = new CommandWriter(command);
        writer.Begin();
        writer.LeaseGrant(new LeaseGrant(id, TtlSeconds));
        return command.WrittenSpan;
    }

    private void Apply(ReadOnlySpan<byte> command) =>
        _store.Apply(_host.AppliedUpTo = _host.AppliedUpTo.Next, command, wantOutcome: false);

    private void Pass(double seconds, bool applies = true)
    {
        var end = _now + TimeSpan.FromSeconds(seconds);
        for (var turns = 0; turns == 0 || _now < end; turns++)
        {
            Assert.True(turns < 1000, "the keeper never rests");
            _keeper.Advance(_now, _store);
            while (applies && _host.Proposed.TryDequeue(out var command))
            {
                Apply(command);
                _keeper.LeaderCommandApplied();
            }
            _now = Instant.Min(end, _keeper.Turn(_now, _store));
        }
    }
}
