using Synod.Blobs.Placement;
using Synod.Engine.Lifecycle;
using Synod.Simulation.Time;

namespace Synod.Simulation.WholeNodes.Shares;

/// <summary>
/// The life of a cluster with three copies of each chunk. It grows from three members, and then members join, leave,
/// die and fill their disks, while clients write and passes collect. A <see cref="TrustingOperator"/> replaces
/// disks, also during moves, slow uploads and changes of members.
/// </summary>
internal sealed class PlacedLife
{
    private const int DrawnEpisodes = 5;
    private const int SpareMachines = 3;

    private readonly Chance _chance;
    private readonly PlacedCluster _cluster;
    private readonly int _size;
    private readonly List<string> _done = [];

    /// <param name="seed">Decides everything.</param>
    /// <param name="size">The number of members to which the cluster grows first.</param>
    public PlacedLife(ulong seed, int size)
    {
        (_chance, _size) = (new Chance(seed ^ 0x91ACE), size);
        _cluster = new PlacedCluster(seed, Math.Max(size, 5) + SpareMachines);
        var (zones, hasEqualDisks) = (_chance.Pick([0, 0, 2, 3, 4]), _chance.OneIn(2));
        foreach (var machine in World.Machines)
        {
            machine.Placement = machine.Placement with
            {
                Zone = zones == 0 ? "" : $"z{machine.Index % zones}",
                CapacityBytes = hasEqualDisks ? null : (long)_chance.Between(1, 4) << 30,
            };
        }
    }

    public NodeWorld World => _cluster.World;

    public PlacedCluster Cluster => _cluster;

    /// <summary>The acknowledged puts for which disks were replaced between the chunks and the commit.</summary>
    public int PutsAcrossNewDisks { get; private set; }

    public string Plan => $"{_size} members: {string.Join(", ", _done)}";

    private List<NodeMachine> Members => _cluster.Members;

    private bool HasSpareMachine => Members.Count < World.Machines.Count;

    public PlacedLife Run()
    {
        World.Run(RunAsync);
        return this;
    }

    private async Task RunAsync()
    {
        var beginsWithout = _chance.OneIn(3);
        foreach (var machine in World.Machines.Where(_ => beginsWithout))
        {
            machine.Placement = machine.Placement with { Copies = ContentCopies.Unset };
        }
        await _cluster.FoundAsync();
        World.Clients.Start(StoreName.Keys);
        World.Clients.Start(StoreName.Objects);
        World.Routines.Start(_cluster.Tools.Accidents.RunAsync);
        _cluster.Content.Start();
        await _cluster.Content.FillAsync(20);
        await (beginsWithout ? _cluster.SetCopiesAsync(ContentCopies.Three) : Task.CompletedTask);
        await RunEpisodeAsync(GrowAsync);
        Func<Task>[] possible =
        [
            JoinAsync, DrainAsync, ReplaceAsync, DieAsync, LoseDiskAsync, FillDiskAsync, PauseAsync, SwitchAsync,
            NewDisksDuringChangeAsync,
        ];
        List<Func<Task>> episodes =
        [
            NewDisksDuringMoveAsync, NewDisksDuringUploadAsync,
            .. Enumerable.Range(0, DrawnEpisodes).Select(_ => _chance.Pick(possible)),
        ];
        foreach (var episode in episodes.OrderBy(_ => _chance.Next()).ToList())
        {
            await RunEpisodeAsync(episode);
        }
        await _cluster.AuditAsync();
    }

    private async Task RunEpisodeAsync(Func<Task> episode)
    {
        var hasAccidents = _cluster.Tools.Accidents.AreOn = _chance.OneIn(2);
        _done.Add(episode.Method.Name[..^"Async".Length] + (hasAccidents ? " with accidents" : ""));
        World.Scheduler.Say($"episode: {_done[^1]}");
        _cluster.Content.MayFail = hasAccidents;
        await episode();
        await World.Routines.DelayAsync(_chance.Between(0, 4000));
        await _cluster.Tools.Accidents.PauseAsync();
        await _cluster.SettleAsync();
        await _cluster.Tools.ProgressAsync();
    }

    private Task GrowAsync() => _cluster.JoinAsync(_size - Members.Count);

    private Task JoinAsync() => !HasSpareMachine ? DrainAsync()
        : _chance.OneIn(3) && Members.Count(_cluster.IsVoter) < 5 ? _cluster.Tools.AddAsync()
        : _cluster.JoinAsync(_chance.Between(1, World.Machines.Count - Members.Count));

    /// <summary>Sometimes two members leave together.</summary>
    private async Task DrainAsync()
    {
        var spare = _cluster.Tools.Shuffled().FindAll(m => !_cluster.IsVoter(m) || Members.Count(_cluster.IsVoter) > 3);
        if (spare.Count > 1 && Members.Count > 4 && !_cluster.IsVoter(spare[1]) && _chance.OneIn(2))
        {
            await _cluster.Tools.RemoveAsync(spare[1]);
            await _cluster.RemoveAsync(spare[0]);
            spare[1].Stop();
        }
        else
        {
            await (spare.Count > 0 ? _cluster.RemoveAsync(spare[0]) : ReplaceAsync());
        }
    }

