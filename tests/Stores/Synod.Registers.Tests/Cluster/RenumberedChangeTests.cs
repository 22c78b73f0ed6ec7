using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

/// <summary>Lost and late packets make forwarded changes overtake each other, so they get new numbers.</summary>
public sealed class RenumberedChangeTests
{
    private const int Seeds = 150;
    private const int Steps = 600;

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(3)]
    [InlineData(5)]
    public void Each_change_of_a_busy_key_runs_once_and_gets_its_own_outcome(int members)
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            var cluster = new TestCluster(members);
            var appends = AppendWithFaults(cluster, members, new Random(seed));
            var text = cluster.Read(1, "key")!;

            var words = text.Split(';');
            Assert.Distinct(words);
            foreach (var (word, change) in appends)
            {
                if (change.Failure is null)
                {
                    Assert.StartsWith(change.Outcome, text, StringComparison.Ordinal);
                    Assert.EndsWith($";{word};", change.Outcome, StringComparison.Ordinal);
                }
                else if (change.Failure != RegisterFailure.Unknown)
                {
                    Assert.DoesNotContain(word, words);
                }
            }
        }
    }

    private static List<(string Word, TestChange Change)> AppendWithFaults(
        TestCluster cluster, int members, Random random)
    {
        for (var node = 1; node <= members; node++)
        {
            cluster.Change(node, "key", "set first;");
        }
        var lossPercent = random.Next(15);
        var muted = (From: 0, To: 0);
        cluster.Network.Delay = () => random.Next(20) == 0 ? random.Next(150) : random.Next(3);
        cluster.Network.Passes = (from, to, _) =>
            random.Next(100) >= lossPercent && (from.Number != muted.From || to.Number != muted.To);
        List<(string Word, TestChange Change)> appends = [];
        for (var step = 0; step < Steps; step++)
        {
            if (step % 60 == 0)
            {
                muted = (random.Next(members) + 1, random.Next(members) + 1);
            }
            var node = random.Next(members) + 1;
            if (random.Next(4) == 0)
            {
                appends.Add(($"{step}", cluster.Begin(node, "key", $"append {step};")));
            }
            else if (random.Next(4) == 0)
            {
                cluster.Begin(node, "key", "get"); // It writes nothing, so its second attempt is overtaken.
            }
            cluster.Step();
        }
        cluster.Network.Passes = static (_, _, _) => true;
        cluster.Run(() => appends.TrueForAll(static append => append.Change.HasEnded));
        cluster.Pass(milliseconds: 300);
        return appends;
    }
}
