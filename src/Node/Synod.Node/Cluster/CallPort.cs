using Synod.Engine.Lifecycle;
using Synod.Node.Directories;
using Synod.Node.Limits;
using Synod.Node.Machines;

namespace Synod.Node.Cluster;

/// <summary>
/// The peer port of a node that has no place yet. Its settings and its old files can name only former members, or none,
/// but the present members call each one that they miss.
/// </summary>
/// <param name="setup">The node.</param>
/// <param name="isWanted">Whether the node can join the cluster of a caller.</param>
internal sealed class CallPort(NodeSetup setup, Func<ClusterReport, bool> isWanted) : IAsyncDisposable
{
    private IMemberLinks? _links;
    private volatile ClusterReport? _report;

    /// <summary>The last wanted report of a caller, or null.</summary>
    public ClusterReport? Report => _report;

    /// <summary>Opens links without other members, unless they are open.</summary>
    public void Open()
    {
        if (_links is not null)
        {
            return;
        }
        var record = NodeDirectory.NewRecord(setup.Machine, setup.Settings);
        var memory = new MemoryBudget(setup.Machine.MemoryBytes);
        _links = setup.Network.OpenLinks(
            new LinkSettings(record.Name, record, memory, static () => { }, static () => { }, Take));
        _links.SetMembers([setup.Settings.Founders.Single(founder => founder.Id == record.Node)]);
        _links.Start();
    }

    public ValueTask DisposeAsync() => _links?.DisposeAsync() ?? ValueTask.CompletedTask;

    private byte[] Take(byte[] inquiry)
    {
        if (ClusterReport.Read(inquiry) is { } report && isWanted(report))
        {
            _report = report;
        }
        return [];
    }
}
