using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Engine.Requests;
using Synod.Simulation.WholeNodes;
using static Synod.Simulation.Tests.LedCluster;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>All lines are too narrow for the writes, so a leader tries a successor that can do no better.</summary>
[Trait("Category", "Slow")]
public sealed class OverloadedReadTests
{
    private const int Seconds = 36;

    /// <summary>A follower that needs its whole line for new decrees never catches up, so it answers no read.</summary>
    [Theory]
    [InlineData(180_000, false, 2, 0)]
    [InlineData(360_000, false, 2, 0)]
    [InlineData(170_000, true, 3, 0)]
    [InlineData(360_000, true, 1, 1)] // The slots that a leader inherits fill its lines for two seconds.
    public void Reads_go_on_when_the_leadership_moves_over_full_lines(
        int bytes, bool doAllWrite, int readersMin, int badSecondsMax) =>
        Run(async cluster =>
        {
            var elections = cluster.Elections;
            var follower = cluster.OtherThan(cluster.Leader);
            cluster.Narrow(mbit: 6);
            List<Read> earlier = [];
            var badSeconds = 0;

            for (var second = 0; second < Seconds; second++)
            {
                var reads = cluster.Members.ConvertAll(Read.Begin);
                var entry = doAllWrite ? cluster.Members[second % 3] : follower;
                await cluster.LoadAsync(() => entry, StoreName.Keys, bytes, seconds: 1);
                badSeconds += second > 0 && earlier.Count(static read => read.IsAnswered) < readersMin ? 1 : 0;
                earlier = reads;
            }

            Assert.Equal(elections + 2, cluster.Elections);
            Assert.InRange(badSeconds, 0, badSecondsMax);
        });

    private sealed class Read() : QueryRequest(linearizable: true)
    {
        public bool IsAnswered { get; private set; }

        public static Read Begin(NodeMachine member)
        {
            var read = new Read();
            member.Process!.Find(StoreName.Keys)!.Log!.Submit(read);
            return read;
        }

        public override void Run(IStateMachine state) => IsAnswered = true;

        public override void Fail(Failure failure) => IsAnswered = false;
    }
}
