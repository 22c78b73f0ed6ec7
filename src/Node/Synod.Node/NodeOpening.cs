using System.Globalization;
using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Hosting;
using Synod.Node.Backup;
using Synod.Node.Cluster;
using Synod.Node.Directories;
using Synod.Node.Discovery;
using Synod.Node.Limits;
using Synod.Node.Logging;
using Synod.Node.Machines;
using Synod.Node.Stores;
using Synod.Node.Stores.Keys;
using Synod.Node.Stores.Logs;
using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Identity;
using Synod.Storage.Recovery;

namespace Synod.Node;

/// <summary>
/// Takes a node from its settings to the moment before its first turn. It founds, joins or recovers, and it replaces
/// damaged files.
/// </summary>
internal sealed class NodeOpening(NodeSetup setup, OpenParts parts)
{
    private readonly NodeFault _fault = new(setup.Log);
    private readonly ClusterInquiry _inquiry = new(setup);

    /// <summary>The store in which the attempt has ended; null if that was in the keys, or before them.</summary>
    private StoreName? _endedIn;

    /// <summary>Whether the directory names no other member that could refill it. A joining one cannot.</summary>
    private bool _isAlone;

    /// <exception cref="NodeStartException">The node cannot start. Its operator can remove the reason.</exception>
    public static async Task<NodeLife> RunAsync(NodeSetup given, CancellationToken cancellation)
    {
        try
        {
            NewDirectory.RefuseUnfinished(given.Machine.Files, given.Settings.DataDirectory);
            return await AttemptAsync(given, cancellation);
        }
        catch (Exception e) when (e is DirectoryRefusedException or JournalRefusedException or StateStorageException)
        {
            throw new NodeStartException(e.Message, e); // Each of these messages is one line for the operator.
        }
        catch (Exception e) when (DiskErrors.IsFailure(e))
        {
            throw new NodeStartException(
                $"The data directory {given.Settings.DataDirectory} cannot be used: {e.Message}", e);
        }
    }

    private static async Task<NodeLife> AttemptAsync(NodeSetup given, CancellationToken cancellation)
    {
        var placed = await PlaceAsync(isDamaged: false);
        // Each repair replaces the directory of one log.
        for (var repairsLeft = placed.Stores.Count(static store => store.Name.HasLog) + 1; ; repairsLeft--)
        {
            var parts = new OpenParts();
            var attempt = new NodeOpening(placed, parts);
            try
            {
                if (await attempt.TryOpenAsync(cancellation) is { } life)
                {
                    return life;
                }
                await parts.DisposeAsync();
            }
            catch (JournalRefusedException e) when (
                e.IsDamage && attempt is { _isAlone: true, _endedIn: null } && !placed.AcceptsLostValues)
            {
                // The snapshots may have been rejected only for their values.
                await parts.DisposeAsync();
                placed = placed with { AcceptsLostValues = true };
                repairsLeft++;
            }
            catch (Exception e) when (repairsLeft > 0 && !given.Machine.Files.IsInMemory && DamagedFiles.IsDamage(e))
            {
                await parts.DisposeAsync();
                try
                {
                    await new Refill(placed, attempt._inquiry).BeginDamagedAsync(attempt._endedIn, e, cancellation);
                }
                catch (NodeStartException) when (given.Settings.Discovery is not null)
                {
                    // The members may have moved, or have removed this one. The repair has logged their answers.
                    placed = await PlaceAsync(isDamaged: true);
                }
            }
            catch
            {
                await parts.DisposeAsync();
                throw;
            }
        }

        async Task<NodeSetup> PlaceAsync(bool isDamaged)
        {
            var settings = await DiscoveredStart.RunAsync(given, isDamaged, cancellation);
            return (given with { Settings = settings }).WithStoresOnDisk();
        }
    }

