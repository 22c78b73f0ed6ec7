using Synod.Hosting.Backup;
using Synod.Node.Backup;
using Synod.Node.Checkup;
using Synod.Node.Cluster;
using Synod.Node.Logging;
using Synod.Node.Machines;
using Synod.Node.Proofs;
using Synod.Node.Stores;
using Synod.Node.Stores.Keys;

namespace Synod.Node;

/// <summary>
/// A node with all its stores, as <see cref="NodeOpening"/> returns it. The owner calls <see cref="Start"/>, and at the
/// end <see cref="LeaveAsync"/>. Disposal writes what is in memory to the journals, and closes files and links.
/// </summary>
internal sealed class NodeLife : IAsyncDisposable
{
    private readonly MemberDiscovery _discovery;
    private readonly OpenParts _parts;
    private readonly NodeBackup _backup;
    private Task? _votesTransferred;
    private bool _hasWarned;

    public NodeLife(StoreContext context, HostedStores stores, MemberDiscovery discovery, OpenParts parts)
    {
        (Context, Stores, _discovery, _parts) = (context, stores, discovery, parts);
        Proofs = parts.Add(new NodeProofs(context, stores));
        context.Board.Proofs = Proofs;
        Health = new NodeHealth(context, stores, Proofs);
        context.RefreshProofs = () => Health.Refreshed();
        context.Links.Proofs.Standings.Set(
            context.Directory.Record.Node, new(context.Settings.LeaderPriority, IsDrained: false));
        TimeOfDay = new TimeOfDay(context);
        Checkup = new NodeCheckup(context, stores.Stalls, Health, TimeOfDay);
        Drains = parts.Add(new Drains(context, new OwnDrain(context, stores, Proofs, Health, Checkup)));
        context.Links.Reports.Start(Health.OwnReports, Checkup.ReportedFacts, () =>
        {
            Health.Silent.Look();
            Proofs.RenewIfSlow();
            context.Links.Proofs.SendStanding();
            Checkup.LogClocks();
            TimeOfDay.Compare();
        });
        _backup = new NodeBackup(context, stores, Health);
    }

    public StoreContext Context { get; }

    public HostedStores Stores { get; }

    public NodeProofs Proofs { get; }

    public Drains Drains { get; }

    public NodeHealth Health { get; }

    public NodeCheckup Checkup { get; }

    public TimeOfDay TimeOfDay { get; }

    /// <summary>Whether the node is ready, has all stores, and writes no backup now.</summary>
    public bool CanBackUp => _backup.CanBegin;

    public KeysStore Keys => Context.Keys;

    /// <summary>Completes with the reason when the node has stopped serving because of a fault.</summary>
    public Task<string> Faulted => Context.Fault.Reason;

    /// <summary>With discovery: whether the node has no place in a cluster, which its next start finds.</summary>
    public bool MayStartAgain => _discovery.Instances?.MayStartAgain == true;

    /// <summary>Publishes the metrics of the node and of each store, until the result is disposed.</summary>
    public Meters Measure(object scope)
    {
        var meters = new Meters(scope);
        Health.Measure(meters);
        Checkup.Measure(meters);
        Context.Journals.Measure(meters);
        Stores.Measure(meters);
        return meters;
    }

    public void Start()
    {
        WarnOfFounding();
        Context.Board.ListChanged += WarnOfFounding;
        Stores.Start();
        Proofs.Start();
        Drains.Start();
    }

    /// <inheritdoc cref="NodeBackup.WriteAsync(Stream, CancellationToken)"/>
    public Task<BackupSummary> BackupAsync(Stream destination, CancellationToken cancellation) =>
        _backup.WriteAsync(destination, cancellation);

    /// <summary>With discovery: waits until other members have this node's votes. Only the first call counts.</summary>
    public Task TransferVotesAsync(CancellationToken cancellation = default) => _votesTransferred ??=
        _discovery.Instances?.TransferVotesAsync(Health.ReportsOf, cancellation) ?? Task.CompletedTask;

    /// <summary>Lets other members vote and lead, while the node still serves its clients.</summary>
    public async Task LeaveAsync()
    {
        await (Faulted.IsCompleted ? Task.CompletedTask : TransferVotesAsync());
        await Task.WhenAll(Stores.All.Select(static store => store.TransferLeadershipAsync()));
        await _discovery.DisposeAsync();
    }

    public ValueTask DisposeAsync() => _parts.DisposeAsync();

    private void WarnOfFounding()
    {
        if (!_hasWarned && Health.CanFoundAgain)
        {
            _hasWarned = true;
            Context.Setup.Log.CanFoundAgain();
        }
    }
}
