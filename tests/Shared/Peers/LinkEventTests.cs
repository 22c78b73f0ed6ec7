using Synod.Contracts;
using Synod.Paxos;
using Synod.Transport.Tests.World;

namespace Synod.Transport.Tests;

/// <summary>Restarts, stops and refusals as the two owners see them, on every transport.</summary>
public sealed class LinkEventTests
{
    private static readonly PeerLane[] Lanes = Enum.GetValues<PeerLane>();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task The_restart_of_one_end_is_a_link_down_and_then_a_link_up(uint restarted)
    {
        var other = 3 - restarted;
        await using var world = PeerWorld.Connected(2);
        var port = world[restarted].Port;
        await world[restarted].StopAsync();
        world.Until("all lanes are down", () => Lanes.All(
            lane => world[other].Count(PeerEventKind.LinkDown, restarted, lane) == 1));
        Assert.False(world[other].Send(restarted, PeerLane.Data, "nobody there"));
        var again = world.Start(restarted, 2, options => options with { Incarnation = 99 }, port);
        world.Until("all lanes are up again", () => again.IsUpToAll() && Lanes.All(
            lane => world[other].Count(PeerEventKind.LinkUp, restarted, lane) == 2));
        Assert.Equal(
            [PeerEventKind.LinkUp, PeerEventKind.LinkDown, PeerEventKind.LinkUp],
            world[other].Events.Where(e => e.Lane == PeerLane.Control).Select(e => e.Kind));
        Assert.Equal(99u, world[other].Of(PeerEventKind.LinkUp, restarted).Last().Incarnation);
        Assert.True(world[other].Send(restarted, PeerLane.Bulk, "welcome back"));
        world.Until("a frame gets through", () => again.Count(PeerEventKind.Frame, other, PeerLane.Bulk) == 1);
    }

    [Fact]
    public async Task A_normal_stop_causes_no_warnings_about_lost_connections()
    {
        await using var world = PeerWorld.Connected(3);
        var stopping = world[3];
        await stopping.StopAsync();
        world.Until("all lanes are down", () => Lanes.All(
            lane => world[1].Count(PeerEventKind.LinkDown, 3, lane) == 1
                && world[2].Count(PeerEventKind.LinkDown, 3, lane) == 1));
        Assert.All(
            world[1].Of(PeerEventKind.LinkDown, 3),
            e => Assert.Contains("shut down normally", e.Reason, StringComparison.Ordinal));
        Assert.All([world[1], world[2], stopping], node => Assert.Equal(0, node.Log.CountOf("Lost the connection")));
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_refused_peer_reads_the_reason_on_all_lanes_and_is_held_off(uint refusing)
    {
        var refused = 3 - refusing;
        await using var world = PeerWorld.Connected(3);
        world[refusing].Peers.Refuse(new NodeId(refused), "its disk was wiped");
        Assert.False(world[refusing].Send(refused, PeerLane.Data, "no"));
        world.Until("it is down at both ends", () => Lanes.All(
            lane => world[refused].Count(PeerEventKind.LinkDown, refusing, lane) > 0
                && world[refusing].Count(PeerEventKind.LinkDown, refused, lane) == 1));
        Assert.All(
            Lanes.Select(lane => world[refused].Of(PeerEventKind.LinkDown, refusing).First(e => e.Lane == lane)),
            down => Assert.Contains("its disk was wiped", down.Reason, StringComparison.Ordinal));
        world.Until("it is admitted again", () => Lanes.All(
            lane => world[refused].Count(PeerEventKind.LinkUp, refusing, lane) == 2));
        Assert.DoesNotContain(world[3].Events, e => e.Kind == PeerEventKind.LinkDown);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_peer_that_is_refused_repeatedly_causes_one_log_line_on_each_node(uint refusing)
    {
        var refused = 3 - refusing;
        await using var world = PeerWorld.Connected(
            2, options => options with { RefuseHoldOff = TimeSpan.FromMilliseconds(20) });
        for (var round = 1; round <= 5; round++)
        {
            world.Until("it is back", () => Lanes.All(
                lane => world[refusing].Peers.IsUp(new NodeId(refused), lane)));
            world[refusing].Peers.Refuse(new NodeId(refused), "its disk was wiped");
            world.Until("it is gone", () => Lanes.All(
                lane => world[refused].Count(PeerEventKind.LinkDown, refusing, lane) >= round));
        }
        Assert.Equal(1, world[refusing].Log.CountOf($"Refused n{refused} at"));
        Assert.InRange(world[refusing].Log.CountOf("wiped"), 1, 2); // a connection within the hold-off adds one
        Assert.Equal(1, world[refused].Log.CountOf("refuses this node"));
        Assert.InRange(world[refused].Log.CountOf("wiped"), 1, 2);
    }

    [Fact]
    public async Task The_reason_of_a_refusal_gets_through_although_much_is_on_its_way()
    {
        await using var world = PeerWorld.Connected(2);
        for (var round = 0; round < 200; round++)
        {
            world[1].Send(2, PeerLane.Data, new byte[50_000]);
        }
        world[2].Peers.Refuse(new NodeId(1), "wrong identity");
        world.Until("n1 knows", () => world[1].Count(PeerEventKind.LinkDown, 2, PeerLane.Data) > 0);
        Assert.Contains(
            "wrong identity",
            world[1].Of(PeerEventKind.LinkDown, 2).First(e => e.Lane == PeerLane.Data).Reason,
            StringComparison.Ordinal);
    }
}
