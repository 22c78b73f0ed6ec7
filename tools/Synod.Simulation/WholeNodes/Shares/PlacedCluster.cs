using Synod.Blobs;
using Synod.Blobs.Chunks;
using Synod.Blobs.Ledger;
using Synod.Blobs.Placement;
using Synod.Engine.Lifecycle;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Files;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.WholeNodes.Shares;

/// <summary>
/// Whole nodes that keep three copies of each chunk, with their clients, judges and an operator's steps.
/// </summary>
internal sealed class PlacedCluster
{
    private static readonly TimeSpan ReplaceAfter = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan CollectInterval = TimeSpan.FromSeconds(4);

    /// <param name="seed">Decides everything.</param>
    /// <param name="machines">The most members at one time.</param>
    public PlacedCluster(ulong seed, int machines)
    {
        var chance = new Chance(seed ^ 0x54A2E);
        World = new NodeWorld(seed, options: new NodeWorldOptions
        {
            Machines = machines,
            IsWindows = seed % 2 == 0,
            Blobs = new BlobOptions { CollectInterval = CollectInterval },
        });
        Tools = new OperatorTools(World, chance.Fork());
        Judge = new CopyJudge(World, () => Tools.List);
        Content = new ContentClients(World, Judge, Members, chance.Fork());
        Operator = new TrustingOperator(this, chance.Fork());
        Judge.Needed = () => Content.Needed;
        World.TuneObjects = (machine, given) =>
            Judge.Watch(machine, given with { Disk = new SlowChunkDisk(machine, given.Disk, SlowDisks) });
        foreach (var machine in World.Machines)
        {
            machine.Placement = new PlacementOptions { Copies = ContentCopies.Three, ReplaceAfter = ReplaceAfter };
        }
    }

    public NodeWorld World { get; }

    public OperatorTools Tools { get; }

    public CopyJudge Judge { get; }

    public ContentClients Content { get; }

    public TrustingOperator Operator { get; }

    /// <summary>A pass on these disks makes no progress, so a move to them lasts.</summary>
    public HashSet<NodeDisk> SlowDisks { get; } = [];

    /// <summary>Whether a holder has yet to fetch its share of the leader's layout.</summary>
    public bool IsMoving => View is { Layout: { } layout } view && layout.Holders.Any(
        holder => view.ReportOf(holder.Id)?.Progress.PassedUnder is { } passed && passed != layout.Number);

    public List<NodeMachine> Members => Tools.Members;

    /// <summary>What the leader knows; null if there is none.</summary>
    public PlacementView? View => Leader?.Find(StoreName.Objects)?.Blobs!.Placement.View;

    /// <summary>The disks that the content can lose according to the leader; null if there is none.</summary>
    public int? FailuresTolerated => Leader?.Life.Health.Refreshed().Content?.FailuresTolerated;

    private NodeProcess? Leader => Members.Select(static member => member.Reachable)
        .FirstOrDefault(static process => process?.Keys.Node.Status is { } status && status.Leader == status.Self);

    public bool IsVoter(NodeMachine member) =>
        Tools.List!.Members.Any(m => m.Name == member.Settings.Name && m.IsVoter);

    public async Task FoundAsync(bool discovers = false)
    {
        World.Stores.Add(StoreName.Objects);
        await Tools.FoundAsync(discovers: discovers);
        await Tools.RetryAsync("no bucket", async () => Members[0].Reachable?.Find(StoreName.Objects)?.Blobs is { } node
            && await StoreCalls.TryAsync<object>(async () =>
                (await node.Catalog.UpdateBucketAsync(
                    StoreCalls.Bucket.Name, static _ => StoreCalls.Bucket))!) is not null);
        World.Routines.Start(Judge.RunAsync);
    }

    public async Task JoinAsync(int learners)
    {
        for (; learners > 0; learners--)
        {
            await Tools.AddLearnerAsync();
        }
    }

    /// <summary>Adds learners that fetch nothing until <see cref="SlowDisks"/> is cleared.</summary>
    public async Task JoinSlowlyAsync(int learners)
    {
        for (; learners > 0; learners--)
        {
            SlowDisks.Add((await Tools.AddLearnerAsync()).Disk);
        }
    }

    /// <summary>Removes a member, and discards its disk as soon as the cluster has dropped it.</summary>
    public async Task RemoveAsync(NodeMachine member)
    {
        await Tools.RemoveAsync(member);
        await Tools.AwaitRemovalAsync();
        member.Stop();
        member.Wipe();
    }