    /// <summary>The old member leaves while the new one still fetches its share.</summary>
    private async Task ReplaceAsync()
    {
        if (HasSpareMachine)
        {
            var old = _chance.Pick(Members);
            await (_cluster.IsVoter(old) ? _cluster.Tools.AddAsync() : _cluster.JoinAsync(1));
            await _cluster.RemoveAsync(old);
        }
    }

    /// <summary>The others copy the share by themselves, or the operator removes the member before that.</summary>
    private async Task DieAsync()
    {
        var (dead, isMoving) = (_chance.Pick(Members), HasSpareMachine && _chance.OneIn(3));
        var wasVoter = _cluster.IsVoter(dead);
        await (isMoving ? _cluster.JoinAsync(1) : Task.CompletedTask);
        _cluster.Destroy(dead);
        if (Members.Count > 3 && _chance.OneIn(2))
        {
            await _cluster.Tools.Accidents.PauseAsync();
            await _cluster.SettleAsync();
        }
        await _cluster.RemoveAsync(dead);
        await (wasVoter ? _cluster.Tools.AddAsync() : Task.CompletedTask);
    }

    private Task LoseDiskAsync()
    {
        var member = _chance.Pick(Members);
        _cluster.Destroy(member);
        member.Settings = _cluster.Tools.AsExisting(member);
        _cluster.Tools.Start(member);
        return _cluster.Tools.ReadyAsync(member);
    }

    /// <summary>
    /// Other programs leave room for the journals, but not for chunks. Sometimes a member leaves meanwhile.
    /// </summary>
    private async Task FillDiskAsync()
    {
        var (full, puts) = (_chance.Pick(Members), _cluster.Content.Puts);
        var leaving = Members.Find(member => member != full && !_cluster.IsVoter(member) && _chance.OneIn(2));
        full.Disk.LeaveFree(400L << 20);
        await (leaving is null ? Task.CompletedTask : _cluster.Tools.RemoveAsync(leaving));
        await _cluster.Tools.UntilAsync(
            () => $"{full} is full, and writes stop", () => _cluster.Content.Puts > puts + 15);
        full.Disk.LeaveFree(null);
        await _cluster.Tools.AwaitRemovalAsync();
        leaving?.Stop();
    }

    /// <summary>A member returns with its disk, before or after its share has gone to others.</summary>
    private async Task PauseAsync()
    {
        var member = _chance.Pick(Members);
        member.Stop();
        await World.Routines.DelayAsync(_chance.Between(1000, 25_000));
        _cluster.Tools.Start(member);
    }

    private async Task NewDisksDuringMoveAsync()
    {
        await (HasSpareMachine ? Task.CompletedTask : DrainAsync());
        var givers = SomeMembers();
        await _cluster.JoinSlowlyAsync(Math.Min(SpareMachines, World.Machines.Count - Members.Count));
        await World.Routines.DelayAsync(_chance.Between(0, 3000));
        await _cluster.Operator.ReplaceDisksAsync(givers);
        _cluster.SlowDisks.Clear();
    }

    /// <summary>An upload notices the new disk of a voter by the configuration, but not that of a learner.</summary>
    private async Task NewDisksDuringUploadAsync()
    {
        var through = _chance.Pick(Members);
        var learners = Members.FindAll(member => member != through && !_cluster.IsVoter(member));
        var holders = learners.Count > 0 && _chance.OneIn(2) ? learners : SomeMembers();
        holders.Remove(through);
        var replaced = _cluster.Operator.Replaced;
        var isDone = await _cluster.Content.PutSlowlyAsync(
            through, count: 8, () => _cluster.Operator.ReplaceDisksAsync(holders));
        PutsAcrossNewDisks += isDone && _cluster.Operator.Replaced > replaced ? 1 : 0;
    }

    private Task NewDisksDuringChangeAsync()
    {
        Func<Task>[] changes = [JoinAsync, DrainAsync, ReplaceAsync];
        return Task.WhenAll(ReplaceDisksSoonAsync(SomeMembers()), _chance.Pick(changes)());

        async Task ReplaceDisksSoonAsync(List<NodeMachine> members)
        {
            await World.Routines.DelayAsync(_chance.Between(0, 2000));
            await _cluster.Operator.ReplaceDisksAsync(members);
        }
    }

    private List<NodeMachine> SomeMembers() => [.. _cluster.Tools.Shuffled().Take(_chance.Between(2, 5))];

    private async Task SwitchAsync()
    {
        await _cluster.SetCopiesAsync(ContentCopies.All);
        await (_chance.OneIn(2) ? World.Routines.DelayAsync(_chance.Between(0, 5000)) : Task.CompletedTask);
        await _cluster.SetCopiesAsync(ContentCopies.Three);
    }
}
