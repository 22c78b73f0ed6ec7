using System.Globalization;
using Synod.ZooKeeper.Protocol;
using Xunit.Abstractions;

namespace Synod.ZooKeeper.Tests.Simulation;

public sealed class TreeWorldTests(ITestOutputHelper output)
{
    [Fact]
    public void Trees_show_nothing_wrong()
    {
        var (first, count, replies, expiries) = (Read("SYNOD_FIRST", 1), Read("SYNOD_SEEDS", 6), 0, 0);
        var (inPauses, interruptions) = (0, new List<Interruption>());
        for (var seed = first; seed < first + count; seed++)
        {
            var world = new TreeWorld(seed, isSlow: seed % 7 > 3);
            var violations = world.Run();
            Assert.True(violations.Count == 0, $"seed {seed}: {string.Join('\n', violations.Take(5))}");
            (replies, expiries) = (replies + world.Replies, expiries + world.Expiries);
            inPauses += world.RepliesInPauses;
            interruptions.AddRange(world.Lists.Interruptions);
        }
        output.WriteLine($"{replies} replies, {inPauses} of them in pauses, {expiries} expired sessions");
        output.WriteLine($"Between slices of lists: {string.Join(", ", interruptions.CountBy(static by => by))}");
        Assert.True(replies > 0 && expiries > 0);
        Assert.True(count < 6 || (inPauses > 0 && interruptions.Contains(Interruption.Write)));
    }

    /// <summary>The seed decides whether the member takes the ping before it hears of the session's end.</summary>
    [Theory]
    [InlineData(TreeBug.None, 0)]
    [InlineData(TreeBug.NoWallClock, 1)]
    public void A_member_that_was_suspended_does_not_rely_on_its_last_renewal(TreeBug bug, int replies) =>
        Assert.Equal(replies, Enumerable.Range(1, 6).Max(seed => RepliesAfterSuspension((ulong)seed, bug)));

    [Theory]
    [InlineData(TreeBug.FrozenClock, "a reply has promised")]
    [InlineData(TreeBug.LateEvents, "before its event")]
    [InlineData(TreeBug.SwappedRequests, "order")]
    [InlineData(TreeBug.LateZxid, "children", true)]
    public void The_judges_find_planted_bugs(TreeBug bug, string finding, bool isSlow = false) => Assert.Contains(
        Enumerable.Range(1, 10).SelectMany(seed => new TreeWorld((ulong)seed, bug, isSlow: isSlow).Run()),
        violation => violation.Contains(finding, StringComparison.Ordinal));

    private static int RepliesAfterSuspension(ulong seed, TreeBug bug)
    {
        var tree = new TreeWorld(seed, bug);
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

    private static ulong Read(string variable, ulong otherwise) =>
        Environment.GetEnvironmentVariable(variable) is { } text
            ? ulong.Parse(text, CultureInfo.InvariantCulture)
            : otherwise;
}