    /// <summary>Stops a member, and loses its disk.</summary>
    public void Destroy(NodeMachine member)
    {
        member.Stop();
        Judge.Excuse(member.Disk);
        member.Wipe();
    }

    /// <summary>Restarts the members one by one with another setting.</summary>
    public async Task SetCopiesAsync(ContentCopies copies)
    {
        World.Machines.ToList().ForEach(machine => machine.Placement = machine.Placement with { Copies = copies });
        foreach (var member in Tools.Shuffled())
        {
            await member.TerminateAsync();
            Tools.Start(member);
            await Tools.ReadyAsync(member);
        }
        await Tools.UntilAsync(() => $"the cluster does not take {copies}", () => View?.Roll.Copies == copies);
    }

    /// <summary>
    /// Waits until the status says that every running member has its share, and that nothing is at risk.
    /// </summary>
    public async Task SettleAsync()
    {
        // The leader needs some seconds to notice a member that has lost its power.
        await World.Routines.DelayAsync(6000);
        await Tools.UntilAsync(
            () => $"the content does not settle ({Describe()})",
            () => View is { Layout: { } layout } view && FailuresTolerated == layout.Copies - 1
                && layout.Holders.All(holder => view.ReportOf(holder.Id)?.Progress.IsCompleteUnder(layout) == true)
                && view.NextLayout() is null
                && Members.TrueForAll(static member => member.IsReady || !member.IsOn));
        Judge.ForgetExcused();
        Judge.Judge(Content.Needed, "when the content has settled");
    }

    /// <summary>
    /// At rest, every object must be readable, and each disk must have exactly the chunks that it owns.
    /// </summary>
    public async Task AuditAsync()
    {
        Content.Rest = true;
        await Tools.RestClientsAsync();
        await Tools.UntilAsync(static () => "a request never ends", () => Content.AreIdle);
        await Tools.RetryAsync("the objects cannot be read", () => Content.AuditAsync(Members[^1]));
        await Tools.AuditAsync(Members[^1]);
        var needed = Content.Needed.Concat(World.Clients.AllKeys
            .Where(static key => key.Store == StoreName.Objects && key.Newest != 0)
            .Select(static key => ChunkId.Of(BitConverter.GetBytes(key.Newest)))).ToHashSet();
        await Tools.UntilAsync(
            () => $"{Members.Find(m => !HasExactlyItsShare(m))} has not just its share ({Describe()})",
            () => Members.TrueForAll(HasExactlyItsShare));
        (Content.Rest, World.Clients.Rest) = (false, false);

        bool HasExactlyItsShare(NodeMachine member) => View?.Layout is { } layout && member.Reachable is { } process
            && Judge.ChunksOn(member).SetEquals(needed.Where(id => layout.OwnersOf(id).Contains(process.Record.Node)));
    }

    /// <summary>
    /// All disks are lost, and the founders of a new cluster restore their shares. Clients must rest.
    /// </summary>
    public async Task RestoreAsync(int founders)
    {
        byte[]? backup = null;
        await Tools.RetryAsync(
            "no backup succeeds", async () => Members.Find(IsVoter) is { IsReady: true, Process: { } source }
            && (backup = await source.CallAsync(ClusterChanges.BackUpAsync)) is not null);
        Members.ForEach(Destroy);
        (World.Options.Founders, World.Clients.Origin) = (founders, null);
        await Tools.FoundAsync(founder =>
        {
            new OfflineTool(founder).Restore(backup!);
            founder.Placement = founder.Placement with { Copies = ContentCopies.Unset }; // The restore remembers it.
        });
    }

    private static string Describe(CopyLedger? ledger) => ledger is null ? "no ledger"
        : $"ledger of layout {ledger.Layout}: complete [{string.Join(' ', ledger.Complete)}], "
            + $"doubted [{string.Join(' ', ledger.Doubted)}], skips [{string.Join(' ', ledger.Skips)}]";

    private string Describe() => View is not { } view ? "no leader"
        : $"layout {view.Layout?.Number} of [{string.Join(' ', view.Layout?.Holders.Select(static h => h.Id) ?? [])}]: "
            + string.Join(", ", view.Members.Select(static member => $"{member.Id} {member.Report?.Progress}"))
            + $"; {Describe(view.Ledger?.Ledger)}";
}
