namespace Synod.Paxos.Multi;

/// <summary>
/// This node's own leadership: how it begins and ends, and the commands that wait for a slot while it lasts.
/// </summary>
internal sealed class Leadership(
    ReplicaContext context, LogLearner learner, LogProposer proposer, Connectivity connectivity, ReadRounds reads)
{
    private readonly Queue<Value> _pending = new();
    private long _pendingBytes;
    private bool _hasProposedSuccessor;
    private Instant _quorumLostAt = Instant.Never;

    public int PendingCommands => _pending.Count;

    /// <summary>How many slots this leader has proposed in that are not known to be chosen.</summary>
    public ulong OpenSlots => proposer.IsLeading ? proposer.NextSlot.Number - learner.ChosenUpTo.Number - 1 : 0;

    /// <summary>Starts to lead; phase 1 is complete.</summary>
    /// <returns>
    /// False if the promises contradict each other or show a later leader. The campaign has then failed.
    /// </returns>
    public bool TryBegin()
    {
        if (!proposer.Lead() || proposer.IsSuperseded)
        {
            proposer.StepDown();
            return false;
        }
        connectivity.Follow(proposer.Ballot);
        reads.AddOwnQuestion();
        context.Report(ReplicaEventKind.LeadershipTaken, proposer.Ballot, context.Self);
        return true;
    }

    public void End(ReplicaEventKind why)
    {
        context.Report(why, proposer.Ballot, context.Self);
        proposer.StepDown();
        reads.Abandon();
        _hasProposedSuccessor = false;
        _pending.Clear();
        _pendingBytes = 0;
        connectivity.ForgetLeader();
        _quorumLostAt = Instant.Never;
    }

    public void EndIfSuperseded()
    {
        if (proposer.IsSuperseded)
        {
            End(ReplicaEventKind.LeadershipLostToHigherBallot);
        }
    }

    /// <summary>Proposes a command, or queues it while the window is full.</summary>
    public Proposal Propose(in Value command)
    {
        EndIfSuperseded();
        if (command.Length > context.Options.CommandBytesMax)
        {
            return Proposal.TooLarge;
        }
        if (!proposer.IsLeading)
        {
            return Proposal.NotLeading;
        }
        if (_hasProposedSuccessor)
        {
            return Proposal.Full; // The configuration ends before the next slot.
        }
        if (_pending.Count == 0 && proposer.WindowIsOpenFor(command.Length))
        {
            proposer.Propose(command);
            return Proposal.Taken;
        }
        if (_pending.Count >= context.Options.PendingProposalsMax ||
            (_pending.Count > 0 && _pendingBytes + command.Length > context.Options.PendingBytesMax))
        {
            return Proposal.Full;
        }
        _pendingBytes += command.Length;
        _pending.Enqueue(command);
        return Proposal.Taken;
    }

    /// <summary>Proposes the next configuration. It does not wait for the window, which may always be full.</summary>
    public Proposal Propose(Configuration next)
    {
        EndIfSuperseded();
        var decree = new Decree(DecreeKind.Configuration, next.ToValue());
        var verdict = decree.Value.Length > context.Options.CommandBytesMax ? Proposal.TooLarge
            : !proposer.IsLeading || next.Number != context.Configuration.Number + 1 ? Proposal.NotLeading
            : _hasProposedSuccessor ? Proposal.Full
            : Proposal.Taken;
        if (verdict == Proposal.Taken)
        {
            _hasProposedSuccessor = true;
            proposer.Append(decree);
        }
        return verdict;
    }

    /// <summary>Proposes the queued commands for which the window has room.</summary>
    public void ProposePending()
    {
        while (_pending.TryPeek(out var command) && proposer.WindowIsOpenFor(command.Length))
        {
            _pendingBytes -= command.Length;
            proposer.Propose(_pending.Dequeue());
        }
    }

    /// <summary>Whether this leader has been without a quorum for an election timeout.</summary>
    public bool HasLostQuorum()
    {
        if (connectivity.IsQuorumConnected())
        {
            _quorumLostAt = Instant.Never;
        }
        else if (_quorumLostAt == Instant.Never)
        {
            _quorumLostAt = context.Now;
        }
        return _quorumLostAt != Instant.Never && context.Now - _quorumLostAt >= context.Options.ElectionTimeout;
    }

    /// <summary>
    /// Whether commands are open and none was chosen for three election timeouts. Another node may do better, for
    /// example if this one has a stalled disk or a link that delivers only one way.
    /// </summary>
    public bool IsStuck() =>
        proposer.StuckSince is var stuck && stuck != Instant.Never && context.Voters.Count > 1 &&
        context.Now - stuck >= context.Options.ElectionTimeout * 3 + learner.ExtraTime + context.Delays.Progress;

    public void Write(StateWriter writer)
    {
        writer.Write(_hasProposedSuccessor);
        writer.WriteNumber((ulong)_pending.Count);
        foreach (var command in _pending)
        {
            writer.Write(command);
        }
        writer.WriteSince(_quorumLostAt, context.Now, context.Options.ElectionTimeout);
    }

    public void Read(ref StateReader reader)
    {
        _pending.Clear();
        _pendingBytes = 0;
        _hasProposedSuccessor = reader.ReadBool();
        for (var left = reader.ReadCount(); left > 0; left--)
        {
            var command = reader.ReadValue();
            _pendingBytes += command.Length;
            _pending.Enqueue(command);
        }
        _quorumLostAt = reader.ReadSince(context.Now);
    }
}
