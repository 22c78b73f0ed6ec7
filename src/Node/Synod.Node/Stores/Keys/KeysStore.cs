using System.Globalization;
using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Lifecycle;
using Synod.KeyValue;
using Synod.Node.Backup;
using Synod.Node.Cluster;
using Synod.Node.Directories;
using Synod.Node.Limits;
using Synod.Node.Logging;
using Synod.Node.Proofs;
using Synod.Node.Stores.Logs;
using Synod.Node.Strength;
using Synod.Storage.Journals;
using Synod.Storage.Values;

namespace Synod.Node.Stores.Keys;

/// <summary>Runs the keys, which are group 0. Their log decides the members, so their fault stops the node.</summary>
internal sealed class KeysStore : IHostedStore, IStoreShortage
{
    private readonly NodeSetup _setup;
    private readonly NodeDirectory _directory;
    private readonly LogActors _actors;
    private readonly LogCopy _copy;

    public KeysStore(
        NodeSetup setup, NodeDirectory directory, IReadOnlyList<InitialMember> members, NodeLimits limits,
        LogActors actors, NodeLinks links, JournalWatch watch, NodeFault fault)
    {
        (_setup, _directory, _actors) = (setup, directory, actors);
        var record = directory.Record;
        var tuned = setup.Machine.Tune(limits.KeysOptions(record, members));
        Options = tuned is { Values: { } values } && setup.AcceptsLostValues
            ? tuned with { Values = values with { AcceptsLoss = true } }
            : tuned;
        Observer = new LogObserver(setup.Loggers.CreateLogger("Synod.Engine"), members, fault.Raise);
        var journal = watch.Attach(directory, limits.Memory.Limit(
            new JournalOptions { Identity = record.Identity, MustExist = record.JournalBegun },
            MemoryBudget.KeysCommandBytesMax));
        var environment = new NodeEnvironment(
            directory.Identity, journal, links.OpenFirst(record.Identity, actors.WakeCore), Observer,
            setup.Machine.NextRandom(), actors.Wakes);
        Service = new KeyValueNode(Options, environment, Observer);
        Node.Membership.Gate.IsInUse = true;
        links.Follow(Node.Membership);
        _copy = new LogCopy(StoreName.Keys, Node);
        Probes = StoreProbes.OfLog(Node);
    }

    /// <summary>The cluster, the members at the start, and the limits.</summary>
    public KeyValueOptions Options { get; }

    public LogObserver Observer { get; }

    /// <summary>Executes the requests of clients.</summary>
    public KeyValueNode Service { get; }

    public StateMachineNode Node => Service.Node;

    public StoreStatus Status => _copy.Check();

    public StoreWork Work => StoreWork.Of(Node);

    public IReadOnlyList<StoreProbe> Probes { get; }

    public bool IsDiskFull => Node.Status.NoSpace is not null;

    /// <summary>Whether clients of all stores must be users.</summary>
    public bool NeedsLogin => Node.State.Store.Access.IsEnabled;

    /// <summary>A restore and a recovery raise it above all revisions of the old cluster.</summary>
    public long CompactedRevision => Node.State.Store.CompactedRevision;

    /// <summary>The time since the core's last turn. It has one at every heartbeat.</summary>
    public TimeSpan TimeSinceProgress => _actors.TimeSinceCoreTurn;

    /// <summary>Keeps the directory's format while authentication is off. Call it before the first turn.</summary>
    public void HoldGateWithoutAuthentication() =>
        Node.Membership.Gate.IsHeld = () => !Service.AppliedAccess.IsEnabled;

    public Task RecoverAsync(CancellationToken cancellation) =>
        LogFiles.RecoverAsync(_setup.Machine, Node, _directory, _setup.Log, cancellation);

    public void Start() => _actors.Start(Node);

    public Task TransferLeadershipAsync() =>
        LeadershipTransfer.RunAsync(_setup.Machine, Node, _setup.Settings.ElectionTimeout);

    public long EstimateBytes() => Math.Max(LogPart.EstimateBytes(Node), Service.Figures.BytesUsed);

    /// <summary>A key whose value is lost is saved as such, and the backup names it.</summary>
    public async Task<string> SaveAsync(ArchiveWriter archive)
    {
        List<string> lost = [];
        var content = await LogPart.SaveAsync(Node, archive, Describe, hasQuota: true);
        foreach (var name in lost.Union(Service.LostKeys.Select(NameOf)))
        {
            archive.Lost.Add(name);
            await archive.WriteAsync(RecordKind.Loss, name);
        }
        return content;

        static string NameOf(ValueName name) => LostContent.KeyPrefix + name.KeyText;

        string Describe(IStateMachine state)
        {
            var store = (OrderedStore)state;
            lost = [.. store.KeysWithoutValue().Select(NameOf)];
            return string.Create(CultureInfo.InvariantCulture, $"revision: {store.CurrentRevision}");
        }
    }

    public void Stop() => Node.Stop();

    public ValueTask DisposeAsync() => new(_actors.StopAsync());
}
