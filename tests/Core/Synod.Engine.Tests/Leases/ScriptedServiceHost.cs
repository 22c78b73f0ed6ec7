using Synod.Engine.Requests;
using Synod.Paxos;

namespace Synod.Engine.Tests;

/// <summary>A node that leads until the test says otherwise. It only collects the commands of its service.</summary>
internal sealed class ScriptedServiceHost : IServiceHost
{
    public Ballot LeaderBallot { get; set; } = new(1, new NodeId(1), 1);

    public Slot AppliedUpTo { get; set; }

    public int Arrivals { get; set; }

    public Queue<byte[]> Proposed { get; } = new();

    public NodeStatus Status => new(new NodeId(1), LeaderBallot.Node, LeaderBallot, default, default, true, null);

    public Configuration Configuration => throw new NotSupportedException();

    public void Submit(CommandRequest request) => throw new NotSupportedException();

    public void Submit(LeaderQuery request) => throw new NotSupportedException();

    public void RoomChanged() => throw new NotSupportedException();

    public bool TryProposeAsLeader(Ballot leader, ReadOnlyMemory<byte> command)
    {
        Proposed.Enqueue(command.ToArray());
        return true;
    }
}
