namespace Synod.Simulator.Growth;

/// <summary>The counter that grows most between a size and ten times that size.</summary>
internal sealed record Increase(Counter Counter, long Small, long Large)
{
    public double Factor => (double)(Large + Noise) / (Small + Noise);

    /// <summary>So much work can differ by chance, such as one more packet or sector.</summary>
    private long Noise => Counter switch
    {
        Counter.SentBytes => 2_000,
        Counter.Calls => 4_000,
        Counter.LoopRounds => 600,
        _ => 65_536,
    };

    public static Increase Between(long[] small, long[] large) => Enum.GetValues<Counter>()
        .Select(counter => new Increase(counter, small[(int)counter], large[(int)counter]))
        .MaxBy(static increase => increase.Factor)!;

    public override string ToString() => $"{Counter} {Small} -> {Large}, factor {Factor:F2}";
}

/// <summary>The factors that each word allows. They overlap, so that a row at the border keeps its word.</summary>
internal sealed record Bounds(double FlatMax, double LinearMin)
{
    public const string Flat = "flat";
    public const string Linear = "linear";
    public const string Unmeasured = "unmeasured";

    /// <summary>It leaves room for sorting, and for buffers that double.</summary>
    private const double LinearMax = 2 * GrowthRun.Factor;

    /// <summary>An idle hour and a restart consist mostly of heartbeats, so a smaller factor shows growth.</summary>
    public static Bounds Of(string row) => GrowthRun.IsPeriod(row) ? new(1.2, 1.1) : new(2, 1.5);

    public bool Allow(string word, double? factor) => word switch
    {
        Flat => factor <= FlatMax,
        Linear => factor >= LinearMin && factor <= LinearMax,
        Unmeasured => factor is null,
        _ => false,
    };

    public string WordFor(double? factor) =>
        Array.Find([Flat, Linear, Unmeasured], word => Allow(word, factor)) ?? "worse than linear";
}

/// <summary>Compares the costs of a suite with the words of its table.</summary>
internal static class GrowthJudge
{
    public static IEnumerable<string> Judge(GrowthTable table, Dictionary<string, List<long[]>> measured)
    {
        foreach (var name in table.Rows.Keys.Except(measured.Keys))
        {
            yield return $"{name} has a row, but neither the product nor the suite has it.";
        }
        foreach (var (name, costs) in measured)
        {
            if (!table.Rows.TryGetValue(name, out var words))
            {
                yield return $"{name} needs {(costs.Count == 0 ? "a probe in its suite, and " : "")}a row.";
                continue;
            }
            var bounds = Bounds.Of(name);
            foreach (var (column, dimension) in table.Columns.Index())
            {
                var increase = IncreaseOf(costs, column);
                if (!bounds.Allow(words[column], increase?.Factor))
                {
                    yield return $"{name} is {bounds.WordFor(increase?.Factor)} in the {dimension}, "
                        + $"but its row says {words[column]} ({increase?.ToString() ?? "no probe"}).";
                }
            }
        }
    }

    public static Increase? IncreaseOf(List<long[]> costs, int column) =>
        costs.Count == 0 ? null : Increase.Between(costs[0], costs[column + 1]);
}
