using Synod.Paxos.Drivers;
using Register = Synod.Paxos.Registers;

namespace Synod.Paxos.Tests.Drivers;

public sealed class ReplicatedRegisterTests
{
    private readonly DriverCluster _cluster = new(isRegister: true, snapshotAfterBytes: 500);

    [Fact]
    public void The_example_of_the_page_counts()
    {
        var (store, transport) = (_cluster.Members[0].Store, _cluster.Members[0]);
        List<Outcome> outcomes = [];
        // page: register-driver
        var register = new ReplicatedRegister(store, transport);
        register.Change(
            value => new Value(BitConverter.GetBytes(value.Length == 0 ? 1 : BitConverter.ToInt32(value.Span) + 1)),
            outcomes.Add);
        // end of page
        transport.Driver = register;
        _cluster.RunUntil(() => outcomes.Count > 0);
        Assert.Equal(1, BitConverter.ToInt32(outcomes[0].Result.Span));
    }

    [Fact]
    public void Competing_changes_all_take_effect_once_and_survive_a_restart()
    {
        List<Outcome> outcomes = [];
        foreach (var (member, letters) in _cluster.Members.Zip(["abcd", "efgh", "ijkl"]))
        {
            letters.ToList().ForEach(letter => member.Append($"{letter}", outcomes.Add));
        }
        _cluster.RunUntil(() => outcomes.Count == 12);
        Assert.Equal(Enumerable.Range(1, 12), outcomes.Select(static outcome => outcome.Result.Length).Order());

        Array.ForEach(_cluster.Members, member => _cluster.Start(member));
        Assert.Equal("abcdefghijkl", string.Concat(_cluster.Read(_cluster.Members[0]).Order()));
        Assert.InRange(_cluster.Members[0].Store.Records.Sum(static record => record.Length), 1, 1000);
    }

    [Fact]
    [Checklist("P2")]
    public void A_refused_change_on_which_another_member_has_built_is_not_made_again()
    {
        var (first, second) = (_cluster.Members[0], _cluster.Members[1]);
        List<Outcome> outcomes = [];
        _cluster.Members[2].Driver = null;
        _cluster.Loses = static each => each is { From.Number: 1, Message: Register.Accept };
        first.Append("a", outcomes.Add);
        _cluster.RunUntil(() => PaxosCodec.Decode(first.Store.Records[^1]) is Register.RegisterState
        {
            AcceptedValue: not null,
        });
        Assert.Equal("Done: ab", _cluster.Append(second, "b").ToString());

        _cluster.Loses = static _ => false;
        _cluster.RunUntil(() => outcomes.Count > 0);
        Assert.Equal("Done: a", outcomes[0].ToString());
        Assert.Equal("ab", _cluster.Read(first));
    }

    [Fact]
    public void A_change_that_has_ended_as_not_done_is_not_proposed_after_a_late_promise()
    {
        List<Addressed> late = [];
        _cluster.Loses = each =>
        {
            late.AddRange(each.Message is Register.Reply ? [each] : []);
            return each.Message is Register.Reply;
        };
        Assert.Equal(OutcomeKind.NotDone, _cluster.Append(_cluster.Members[0], "a").Kind);

        _cluster.Loses = static _ => false;
        late.ForEach(reply => _cluster.Members[0].Inbox.Enqueue(PaxosCodec.Encode(reply)));
        Assert.Equal("", _cluster.Read(_cluster.Members[0]));
    }

    [Fact]
    public void A_value_above_the_limit_changes_nothing()
    {
        var longest = new string('x', Driver.ValueBytesMax);
        Assert.Equal(OutcomeKind.Done, _cluster.Append(_cluster.Members[0], longest).Kind);
        Assert.Equal(OutcomeKind.NotDone, _cluster.Append(_cluster.Members[1], "y").Kind);
        Assert.Equal(longest, _cluster.Read(_cluster.Members[2]));
    }

    [Theory]
    [Checklist("29")]
    [InlineData(0, 1, 0)]
    [InlineData(2, 0, 3)]
    [InlineData(2, 0, 6)]
    public void A_member_that_is_always_busy_does_not_starve_another_one(int busy, int other, int delayRounds)
    {
        _cluster.DelayRounds = delayRounds;
        void ReadForever(Outcome? _) => _cluster.Members[busy].Read(ReadForever);
        ReadForever(null);
        ReadForever(null);
        for (var i = 0; i < 6; i++)
        {
            var began = _cluster.Clock;
            Assert.Equal(OutcomeKind.Done, _cluster.Append(_cluster.Members[other], "a").Kind);
            Assert.InRange(_cluster.Clock - began, TimeSpan.Zero, TimeSpan.FromMilliseconds(500));
        }
    }

    [Fact]
    public void The_attempt_of_a_member_that_has_died_does_not_stop_short_requests_for_ever()
    {
        var (dying, member) = (_cluster.Members[0], _cluster.Members[1]);
        var options = new DriverOptions { RequestTimeout = TimeSpan.FromMilliseconds(200) };
        member.Driver = new ReplicatedRegister(member.Store, member, options);
        dying.Append("a", static _ => Assert.Fail("Its member has died."));
        dying.Driver!.Turn(_cluster.Clock);
        dying.Driver = null;

        Assert.Equal(OutcomeKind.NotDone, _cluster.Append(member, "b").Kind);
        Assert.Equal("Done: c", _cluster.Append(member, "c").ToString());
    }
}
