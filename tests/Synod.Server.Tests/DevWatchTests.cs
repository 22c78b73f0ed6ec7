using Synod.Server.Development;

namespace Synod.Server.Tests;

/// <summary>What <c>synod dev</c> prints about running nodes.</summary>
public sealed class DevWatchTests
{
    private static readonly DevNodeState Follows = new(true, false, 5);
    private static DevNodeState Dead => default;

    [Fact]
    public void A_node_that_is_back_and_another_leader_are_told_once()
    {
        var watch = new DevWatch(["n1", "n2", "n3"], "n1");
        Assert.Empty(watch.Compare([Leads(4), Follows, Follows]));
        Assert.Empty(watch.Compare([Dead, Follows, Follows])); // The supervisor has already printed its end.
        Assert.Equal(["n3 leads now, after n1"], watch.Compare([Dead, Follows, Leads(5)]));
        Assert.Equal(["n1 serves again"], watch.Compare([Follows, Follows, Leads(5)]));
        Assert.Empty(watch.Compare([Follows, Follows, Leads(5)]));
    }

    [Fact]
    public void A_deposed_leader_that_does_not_know_it_yet_is_not_told_as_the_new_one()
    {
        var watch = new DevWatch(["n1", "n2", "n3"], "n1");
        Assert.Equal(["n2 leads now, after n1"], watch.Compare([Leads(4), Leads(5), Follows]));
        Assert.Empty(watch.Compare([Leads(4), Leads(5), Follows]));
    }

    [Fact]
    public void Without_a_leader_nothing_is_told_and_the_first_one_is()
    {
        var watch = new DevWatch(["n1"], null);
        Assert.Empty(watch.Compare([Dead]));
        Assert.Equal(["n1 serves again", "n1 leads now"], watch.Compare([Leads(9)]));
    }

    [Fact]
    public void A_move_of_the_leadership_is_no_outage_but_a_longer_time_without_a_leader_is()
    {
        var watch = new DevWatch(["n1", "n2"], "n1");
        var waits = Follows with { Serves = false };
        Assert.Empty(watch.Compare([waits, waits]));
        Assert.Equal(["n2 leads now, after n1"], watch.Compare([Follows, Leads(6)]));
        Assert.Empty(watch.Compare([waits, Leads(6)]));
        Assert.Empty(watch.Compare([waits, Leads(6)]));
        Assert.Equal(["n1 serves again"], watch.Compare([Follows, Leads(6)]));
    }

    private static DevNodeState Leads(ulong term) => new(true, true, term);
}
