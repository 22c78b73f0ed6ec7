using Synod.Contracts;
using Synod.Paxos;
using Synod.Transport.Tests.World;

namespace Synod.Transport.Tests;

public sealed class RedialTests
{
    [Fact]
    public async Task When_one_lane_reaches_a_restarted_node_the_others_do_not_wait_for_their_timers()
    {
        await using var world = new PeerWorld();
        var (clock, port, redial) = (new SteppedClock(), TestPorts.Take(), TimeSpan.FromMilliseconds(200));
        var members = Wire.Members(new Dictionary<uint, int> { [1] = 1, [2] = port });
        var node = world.Start(1, 2, options => options with
        {
            Clock = clock,
            Members = members,
            RedialLeast = redial,
            RedialMost = redial,
        });
        world.Until("an attempt has failed", () => node.Log.CountOf("Cannot reach") > 0);
        world.Start(2, 2, port: port);

        // The lanes wait for different random times. The clock stops when the first one is up.
        world.Until("one lane is up", () =>
        {
            clock.Step();
            return Enum.GetValues<PeerLane>().Any(lane => node.Peers.IsUp(new NodeId(2), lane));
        });
        world.Until("all lanes are up", node.IsUpToAll);
    }

    private sealed class SteppedClock : TimeProvider
    {
        private long _milliseconds;

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => Volatile.Read(ref _milliseconds);

        public void Step() => Interlocked.Increment(ref _milliseconds);
    }
}