    /// <returns>Null if the node has found members that it did not know. All stores must open again.</returns>
    private async Task<NodeLife?> TryOpenAsync(CancellationToken cancellation)
    {
        var limits = new NodeLimits(setup);
        var files = parts.Add(setup.Machine.Files.Lock(setup.Settings.DataDirectory));
        setup.Network.CheckPorts();
        var directory = await new ClusterJoin(setup, _inquiry).OpenAsync(files, cancellation);
        var epoch = new EpochStart(setup, directory);
        await epoch.RunAsync(_inquiry, cancellation);
        var address = parts.Add(new AddressCheck(setup, _inquiry, directory.Record, _fault));
        await address.RunAsync(cancellation);
        var (context, discovery) = Connect(directory, limits, epoch, address);
        var stores = parts.Add(new HostedStores(context));
        _fault.Raised += stores.Stop;
        try
        {
            await stores.OpenAsync(cancellation);
            context.Links.Peers.Start();
            parts.Add(discovery).Start(context.Keys.Node, context.Links.Peers);
            if (await AwaitOtherMembersAsync(context, discovery, cancellation) is { } changed)
            {
                directory.Save(changed);
                return null;
            }
            // These settings did not found this cluster. With a copied directory, the original may still run.
            var record = directory.Record;
            var hasMoved = record.MemberList.IsEmpty && record.ClusterId != setup.Settings.ClusterId;
            var start = hasMoved ? setup with { MayFound = false } : setup;
            await context.Links.Progress.StartAsync(_inquiry, start, () => discovery.LaterList, cancellation);
            address.Watch(context.Board);
            return new NodeLife(context, stores, discovery, parts);
        }
        finally
        {
            _endedIn = stores.Opening ?? context.Links.Progress.WentBack;
        }
    }

    /// <summary>Builds the links and the keys. Neither reads or sends anything yet.</summary>
    private (StoreContext, MemberDiscovery) Connect(
        NodeDirectory directory, NodeLimits limits, EpochStart epoch, AddressCheck address)
    {
        var (record, settings) = (directory.Record, setup.Settings);
        var list = MemberListCodec.Read(record.MemberList);
        var members = list?.Members.Select(static member => member.ToInitial()).ToList() ?? settings.Founders;
        var own = members.FirstOrDefault(member => member.Id == record.Node)
            ?? throw new NodeStartException(MemberList.RemovedText);
        _isAlone = list?.HasOnlyJoinersBeside(record.Node) ?? members.Count == 1;
        var discovery =
            new MemberDiscovery(setup, own with { Name = settings.Name }, record.Identity, _inquiry, _fault);
        var actors = parts.Add(new LogActors(setup.Machine, setup.Log, _fault.Raise, settings.TurnsInline));
        var firstSlots = new FirstSlots(setup, _inquiry);
        var links = parts.Add(new NodeLinks(setup, record, limits.Memory, actors, Answer, _fault));
        links.Peers.SetMembers(list is null ? members : discovery.Reachable(list));
        var journals = new NodeJournals(setup.Machine, links.Progress, setup.Log);
        var watch = parts.Add(new JournalWatch(StoreName.Keys, journals));
        var keys = new KeysStore(setup, directory, members, limits, actors, links, watch, _fault);
        keys.Observer.MemberListChanged += discovery.Wake;
        var shownId = record.ClusterId.ToString("x", CultureInfo.InvariantCulture); // As etcd's tools print it.
        setup.Log.Starting(settings.Name, record.Node, shownId, directory.Files.Path, setup.Machine.Version);
        var context = new StoreContext(setup, directory, limits, links, journals, keys, _fault)
        {
            FirstSlots = firstSlots,
        };
        return (context, discovery);

        byte[] Answer(byte[] asked) =>
            epoch.Answer(asked) ?? firstSlots.Answer(asked) ?? address.Answer(asked) ?? discovery.Answer(asked);
    }

    /// <returns>The record with the list that a caller has brought; null if the start goes on.</returns>
    private static async Task<DirectoryRecord?> AwaitOtherMembersAsync(
        StoreContext context, MemberDiscovery discovery, CancellationToken cancellation)
    {
        var record = context.Directory.Record;
        if (context.Keys.Node.State.AppliedUpTo == Slot.Zero && record.Members.Count == 0
            && await discovery.AwaitFormerClusterAsync(cancellation) is { } former)
        {
            return JoinRules.AsJoiner(record, former);
        }
        return await discovery.AwaitLaterMembersAsync(cancellation) is { } later
            ? record with { MemberList = MemberListCodec.Write(later) }
            : null;
    }
}
