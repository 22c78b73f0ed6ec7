using Synod.Explorer.Registers;
using Synod.Paxos;
using Synod.Paxos.Registers;

namespace Synod.Explorer.Tests.Registers;

// Each class here is the real role with one broken rule.

/// <summary>P1: the mark was not on disk, so the first ballot after a restart is the first one again.</summary>
internal sealed class BallotReusingNode(NodeId self, Configuration configuration) : RegisterNode(self, configuration)
{
    public override void Restart(ulong mark) => base.Restart(mark: 0);
}

/// <summary>
/// P2: keeps the prepared ballot after an Accept whose answers did not arrive. The next change uses it for another
/// value.
/// </summary>
internal sealed class KeepsPreparedBallotNode(NodeId self, Configuration configuration)
    : RegisterNode(self, configuration)
{
    private readonly StateWriter _writer = new();
    private byte[] _prepared = [];

    public override Accept Propose(Value value, bool preparesNext)
    {
        _writer.Clear();
        WriteProposer(_writer);
        _prepared = _writer.Written.ToArray();
        return base.Propose(value, preparesNext);
    }

    public override void Abandon()
    {
        if (Phase != ProposerPhase.Proposing)
        {
            base.Abandon();
            return;
        }
        var reader = new StateReader(_prepared);
        ReadProposer(ref reader);
    }

    public override void Write(StateWriter writer)
    {
        base.Write(writer);
        writer.WriteBytes(_prepared);
    }

    public override void Read(ref StateReader reader)
    {
        base.Read(ref reader);
        _prepared = reader.ReadBytes().ToArray();
    }
}

/// <summary>Returns the highest value of a phase-1 quorum, without a proof that it is chosen.</summary>
internal sealed class TrustingReader(Configuration configuration) : RegisterReaderRole(configuration)
{
    public override ReadProgress Step(in Report report)
    {
        base.Step(report);
        return HasQuorum ? ReadProgress.Known : ReadProgress.None;
    }
}

/// <summary>Erases its promise when it accepts, and then accepts every ballot.</summary>
internal sealed class ErasesPromiseAcceptor(NodeId self) : RegisterAcceptor(self)
{
    private readonly NodeId _self = self;

    public override Reply Step(in Accept accept)
    {
        if (State.AcceptedBallot.IsNone || State.Promised != State.AcceptedBallot || accept.Ballot >= State.Promised)
        {
            return base.Step(accept);
        }
        Keep(new RegisterState(accept.Ballot, accept.Ballot, accept.Value));
        return new Reply(ReplyKind.Accepted, _self, accept.Ballot, Ballot.None, Ballot.None, null);
    }
}

/// <summary>Erases the promise for the next ballot, as the paper's acceptor does after an Accept.</summary>
internal sealed class ErasesNextPromiseAcceptor(NodeId self) : RegisterAcceptor(self)
{
    public override Reply Step(in Accept accept) => base.Step(accept with { Next = Ballot.None });
}

/// <summary>Takes a conditional Accept although it holds a newer value.</summary>
internal sealed class IgnoresConditionAcceptor(NodeId self) : RegisterAcceptor(self)
{
    public override Reply Step(in ConditionalAccept request) => Step(request.Accept);
}

/// <summary>Removes a deleted register and keeps no floor.</summary>
internal sealed class NoFloorAcceptor(NodeId self) : RegisterAcceptor(self)
{
    protected override RegisterFloor Raise(RegisterFloor floor, in RegisterState removed) => default;
}

/// <summary>The floor covers the accepted ballot of the removed register, but not its promise.</summary>
internal sealed class LowFloorAcceptor(NodeId self) : RegisterAcceptor(self)
{
    protected override RegisterFloor Raise(RegisterFloor floor, in RegisterState removed) =>
        new(removed.AcceptedBallot.Round);
}

/// <summary>Removes a register although a node can still repeat an older change.</summary>
internal sealed class ImpatientCollector(Configuration configuration, IReadOnlyList<NodeId> proposers)
    : RegisterCollector(configuration, proposers)
{
    public override void Step(in Report report)
    {
        base.Step(report);
        foreach (var proposer in Proposers)
        {
            base.Step(new Settled(proposer, Tombstone));
        }
    }
}
