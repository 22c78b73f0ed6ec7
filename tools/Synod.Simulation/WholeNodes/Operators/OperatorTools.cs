using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.Node.Settings;
using Synod.Paxos;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Machines;

namespace Synod.Simulation.WholeNodes.Operators;

/// <summary>
/// The ordinary steps of an operator. A step that does not end throws <see cref="TimeoutException"/>.
/// </summary>
internal sealed class OperatorTools(NodeWorld world, Chance chance)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private int _names;

    /// <summary>The list of members is about to change.</summary>
    public event Action? Changing;

    /// <summary>Whether added members keep the settings of their first start, however the members change.</summary>
    public bool KeepsFirstFlags { get; set; }

    public Accidents Accidents { get; } = new(world, chance.Fork());

    public List<NodeMachine> Members { get; } = [];

    /// <summary>The members that have the settings with which they have founded the cluster.</summary>
    public List<NodeMachine> Founders => Members.FindAll(static member => !member.Settings.IsExisting);

    /// <summary>The newest list that a running member knows.</summary>
    public MemberList? List => Members.Where(static member => member.Process is { IsServing: true })
        .Select(static member => member.Process!.Keys.Node.Membership.List).MaxBy(static list => list?.Number);

    public NodeMachine FreeMachine => world.Machines.First(machine => !machine.IsOn && !Members.Contains(machine));

    /// <summary>Starts the founders. Only the first one is sure to have all flags.</summary>
    /// <param name="fill">Fills the empty disk of a founder.</param>
    /// <param name="discovers">Whether they find each other, instead of having a list.</param>
    public async Task FoundAsync(Action<NodeMachine>? fill = null, bool discovers = false)
    {
        Members.Clear();
        Members.AddRange(world.Machines.Take(_names = world.Options.Founders));
        var cluster = Members.ConvertAll(static machine => new ClusterMember($"n{machine.Index + 1}", machine.Url));
        var discovery = !discovers ? null : new DiscoveryOptions
        {
            Find = _ => Task.FromResult<IReadOnlyList<NodeUrl>>(cluster.ConvertAll(static member => member.PeerUrl)),
            Autopilot = new AutopilotOptions { ReplaceAfter = TimeSpan.FromSeconds(20) },
        };
        foreach (var machine in Members)
        {
            machine.Settings = new CommandLine(cluster[machine.Index].Name, cluster) { Discovery = discovery };
            machine.Wipe();
            if (fill is not null)
            {
                fill(machine);
            }
            else if (world.Options.UsesInit)
            {
                new OfflineTool(machine).Init();
            }
            Start(machine, machine.Index == 0 ? [.. world.Stores] : null);
        }
        await ReadyAsync(Members);
    }

    /// <summary>
    /// Starts a node, often without some flags. Only added members get the present members as settings.
    /// </summary>
    public void Start(NodeMachine machine, IReadOnlyList<StoreName>? flags = null)
    {
        var isAdded = machine.Settings.IsExisting && Members.Contains(machine);
        var hasStarted = machine.Settings is { InitialCluster.Count: > 0, LacksCodeOf: null };
        var isUpdated = isAdded && !(KeepsFirstFlags && hasStarted);
        var settings = isUpdated ? AsExisting(machine) : machine.Settings;
        var forgets = world.Options.ForgetsFlags && chance.OneIn(2);
        machine.Settings = settings with { Flags = flags ?? world.Stores.FindAll(_ => !forgets || chance.OneIn(2)) };
        Accidents.MayCrashEarly(machine);
        machine.Start();
    }

    public CommandLine AsExisting(NodeMachine member) => new(
        member.Settings.Name, Members.ConvertAll(static m => new ClusterMember(m.Settings.Name, m.Url)))
    {
        IsExisting = true,
    };

    public async Task UntilAsync(Func<string> what, Func<bool> condition)
    {
        if (!await world.Routines.UntilAsync(Patience, condition))
        {
            throw new TimeoutException(what());
        }
    }

    /// <summary>Repeats a step until it succeeds.</summary>
    public async Task RetryAsync(string what, Func<Task<bool>> step)
    {
        for (var end = world.Routines.Now + Patience; !await step(); await world.Routines.DelayAsync(100))
        {
            if (world.Routines.Now >= end)
            {
                throw new TimeoutException(what);
            }
        }
    }

    public async Task ReadyAsync(params IEnumerable<NodeMachine> machines)
    {
        foreach (var machine in machines)
        {
            await UntilAsync(() => $"{machine} does not become ready", () => machine.IsReady);
            machine.Say("is ready");
        }
    }

    /// <summary>Waits until every store has acknowledged a new write.</summary>
    public Task ProgressAsync()
    {
        var stalled = world.Clients.StalledSince(world.Scheduler.Now);
        return UntilAsync(() => $"no progress in {string.Join(", ", stalled)}", () => !stalled.Any());
    }

    public async Task CalmAsync()
    {
        await Accidents.PauseAsync();
        await ReadyAsync(Members);
    }

    public Task RestClientsAsync()
    {
        world.Clients.Rest = true;
        return UntilAsync(static () => "a request never ends", () => world.Clients.AreIdle);
    }

    public List<NodeMachine> Shuffled() => [.. Members.OrderBy(_ => chance.Next())];

    public async Task GrowAsync()
    {
        while (Members.Count < world.Options.Members)
        {
            await ReadyAsync(await AddAsync());
        }
    }

    /// <summary>
    /// Adds a member and waits for its vote. Sometimes it is a learner at first, or its first program lacks a store.
    /// </summary>
    public async Task<NodeMachine> AddAsync()
    {
        Changing?.Invoke();
        var (machine, name, isLearner) = (FreeMachine, $"n{++_names}", chance.OneIn(6));
        var added = await ChangeAsync(
            new AddMember(machine.Url.ToString(), isLearner, name), list => EntryOf(name, list) is not null);
        machine.Settings = new CommandLine(name, []) { IsExisting = true };
        Members.Add(machine);
        machine.Wipe();
        if (world.Stores.Except(world.Clients.StalledSince(new Instant(1))).ToList() is [_, ..] used && chance.OneIn(8))
        {
            machine.Settings = AsExisting(machine) with { LacksCodeOf = chance.Pick(used) };
            machine.Start();
            if (await world.Routines.UntilAsync(TimeSpan.FromSeconds(2), () => EntryOf(name, List)?.IsVoter == true))
            {
                world.Verdicts.Add("ready", $"{machine} votes without the store {machine.Settings.LacksCodeOf}");
            }
            machine.Stop();
        }
        Start(machine);
        if (isLearner)
        {
            await ChangeAsync(new PromoteMember(EntryOf(name, added)!.PublicId), _ => Votes());
        }
        await UntilAsync(() => $"{machine} gets no vote", Votes);
        return machine;

        bool Votes() => machine.Process is { IsServing: true } process
            && EntryOf(name, process.Keys.Node.Membership.List)?.IsVoter == true;
    }

    /// <summary>Adds a member that stays a learner, and starts it.</summary>
    /// <param name="keepsDisk">The machine, if its disk has files that the new member shall find.</param>
    public async Task<NodeMachine> AddLearnerAsync(NodeMachine? keepsDisk = null)
    {
        var (machine, name) = (keepsDisk ?? FreeMachine, $"n{++_names}");
        await ChangeAsync(new AddMember(machine.Url.ToString(), true, name), list => EntryOf(name, list) is not null);
        machine.Settings = new CommandLine(name, []) { IsExisting = true };
        Members.Add(machine);
        if (keepsDisk is null)
        {
            machine.Wipe();
        }
        Start(machine);
        return machine;
    }

    public Task PromoteAsync(NodeMachine learner) => ChangeAsync(
        new PromoteMember(EntryOf(learner.Settings.Name, List)!.PublicId),
        list => EntryOf(learner.Settings.Name, list)?.IsVoter == true);

    /// <summary>Like <c>synod member remove</c>, it returns while the stores may still need the member.</summary>
    /// <param name="machine">The member.</param>
    /// <param name="isInterrupted">Whether the operator ends the command as soon as the list shows the removal.</param>
    public async Task RemoveAsync(NodeMachine machine, bool isInterrupted = false)
    {
        Changing?.Invoke();
        var name = machine.Settings.Name;
        await UntilAsync(() => $"no member knows {name}", () => EntryOf(name, List) is not null);
        var removal = new RemoveMember(EntryOf(name, List)!.PublicId);
        machine.Disk.IsSuspect = true;
        Members.Remove(machine);
        await ChangeAsync(removal, list => EntryOf(name, list)?.Role is null or MemberRole.Leaving, isInterrupted);
    }

    /// <summary>Proposes the step that the autopilot takes for a surplus voter. No command does that.</summary>
    public Task DemoteAsync(NodeMachine voter) => RetryAsync($"{voter} keeps its vote", async () =>
    {
        var process = chance.Pick(Members).Process!;
        var entry = EntryOf(voter.Settings.Name, List)!;
        if (entry.IsVoter)
        {
            var next = List!.With(entry with { Role = MemberRole.Learner });
            await process.CallAsync(life =>
            {
                var proposal = new MemberListPacket(MemberListMessage.Proposal, next);
                life.Context.Links.Peers.TrySend(process.Keys.Node.Status.Leader, PeerLane.Control, proposal.ToBytes());
                return Task.FromResult<object?>(null);
            });
        }
        return !entry.IsVoter;
    });

    public Task AwaitRemovalAsync() =>
        UntilAsync(static () => "the removed member stays in the list", () => List?.Members.Count == Members.Count);

    /// <summary>Reads every key and the content of every object through one member.</summary>
    /// <param name="member">The member.</param>
    /// <param name="replacesLostContent">
    /// After a recovery, an object that was written too late can lack its chunks. The operator replaces it.
    /// </param>
    public async Task AuditAsync(NodeMachine member, bool replacesLostContent = false)
    {
        foreach (var key in world.Clients.AllKeys)
        {
            var kept = key.Newest;
            await RetryAsync($"{key} cannot be read at {member}", async () =>
            {
                if (await world.Clients.ReadAsync(key, member) is not { Value: var value })
                {
                    return false;
                }
                if (value == 0 || member.Reachable?.Find(key.Store) is not { Blobs: { } blobs } objects)
                {
                    return true;
                }
                var content = await NodeClients.AwaitAsync(
                    objects.Process, StoreCalls.ReadContentAsync(blobs, key.Key));
                return content?.Value == value || (replacesLostContent && value != kept && content is not null
                    && await world.Clients.SwapAsync(key, member, value));
            });
        }
    }

    /// <returns>Whether the member has answered that the change is done.</returns>
    public async Task<bool> AskAsync(NodeProcess process, MemberChange change) =>
        await AnswerAsync(process, change) == "done";

    /// <returns>"done", or the name of the refusal or failure. It is null if the process has ended.</returns>
    public async Task<string?> AnswerAsync(NodeProcess process, MemberChange change)
    {
        var request = new Request(change);
        process.Keys.Node.Submit(request);
        var answer = await NodeClients.AwaitAsync(process, request.Ended.Task);
        world.Scheduler.Say($"{change}: {answer}");
        return answer;
    }

    public static MemberEntry? EntryOf(string name, MemberList? list) =>
        list?.Members.FirstOrDefault(member => member.Name == name);

    /// <returns>The list that shows the change.</returns>
    private async Task<MemberList> ChangeAsync(
        MemberChange change, Func<MemberList, bool> isDone, bool isInterrupted = false)
    {
        await RetryAsync($"{change} is not made", async () =>
        {
            if (chance.Pick(Members).Process is { IsServing: true } process)
            {
                var answer = AskAsync(process, change);
                if (isInterrupted)
                {
                    await world.Routines.UntilAsync(Patience, () => answer.IsCompleted || IsDone());
                }
                else
                {
                    await answer;
                }
            }
            return IsDone();
        });
        return List!;

        bool IsDone() => List is { } list && isDone(list);
    }

    private sealed class Request(MemberChange change) : MemberChangeRequest(change)
    {
        public TaskCompletionSource<string?> Ended { get; } = new();

        public override void Done(MemberList list) => Ended.SetResult("done");

        public override void Refused(MemberRefusal refusal) => Ended.SetResult($"{refusal}");

        public override void Fail(Failure failure) => Ended.SetResult($"{failure}");
    }
}
