using Synod.Benchmark.Servers;

namespace Synod.Benchmark.Running;

/// <summary>The rows of one interface. Each suite gets new clusters.</summary>
/// <param name="Name">The first word in the names of its rows.</param>
/// <param name="Start">Starts Synod from an executable.</param>
/// <param name="Peers">The systems to compare with.</param>
/// <param name="Rows">In the order in which they run.</param>
internal sealed record Suite(string Name, Func<Site, string, Cluster> Start, Peer[] Peers, IReadOnlyList<Row> Rows)
{
    /// <summary>Whether Synod runs inside copies of this program, so that no other build can take its place.</summary>
    public bool IsEmbedded { get; init; }

    public string NameOf(Row row) => $"{Name} {row.Name}";
}
