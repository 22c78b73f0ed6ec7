using Synod.Paxos.Drivers;
using Log = Synod.Paxos.Multi;
using Register = Synod.Paxos.Registers;

namespace Synod.Paxos.Tests.Drivers;

/// <summary>A frame with a valid checksum can still come from a faulty peer. It must not stop its receiver.</summary>
public sealed class FaultyFrameTests
{
    private static readonly Ballot Lowest = new(1, new NodeId(1), 1);
    private static readonly Value Unreadable = Value.FromText("unreadable");

    [Theory]
    [InlineData(nameof(Log.Accept))]
    [InlineData(nameof(Log.Learn))]
    [InlineData(nameof(Log.Promise))]
    public void A_decree_that_no_member_could_apply_is_dropped(string kind)
    {
        var cluster = new DriverCluster();
        var (leader, follower) = (cluster.Leader, cluster.Follower);
        var accept = Capture<Log.Accept>(cluster, follower, () => cluster.Append(leader, "a"));
        var (ballot, slot, _, _) = (Log.Accept)accept.Message;
        Log.Decree[] decrees =
        [
            new(Log.DecreeKind.Command, Unreadable),
            new(Log.DecreeKind.Configuration, Configuration.OfMajority(1).ToValue()),
        ];
        foreach (var decree in decrees)
        {
            object message = kind switch
            {
                nameof(Log.Accept) => new Log.Accept(ballot, slot.Next, decree, slot.Next),
                nameof(Log.Learn) => new Log.Learn(slot.Next, decree, EndsAnswer: true),
                _ => new Log.Promise(ballot, slot, slot.Next, true, slot, [new(slot.Next, Lowest, decree, true)]),
            };
            follower.Inbox.Enqueue(PaxosCodec.Encode(accept with { Message = message }));
        }

        Assert.Equal("a", cluster.Read(follower));
        Assert.Equal(decrees.Length, CountDropped(cluster));
    }

    [Theory]
    [InlineData("an unreadable value")]
    [InlineData("a ballot without a value")]
    [InlineData("a later ballot")]
    public void A_promise_that_no_acceptor_could_give_is_dropped(string content)
    {
        var cluster = new DriverCluster(isRegister: true);
        var member = cluster.Members[0];
        var earlier = Capture<Register.Reply>(cluster, member, () => cluster.Append(member, "a"));
        var ballot = Lowest with { Round = 2 };
        var value = new Value(PaxosCodec.Encode(new MarkedValue([], default)));
        var promise = new Register.Reply(Register.ReplyKind.Promise, earlier.From, ballot, Ballot.None, Lowest, value);
        promise = content switch
        {
            "an unreadable value" => promise with { AcceptedValue = Unreadable },
            "a ballot without a value" => promise with { AcceptedValue = null },
            _ => promise with { AcceptedBallot = ballot with { Round = 3 } },
        };

        var outcome = cluster.Await(ended =>
        {
            member.Read(ended);
            member.Driver!.Turn(cluster.Clock);
            member.Inbox.Enqueue(PaxosCodec.Encode(earlier with { Message = promise }));
        });
        Assert.Equal("Done: a", outcome.ToString());
        Assert.Equal(1, CountDropped(cluster));
    }

    [Fact]
    public void A_value_above_the_limit_is_not_accepted()
    {
        var cluster = new DriverCluster(isRegister: true);
        var member = cluster.Members[1];
        var earlier = Capture<Register.Accept>(cluster, member, () => cluster.Append(cluster.Members[0], "a"));
        var value = new Value(PaxosCodec.Encode(new MarkedValue([], new Value(new byte[Driver.ValueBytesMax + 1]))));
        var accept = new Register.Accept(Lowest with { Round = 2 }, value, Ballot.None);
        member.Inbox.Enqueue(PaxosCodec.Encode(earlier with { Message = accept }));

        Assert.Equal("a", cluster.Read(member));
    }

    private static Addressed Capture<T>(DriverCluster cluster, DriverCluster.Member receiver, Action work)
    {
        Addressed last = default;
        cluster.Loses = each =>
        {
            last = each.Message is T && each.To == receiver.Driver!.Self ? each : last;
            return false;
        };
        work();
        return last;
    }

    private static int CountDropped(DriverCluster cluster) =>
        cluster.Reports.Count(static line => line.StartsWith("A frame was dropped", StringComparison.Ordinal));
}
