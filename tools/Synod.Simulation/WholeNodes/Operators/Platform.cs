using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Node.Settings;
using Synod.Paxos;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Files;

namespace Synod.Simulation.WholeNodes.Operators;

/// <summary>
/// Starts and stops instances with new names and empty disks, and never changes the members. It trusts readiness. Its
/// name server gives answers of some seconds ago, and addresses are used again at once.
/// </summary>
internal sealed class Platform(NodeWorld world, Chance chance)
{
    private const int Steps = 4;
    private const int StaleMillisecondsMax = 4000;

    private static readonly TimeSpan KillAfter = TimeSpan.FromSeconds(5);

    private readonly OperatorTools _tools = new(world, chance.Fork());
    private readonly Accidents _accidents = new(world, chance.Fork());
    private readonly TimeSpan _replaceAfter = TimeSpan.FromSeconds(chance.Pick([1, 1, 3, 10]));
    private readonly int _zones = chance.Pick([1, 3]);
    private readonly List<(Instant Since, NodeUrl[] Addresses)> _published = [(default, [])];
    private readonly List<string> _done = [];
    private int _names;

    /// <summary>Whether instances have little time to hand over their votes, and restart when it is over.</summary>
    public bool IsHasty { get; set; }

    public string Plan => string.Join(", ", _done);

    /// <summary>The oldest comes first.</summary>
    private List<NodeMachine> Running => _tools.Members;

    private NodeUrl[] LookUp()
    {
        var age = TimeSpan.FromMilliseconds(chance.OneIn(2) ? 0 : chance.Between(0, StaleMillisecondsMax));
        return _published.FindLast(each => each.Since + age <= world.Scheduler.Now).Addresses ?? [];
    }

    public async Task RunAsync()
    {
        world.Stores.AddRange(NodeWorld.OtherStores.Where(_ => !chance.OneIn(3)));
        world.Stores.Prepend(StoreName.Keys).ToList().ForEach(world.Clients.Start);
        world.Routines.Start(_accidents.RunAsync);
        await ScaleAsync(chance.Between(3, 6));
        Func<Task>[] all =
            [AddThenStopAsync, StopThenAddAsync, KillThenAddAsync, ShrinkAndGrowAsync, MoveAllAsync, RestartEachAsync];
        for (var step = 0; step < Steps; step++)
        {
            var next = IsHasty && step == 0 ? RestartEachAsync : chance.Pick(all);
            _done.Add(next.Method.Name[..^"Async".Length]);
            world.Scheduler.Say($"platform: {_done[^1]}");
            _accidents.AreOn = true;
            await next();
            await _tools.ProgressAsync();
        }
        await _accidents.PauseAsync();
        // A stopped learner stays in the list for so long, which can be the whole patience.
        await world.Routines.UntilAsync(_replaceAfter * 6, () => _tools.List?.Members.Count == Running.Count);
        await _tools.UntilAsync(static () => "the members do not become the instances", () =>
            _tools.List is { Voters.Voters.Count: 3 } list && list.Members.Count == Running.Count
            && Running.TrueForAll(static machine => machine.IsReady));
        world.Clients.Rest = true;
        await _tools.UntilAsync(static () => "a request never ends", () => world.Clients.AreIdle);
        await _tools.AuditAsync(Running.First(
            machine => _tools.List!.Voters.IsVoter(machine.Process!.Record.Node)));
    }

    private async Task AddThenStopAsync()
    {
        foreach (var old in Running.ToList())
        {
            await _tools.ReadyAsync(Add());
            await StopAsync(old);
        }
        // An instance that has lost its vote to another zone starts again. Until it is back, no learner can take the
        // vote of the last old instance, and the status allows no failure.
        foreach (var machine in Running)
        {
            await _tools.UntilAsync(() => $"{machine} does not return", () => IsReadyMember(machine));
        }
    }

    private bool IsReadyMember(NodeMachine machine) =>
        machine.IsReady && _tools.List?.Find(machine.Process!.Record.Node) is { Role: not MemberRole.Leaving };

