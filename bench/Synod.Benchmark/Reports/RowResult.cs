using Synod.Benchmark.Servers;

namespace Synod.Benchmark.Reports;

/// <summary>The median rate of one system, and what one operation has cost.</summary>
internal sealed record Figures(string System, double Rate, Usage Cost);

/// <param name="Name">Of the row.</param>
/// <param name="Ours">Null if Synod has failed.</param>
/// <param name="Peer">The fastest peer.</param>
/// <param name="Failures">Of all systems.</param>
internal sealed record RowResult(string Name, Figures? Ours, Figures? Peer, IReadOnlyList<string> Failures)
{
    public double? Ratio => Ours?.Rate / Peer?.Rate;
}
