using Microsoft.Extensions.Logging;
using Synod.Engine.Groups;
using Synod.Engine.Lifecycle;
using Synod.Node.Limits;
using Synod.Node.Logging;
using Synod.Node.Machines;
using Synod.Storage.Journals;

namespace Synod.Node.Stores;

/// <summary>
/// The stores of a node. It opens those of the settings at the start, and those of the catalogue when they appear. It
/// tells group 0 what they lack, and stops them together.
/// </summary>
internal sealed class HostedStores(StoreContext context) : IAsyncDisposable
{
    private static readonly TimeSpan OpenAgainAfter = TimeSpan.FromSeconds(10);

    /// <summary>An idle journal marks its end as synced. Without that mark, the next start repairs the end.</summary>
    private static readonly TimeSpan MarkWithin = 3 * new JournalOptions().IdleBeforeMark;

    private readonly ILogger _log = context.Setup.Log;
    private readonly Loops _loops = new(context.Machine, e => context.Fault.ThreadFailed("stores", e));
    private readonly Lock _adding = new();

    /// <summary>The keys come first.</summary>
    private volatile Entry[] _open = [new(StoreName.Keys, context.Keys)];

    /// <summary>Stores of the catalogue that this node cannot run, with the reason.</summary>
    private volatile StoreStatus[] _absent = [];

    /// <summary>The stores without a log that the directory had at the start.</summary>
    private StoreName[] _onDisk = [];
    private Meters? _meters;
    private bool _isStarted;
    private bool _isStopped;

    public sealed record Entry(StoreName Name, IHostedStore Store);

    /// <summary>The stores that are open, with their names. Reading them allocates nothing.</summary>
    public ReadOnlySpan<Entry> Entries => _open;

    public IEnumerable<IHostedStore> All => _open.Select(static entry => entry.Store);

    /// <summary>The store beside the keys whose files were being opened when the start failed, or null.</summary>
    public StoreName? Opening { get; private set; }

    /// <summary>The status of this node's copy of every store of the cluster, the keys first.</summary>
    public IEnumerable<StoreStatus> Statuses =>
        NodeStores.Statuses(context.Board, Stalls.AddTo(context.Keys.Status), Held(), _absent);

    public StallWatch Stalls { get; } = new(context);

    /// <summary>The open store with this name; null if there is none.</summary>
    public IHostedStore? Find(StoreName name) => Array.Find(_open, entry => entry.Name == name)?.Store;

    /// <summary>Recovers the keys, and opens the stores of the settings. It starts no thread.</summary>
    public async Task OpenAsync(CancellationToken cancellation)
    {
        await context.Keys.RecoverAsync(cancellation);
        foreach (var kind in StoreKinds.All)
        {
            kind.FinishRemoval(context.Machine.Files, context.Settings.DataDirectory);
        }
        _onDisk = [.. context.Setup.StoresOnDisk.Where(static store => !store.HasLog)];
        foreach (var plan in context.Setup.Stores)
        {
            Opening = plan.Name;
            var opened = await plan.OpenAsync(context, cancellation);
            _open = [.. _open, new Entry(plan.Name, opened)];
        }
        Opening = null;
        foreach (var off in _onDisk.Where(name => Find(name) is null))
        {
            _log.StoreIsOff(off.Text);
        }
        context.Board.ListChanged += () => Array.ForEach(_open, static entry => entry.Store.Wake());
        Report();
    }

    /// <summary>Publishes the metrics of the stores, also of later ones. Call it before the start.</summary>
    public void Measure(Meters meters)
    {
        _meters = meters;
        Array.ForEach(_open, entry => entry.Store.Measure(meters));
    }

    public void Start()
    {
        _isStarted = true;
        Array.ForEach(_open, static entry => entry.Store.Start());
        _loops.RepeatShort(context.Settings.HeartbeatInterval / 2, () =>
        {
            _ = context.Keys.Status; // This begins its read, so that the first probe need not wait for it.
            Stalls.Look(_open);
        });
        _loops.RepeatShort(context.Settings.HeartbeatInterval, Report);
        _loops.RepeatIf(context.Settings.HeartbeatInterval, DifferFromCatalogue, FollowCatalogueAsync);
    }

