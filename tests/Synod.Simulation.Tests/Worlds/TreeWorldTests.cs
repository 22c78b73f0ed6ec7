using Synod.Simulator.Catalog;
using Synod.Simulator.Tree;
using Synod.ZooKeeper.Protocol;

namespace Synod.Simulation.Tests;

public sealed class TreeWorldTests(ITestOutputHelper output)
{
    [Fact]
    [Trait("Category", "Slow")]
    public void Trees_show_nothing_wrong() => TestSeeds.RunBatch(ApiWorlds.Tree, output);

    /// <summary>The seed decides whether the member takes the ping before it hears of the session's end.</summary>
    [Theory]
    [InlineData(nameof(TreeBug.None), 0)]
    [InlineData(nameof(TreeBug.NoWallClock), 1)]
    public void A_member_that_was_suspended_does_not_rely_on_its_last_renewal(string bug, int replies) =>
        Assert.Equal(replies, Enumerable.Range(1, 6).Max(seed => RepliesAfterSuspension((ulong)seed, bug)));

    [Theory]
    [Trait("Category", "System")]
    [InlineData(nameof(TreeBug.FrozenClock), "a reply has promised")]
    [InlineData(nameof(TreeBug.LateEvents), "before its event")]
    [InlineData(nameof(TreeBug.SwappedRequests), "order")]
    [InlineData(nameof(TreeBug.LateZxid), "children", true)]
    public void The_judges_find_planted_bugs(string bug, string finding, bool isSlow = false) => Assert.Contains(
        Enumerable.Range(1, 10)
            .SelectMany(seed => new TreeWorld((ulong)seed, Enum.Parse<TreeBug>(bug), isSlow: isSlow).Run()),
        violation => violation.Contains(finding, StringComparison.Ordinal));

    private static int RepliesAfterSuspension(ulong seed, string bug)
    {
        var tree = new TreeWorld(seed, Enum.Parse<TreeBug>(bug));
        Assert.True(tree.World.Form());
        var member = tree.World.Machines.First(machine => machine != tree.World.Leader());
        var port = new SimulatedPort(tree, member.Life!);
        port.Handler.Connect(new Handshake(0, 2000, 0, new byte[Frames.PasswordBytes], true));
        Assert.True(tree.World.Until(TimeSpan.FromSeconds(5), () => port.Arrived.TryDequeue(out _)));
        member.Pause(withClock: true);
        tree.World.Run(TimeSpan.FromSeconds(5));
        port.Handler.Receive(new Call(OpCode.Ping).ToFrame(Frames.PingXid));
        member.Resume();
        Assert.True(tree.World.Until(TimeSpan.FromSeconds(10), () => port.IsBroken));
        return port.Arrived.Count;
    }
}
