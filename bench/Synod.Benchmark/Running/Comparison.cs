using System.Diagnostics;
using Synod.Benchmark.Reports;
using Synod.Benchmark.Servers;

namespace Synod.Benchmark.Running;

/// <summary>The settings of a run.</summary>
internal sealed record Plan(string Synod, string? Before, bool IsAlone, int Rounds, double Seconds);

/// <summary>
/// Runs each row on Synod and its peers by turns, because the speed of a machine changes within seconds.
/// </summary>
internal sealed class Comparison(Plan plan, Site site)
{
    private readonly Stopwatch _time = Stopwatch.StartNew();

    public List<RowResult> Run(IReadOnlyList<Suite> suites)
    {
        List<RowResult> results = [];
        var count = suites.Sum(static suite => suite.Rows.Count);
        foreach (var suite in suites)
        {
            Show($"starting the servers for {suite.Name}");
            var clusters = Start(suite);
            foreach (var row in suite.Rows)
            {
                results.Add(Measure(suite.NameOf(row), row, clusters));
                Show($"{results.Count} of {count}: {ResultTable.Summary(results[^1])}");
            }
            site.Clear();
        }
        return results;
    }

    private List<Cluster> Start(Suite suite)
    {
        List<Cluster> clusters = [suite.Start(site, plan.Synod)];
        if (plan.Before is { } before && !suite.IsEmbedded)
        {
            clusters.Add(suite.Start(site, before));
            clusters[^1].Name = "before";
        }
        else if (!plan.IsAlone)
        {
            foreach (var peer in suite.Peers)
            {
                if (peer.Find() is { } program)
                {
                    clusters.Add(peer.Start(site, program));
                }
                else
                {
                    Show($"{peer.Program} was not found, so that peer is left out; see bench/README.md");
                }
            }
        }
        return clusters;
    }

    private RowResult Measure(string name, Row row, List<Cluster> clusters)
    {
        var trials = clusters.ConvertAll(cluster => new Trial(cluster, cluster.IsSynod ? row : row.ForPeer ?? row));
        trials.ForEach(trial => trial.WarmUp(plan.Seconds));
        for (var round = 0; round < plan.Rounds; round++)
        {
            foreach (var trial in round % 2 == 0 ? trials : Enumerable.Reverse(trials))
            {
                trial.Measure(plan.Seconds);
            }
        }
        trials.ForEach(static trial => trial.Dispose());
        return new RowResult(
            name,
            trials[0].Figures,
            trials.Skip(1).Select(static trial => trial.Figures).MaxBy(static figures => figures?.Rate),
            [.. trials.Select(static trial => trial.Failure).OfType<string>()]);
    }

    private void Show(string progress) => Console.Error.WriteLine($@"{_time.Elapsed:mm\:ss} {progress}");
}