    /// <summary>Acknowledges nothing from now on. The keys stop last, because the others follow them.</summary>
    public void Stop()
    {
        lock (_adding)
        {
            _isStopped = true;
            foreach (var store in All.Reverse())
            {
                store.Stop();
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        Stop();
        await _loops.DisposeAsync();
        if (_isStarted)
        {
            await context.Machine.DelayAsync(MarkWithin);
        }
        foreach (var store in All.Reverse())
        {
            await store.DisposeAsync();
        }
    }

    /// <summary>
    /// The stores beside the keys. Those without a log count if they are on the disk, although they do not run.
    /// Otherwise the members could change without them, and the new voters would later form a quorum without the data.
    /// </summary>
    private List<StoreStatus> Held()
    {
        var running = All.Skip(1).Select(store => Stalls.AddTo(store.Status));
        return [.. running.UnionBy(_onDisk.Select(StoreStatus.Unsupported), static status => status.Store)];
    }

    private void Report()
    {
        var needsLogin = context.Keys.NeedsLogin;
        var held = Held().Select(status => RemovedPlanOf(status.Store) is null ? status : status.AsRemoved());
        var all = held.UnionBy(
            context.Setup.Removed.Select(static plan => StoreStatus.Deleted(plan.Name)), static each => each.Store);
        context.Board.Report([.. all.Select(status => status with { NeedsLogin = needsLogin })]);
    }

    private bool DifferFromCatalogue()
    {
        var catalogue = context.Board.Catalogue;
        return Unwanted(catalogue).Any() || Lacking(catalogue).Any();
    }

    private IEnumerable<(StoreName Name, IRemovableStore Store)> Unwanted(StoreCatalogue catalogue)
    {
        foreach (var plan in context.Setup.Removed)
        {
            if (Find(plan.Name) is IRemovableStore store && context.Board.List is { } list
                && catalogue.IsRemovedByAll(plan.Name, list))
            {
                yield return (plan.Name, store);
            }
        }
    }

    private IEnumerable<StoreName> Lacking(StoreCatalogue catalogue) =>
        NodeStores.Wanted(context.Board)
            .Where(name => Find(name) is null && (RemovedPlanOf(name) is null || catalogue.IsInUse(name)));

    private async Task FollowCatalogueAsync(CancellationToken cancellation)
    {
        var catalogue = context.Board.Catalogue;
        foreach (var (name, store) in Unwanted(catalogue))
        {
            await RemoveAsync(name, store);
        }
        foreach (var name in Lacking(catalogue))
        {
            if (!Array.Exists(_open, entry => StoreKinds.Collide(entry.Name, name))
                && (RemovedPlanOf(name) ?? context.Setup.Standby(name)) is { } plan)
            {
                await AddAsync(plan, cancellation);
            }
            else
            {
                SetAbsent(StoreStatus.Unsupported(name));
            }
        }
    }

    private StorePlan? RemovedPlanOf(StoreName name) => context.Setup.Removed.FirstOrDefault(plan => plan.Name == name);

    private async Task RemoveAsync(StoreName name, IRemovableStore store)
    {
        lock (_adding)
        {
            _open = Array.FindAll(_open, entry => entry.Store != store);
        }
        await store.RemoveAsync();
        _log.StoreRemoved(name.Text);
    }

    private async Task AddAsync(StorePlan plan, CancellationToken cancellation)
    {
        IHostedStore store;
        try
        {
            store = await plan.OpenAsync(context, cancellation);
        }
#pragma warning disable CA1031 // The exception is logged and shown as the status, and the other stores continue.
        catch (Exception e) when (e is not OperationCanceledException)
#pragma warning restore CA1031
        {
            SetAbsent(new StoreStatus(plan.Name, StoreCondition.Absent, $"cannot be opened: {e.Message}"));
            await context.Machine.DelayAsync(OpenAgainAfter, cancellation);
            return;
        }
        if (_meters is not null)
        {
            store.Measure(_meters);
        }
        lock (_adding)
        {
            _open = [.. _open, new Entry(plan.Name, store)];
            if (_isStopped)
            {
                store.Stop();
            }
            store.Start();
        }
        _log.StoreAdded(plan.Name.Text);
        _log.Shares(context.Limits.Ledger);
    }

    private void SetAbsent(StoreStatus status)
    {
        if (!_absent.Contains(status))
        {
            _absent = [.. _absent.Where(other => other.Store != status.Store).TakeLast(SharedLinks.GroupsMax), status];
            _log.StoreIsAbsent(status.Store.Text, status.Problem);
        }
    }
}
