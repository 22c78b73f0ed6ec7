using Synod.Benchmark.Reports;
using Synod.Benchmark.Servers;

namespace Synod.Benchmark.Running;

/// <summary>The rounds of one row on one cluster. After a failure it runs no more, and has no figures.</summary>
internal sealed class Trial(Cluster cluster, Row row) : IDisposable
{
    private readonly List<Round> _rounds = [];
    private ILoad? _load;
    private Usage _usage;

    public string? Failure { get; private set; }

    public Figures? Figures => Failure is null
        ? new Figures(
            cluster.Name,
            _rounds.Select(static round => round.Rate).Order().ElementAt(_rounds.Count / 2),
            _usage / _rounds.Sum(static round => round.Operations))
        : null;

    public void WarmUp(double seconds) => Try(() =>
    {
        _load = cluster.Open(row);
        _load.Run(seconds * cluster.WarmUpRounds);
        cluster.WaitUntilQuiet();
    });

    public void Measure(double seconds) => Try(() =>
    {
        var before = cluster.ReadUsage();
        _rounds.Add(_load!.Run(seconds));

        // Work after the answer, such as the third copy, belongs to this round and must not slow the next one.
        cluster.WaitUntilQuiet();
        _usage += cluster.ReadUsage() - before;
    });

    public void Dispose() => _load?.Dispose();

    private void Try(Action step)
    {
        try
        {
            if (Failure is null)
            {
                step();
            }
        }
        catch (Exception problem)
        {
            // Each library has its own exceptions. The table shows the failure, and the other rows still run.
            Failure = $"{cluster.Name}: {problem.Message}";
        }
    }
}
