using Synod.Paxos.Registers;

namespace Synod.Paxos.Tests.Registers;

public sealed class BallotCounterTests
{
    private static readonly NodeId Self = new(1);

    [Checklist("P1", "2")]
    [Fact]
    public void No_ballot_is_used_again_however_often_the_node_restarts()
    {
        var last = Ballot.None;
        var mark = 0UL;
        for (var life = 0; life < 5; life++)
        {
            var counter = new BallotCounter(Self, 1, mark);
            for (var i = 0; i < 10; i++)
            {
                var next = counter.Next();
                Assert.True(next > last);
                last = next;
            }
            mark = counter.Mark;
        }
    }

    [Checklist("2")]
    [Fact]
    public void The_mark_covers_every_ballot_and_changes_rarely()
    {
        var counter = new BallotCounter(Self, 1, 0);
        var marks = new List<ulong>();
        for (var i = 0UL; i < 3 * BallotCounter.RoundsPerMark; i++)
        {
            Assert.True(counter.Next().Round <= counter.Mark);
            if (marks.Count == 0 || marks[^1] != counter.Mark)
            {
                marks.Add(counter.Mark);
            }
        }
        Assert.Equal(3, marks.Count);
    }

    [Fact]
    public void The_mark_covers_a_promised_ballot_and_never_falls()
    {
        var counter = new BallotCounter(Self, 1, 0);
        counter.Cover(new Ballot(1_000_000, new NodeId(9), 1));
        counter.Cover(new Ballot(1, new NodeId(9), 1));
        Assert.True(counter.Mark >= 1_000_000);
    }

    [Checklist("3", "4")]
    [Fact]
    public void A_refusal_raises_the_next_ballot_and_never_lowers_it()
    {
        var counter = new BallotCounter(Self, 1, 0);
        var refusal = new Ballot(1_000_000, new NodeId(9), 1);
        var next = counter.Next(refusal);
        Assert.True(next > refusal && counter.Mark >= next.Round);
        Assert.True(counter.Next(new Ballot(1, new NodeId(9), 1)) > next);
        Assert.Throws<InvariantViolatedException>(() => counter.Next(new Ballot(Ballot.RoundMax, new NodeId(9), 1)));
    }
}
