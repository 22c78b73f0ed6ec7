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

    public static Increase Between(long[] small, long[] large, Counter[] counters) => counters
        .Select(counter => new Increase(counter, small[(int)counter], large[(int)counter]))
        .MaxBy(static increase => increase.Factor)!;

    public override string ToString() => $"{Counter} {Small} -> {Large}, factor {Factor:F2}";
}

/// <summary>How one request grows in one dimension.</summary>
/// <param name="Work">The increase among all counters.</param>
/// <param name="Output">The increase among the bytes that members send to each other or write to their disks.</param>
internal sealed record Increases(Increase Work, Increase Output)
{
    public static Increases Between(string row, long[] small, long[] large)
    {
        // The writes of an idle hour or a restart belong to its row for local work.
        Counter[] output = GrowthRun.IsPeriod(row) ? [Counter.SentBytes] : [Counter.SentBytes, Counter.WrittenBytes];
        return new(Increase.Between(small, large, Enum.GetValues<Counter>()), Increase.Between(small, large, output));
    }

    public override string ToString() => Work == Output ? $"{Work}" : $"{Work}; {Output}";
}

/// <summary>The factors that each word allows. They overlap, so that a row at the border keeps its word.</summary>
internal sealed record Bounds(double FlatMax, double LinearMin)
{
    public const string Flat = "flat";
    public const string Local = "local";
    public const string Linear = "linear";
    public const string Unmeasured = "unmeasured";

    /// <summary>It leaves room for sorting, and for buffers that double.</summary>
    private const double LinearMax = 2 * GrowthRun.Factor;

    /// <summary>An idle hour and a restart consist mostly of heartbeats, so a smaller factor shows growth.</summary>
    public static Bounds Of(string row) => GrowthRun.IsPeriod(row) ? new(1.2, 1.1) : new(2, 1.5);

    public bool Allow(string word, Increases? found) => word switch
    {
        Flat => found?.Work.Factor <= FlatMax,
        Local => IsLinear(found?.Work) && found?.Output.Factor <= FlatMax,
        Linear => IsLinear(found?.Work) && IsLinear(found?.Output),
        Unmeasured => found is null,
        _ => false,
    };

    public string WordFor(Increases? found) =>
        Array.Find([Flat, Local, Linear, Unmeasured], word => Allow(word, found)) ?? "worse than linear";

    private bool IsLinear(Increase? increase) => increase?.Factor >= LinearMin && increase.Factor <= LinearMax;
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
            if (costs.Count != 0 && costs.Count != 1 + table.Columns.Length)
            {
                // Otherwise two costs of the small size could be compared, and the row would look flat.
                yield return $"{name} needs exactly one probe at each size.";
                continue;
            }
            var bounds = Bounds.Of(name);
            foreach (var (column, dimension) in table.Columns.Index())
            {
                var increase = IncreaseOf(name, costs, column);
                if (!bounds.Allow(words[column], increase))
                {
                    yield return $"{name} is {bounds.WordFor(increase)} in the {dimension}, "
                        + $"but its row says {words[column]} ({increase?.ToString() ?? "no probe"}).";
                }
            }
        }
    }

    public static Increases? IncreaseOf(string row, List<long[]> costs, int column) =>
        costs.Count == 0 ? null : Increases.Between(row, costs[0], costs[column + 1]);
}
