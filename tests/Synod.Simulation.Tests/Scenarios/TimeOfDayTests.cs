using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Machines;
using static Synod.Simulation.Tests.WholeNodeTests;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

[Trait("Category", "Slow")]
public sealed class TimeOfDayTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public void One_wrong_clock_never_moves_it_ahead(int hours) =>
        Run(1, [], options: new(), script: async (world, tools) =>
        {
            var wrong = tools.Members[0];
            var right = tools.Members[1];
            await world.Routines.DelayAsync(2000);

            wrong.ClockError = TimeSpan.FromHours(hours);
            AssertRight(wrong);
            tools.Members[2].Stop();
            await world.Routines.DelayAsync(6000);
            AssertRight(wrong);
            AssertRight(right);

            wrong.Stop();
            tools.Start(wrong);
            await tools.UntilAsync(static () => "no time", () => ErrorOf(wrong) is not null);
            Assert.True(ErrorOf(wrong) < 200);

            tools.Start(tools.Members[2]);
            await tools.UntilAsync(
                static () => "a time is wrong", () => tools.Members.TrueForAll(m => ErrorOf(m) is > -200 and < 200));

            void AssertRight(NodeMachine member) => Assert.InRange(ErrorOf(member)!.Value, -200, 200);

            long? ErrorOf(NodeMachine member) => member.Process is { IsServing: true } process
                ? process.Life.TimeOfDay.Read() - new OfflineTool(right).Time.GetUtcNow().ToUnixTimeMilliseconds()
                : null;
        });

    /// <summary>Redis scripts wait for it. The pauses move each start against the rounds of the reports.</summary>
    [Fact]
    public void A_restarted_node_knows_it_after_one_round_of_reports() =>
        Run(1, [], options: new(), script: static async (world, tools) =>
        {
            var member = tools.Members[0];
            await tools.RestClientsAsync();
            List<int> waits = [];
            for (var pause = 100; pause < 2000; pause += 230)
            {
                member.Stop();
                await world.Routines.DelayAsync(pause);
                tools.Start(member);
                await tools.ReadyAsync(member);
                var readyAt = world.Routines.Now;
                await tools.UntilAsync(static () => "no time", () => member.Process!.Life.TimeOfDay.Read() is not null);
                waits.Add((int)(world.Routines.Now - readyAt).TotalMilliseconds);
            }
            Assert.True(waits.Max() <= 550, $"milliseconds after being ready: {string.Join(", ", waits)}");
        });
}
