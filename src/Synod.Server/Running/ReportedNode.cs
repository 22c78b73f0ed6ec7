using Synod.Engine.Lifecycle;
using Synod.Hosting;

namespace Synod.Server.Running;

/// <summary>
/// Tells the service manager about the node of this process. With discovery there is no node while the process looks
/// for its cluster, at the first start and after a removal. The reports continue during that time.
/// </summary>
internal sealed class ReportedNode(ServiceManager manager) : IAsyncDisposable
{
    private readonly CancellationTokenSource _ends = new();
    private volatile NodeHost? _node;
    private volatile string? _search;
    private Task? _reports;

    /// <summary>The process waits for other instances.</summary>
    public void Waits(string reason)
    {
        _search = $"waiting for other members: {reason}";
        Begin();
    }

    /// <summary>The node has started.</summary>
    public void Runs(NodeHost node)
    {
        (_node, _search) = (node, null);
        Begin();
    }

    /// <summary>The node has ended, and the process looks for its cluster again.</summary>
    public void StartsAgain() => _node = null;

    /// <summary>Ends the reports with the one that the process stops.</summary>
    public async Task StopAsync()
    {
        if (_reports is not null && !_ends.IsCancellationRequested)
        {
            await _ends.CancelAsync().ConfigureAwait(false);
            await _reports.ConfigureAwait(false);
            manager.ReportStopping();
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await StopAsync().ConfigureAwait(false);
        _ends.Dispose();
    }

    private void Begin() => _reports ??= new ServiceReports(
        manager, () => _node?.OwnState.Phase == NodePhase.Ready, () => _node?.TimeSinceProgress ?? TimeSpan.Zero,
        TimeProvider.System)
    {
        Detail = () => (_node is { HasLeader: true } node
            ? node.OwnState.ToString()
            : _search ?? _node?.Store.Membership.FoundingObstacle)?.ReplaceLineEndings(" "),
    }.RunAsync(_ends.Token);
}
