using System.Text.RegularExpressions;
using Synod.Benchmark.Running;

namespace Synod.Benchmark.Rows;

internal static class Suites
{
    public static Suite[] All { get; } =
    [
        EtcdRows.Suite, RedisRows.Suite, ZooKeeperRows.Suite, S3Rows.Suite, ZeoRows.Suite, ZeroMqRows.Suite,
        ClientRows.Suite, ObjectRows.Suite, EmbeddedRows.Keys, EmbeddedRows.Registers, CommandRows.Suite,
        UndoRows.Suite,
    ];

    /// <summary>The suites with only those rows whose names match.</summary>
    public static List<Suite> Select(Regex pattern)
    {
        List<Suite> selected =
        [
            .. All.Select(suite =>
                suite with { Rows = [.. suite.Rows.Where(row => pattern.IsMatch(suite.NameOf(row)))] })
                .Where(static suite => suite.Rows.Count > 0),
        ];
        return selected.Count > 0 ? selected : throw new BenchmarkException("no row has such a name; see --list");
    }
}
