using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.Simulation.Faults;
using Synod.Simulation.Nodes;
using Synod.Simulation.Worlds;

namespace Synod.Simulation.Tests;

/// <summary>A formed cluster with one spare machine, whose members a test changes.</summary>
internal sealed class ChangingCluster
{
    /// <summary>Every change that is possible completes in this simulated time.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    public ChangingCluster(int founders, bool hasGroup = false)
    {
        World = new World(new WorldOptions { Seed = 1, Nodes = founders + 1, Spares = 1, Faults = FaultMix.None });
        var group = hasGroup ? new World(World.Options with { Seed = 2 }, World) : null;
        Assert.True(World.Form() && group?.Form() != false, World.Describe());
        World.Run(Scenario.ElectionTimeout);
        Leader = Scenario.LeaderOf(World);
        Followers = [.. World.Machines.Where(m => m.IsFounder && m != Leader)];
    }

    public World World { get; }

    /// <summary>The first leader.</summary>
    public Machine Leader { get; }

    public IReadOnlyList<Machine> Followers { get; }

    public Machine Spare => World.Machines[^1];

    public static MemberBoard BoardOf(Machine machine) => machine.Life!.Node!.Membership;

    public static MemberRole? RoleOf(Machine machine) => machine.World.Members?.Find(machine.Id)?.Role;

    public static Request Submit(Machine via, MemberChange change)
    {
        var request = new Request(change);
        via.Life!.Node!.Submit(request);
        return request;
    }

    public void Await(Func<bool> condition) =>
        Assert.True(World.Until(Patience, condition), $"{World.Members}; {World.Guest?.Members}; {World.Describe()}");

    public void AddSpare()
    {
        Assert.True(Ask(Leader, new AddMember(Spare.PeerUrl, StaysLearner: false)).IsDone);
        Spare.Boot();
    }

    public Request Remove(Machine member, Machine via) =>
        Ask(via, new RemoveMember(BoardOf(via).List!.Find(member.Id)!.PublicId));

    private Request Ask(Machine via, MemberChange change)
    {
        var request = Submit(via, change);
        Await(() => request.HasEnded);
        return request;
    }

    internal sealed class Request(MemberChange change) : MemberChangeRequest(change)
    {
        public bool HasEnded { get; private set; }

        public bool IsDone { get; private set; }

        public MemberRefusal? Refusal { get; private set; }

        public override void Done(MemberList list) => (HasEnded, IsDone) = (true, true);

        public override void Refused(MemberRefusal refusal) => (HasEnded, Refusal) = (true, refusal);

        public override void Fail(Failure failure) => HasEnded = true;
    }
}