    private async Task StopThenAddAsync()
    {
        foreach (var old in Running.Take(3).ToList())
        {
            await StopAsync(old);
            await _tools.ReadyAsync(Add());
        }
    }

    private async Task KillThenAddAsync()
    {
        foreach (var old in Running.Take(3).ToList())
        {
            Remove(old);
            await _tools.ReadyAsync(Add());
        }
    }

    private async Task RestartEachAsync()
    {
        foreach (var old in Running.Take(3).ToList())
        {
            var (disk, settings) = (old.Disk, old.Settings);
            await (IsHasty ? StopInTimeAsync(old) : StopAsync(old));
            await _tools.ReadyAsync(Start(disk, settings));
        }
    }

    /// <summary>The instances stop at once, or one shortly after the other.</summary>
    private async Task ShrinkAndGrowAsync()
    {
        var (spread, order) = (chance.Pick([0, 300, 3000]), Running.OrderBy(_ => chance.Next()).ToList());
        await Task.WhenAll(order.Skip(chance.Between(1, 2)).Select(async old =>
        {
            await world.Routines.DelayAsync(chance.Between(0, spread));
            await _tools.ReadyAsync(order[0]);
            await StopAsync(old);
        }));
        await _tools.ProgressAsync();
        await ScaleAsync(chance.Between(3, 6));
    }

    /// <summary>All instances end at once, and start with their disks on other machines.</summary>
    private async Task MoveAllAsync()
    {
        var moving = Running.ConvertAll(static machine => (machine.Disk, machine.Settings));
        Running.ToList().ForEach(Remove);
        foreach (var (disk, settings) in moving)
        {
            Start(disk, settings);
        }
        await _tools.ReadyAsync(Running);
    }

    private async Task ScaleAsync(int count)
    {
        while (Running.Count < count)
        {
            Add();
            await world.Routines.DelayAsync(chance.OneIn(2) ? 0 : chance.Between(0, 2000));
        }
        await _tools.ReadyAsync(Running);
    }

    private NodeMachine Add()
    {
        var name = $"i{++_names}";
        return Start(new NodeDisk(chance.Fork()), new CommandLine(name, [])
        {
            Flags = [.. world.Stores],
            Discovery = new DiscoveryOptions
            {
                Find = _ => Task.FromResult<IReadOnlyList<NodeUrl>>(LookUp()),
                Autopilot = new AutopilotOptions { ReplaceAfter = _replaceAfter, Zone = $"{chance.Below(_zones)}" },
                VoteTransferTimeout = IsHasty
                    ? TimeSpan.FromMilliseconds(chance.Between(1, chance.Pick([20, 200, 2000])))
                    : TimeSpan.FromHours(1),
            },
        });
    }

    private NodeMachine Start(NodeDisk disk, CommandLine settings)
    {
        var machine = chance.Pick([.. world.Machines.Except(Running)]);
        (machine.Disk, machine.Settings) = (disk, settings);
        Running.Add(machine);
        Publish();
        machine.Start();
        return machine;
    }

    /// <summary>
    /// It waits without a limit, and asks again after an accident, because the disk is lost afterwards.
    /// </summary>
    private async Task StopAsync(NodeMachine machine)
    {
        await _tools.UntilAsync(() => $"{machine} does not hand over", () =>
        {
            var process = machine.Process is { IsServing: true, Fault: null, Keys.Node.Status.Serving: true } running
                ? running
                : null;
            process?.TransferVotes();
            return process?.Keys.Node.Membership.MayStop == true;
        });
        await machine.TerminateAsync();
        Remove(machine);
    }

    /// <summary>The instance can end in the middle of a change of members, so its disk must come back.</summary>
    private async Task StopInTimeAsync(NodeMachine machine)
    {
        await Task.WhenAny(machine.TerminateAsync(), world.Routines.DelayAsync(KillAfter));
        Remove(machine);
    }

    private void Remove(NodeMachine machine)
    {
        machine.Stop();
        machine.Wipe();
        Running.Remove(machine);
        Publish();
    }

    private void Publish() => _published.Add((world.Scheduler.Now, [.. Running.Select(static machine => machine.Url)]));
}
