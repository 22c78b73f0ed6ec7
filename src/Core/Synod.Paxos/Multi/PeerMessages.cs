namespace Synod.Paxos.Multi;

/// <summary>Checks each message of a peer and passes it to the parts of the replica that it concerns.</summary>
internal sealed class PeerMessages(
    ReplicaContext context, LogAcceptor acceptor, LogLearner learner, LogProposer proposer, Connectivity connectivity,
    CatchUpRequests catchUp, ReadRounds reads, ReadQuestion question, Leadership leadership, Election election,
    PeersAhead ahead)
{
    private readonly MessageChecks _checks = new(context, learner, election);
    private readonly ChosenDispute _dispute = new(context);
    private readonly RepeatedCatchUps _catchUps = new(context);

    public void Step(in Sender from, in Prepare message)
    {
        if (!_checks.AdmitFromOwner(from, message.Ballot, message.From))
        {
            return;
        }
        var isNewBallot = message.Ballot > acceptor.Promised;
        if (acceptor.Step(message) == Answer.Nack)
        {
            Refuse(from, message.Ballot);
            return;
        }
        election.MakeWay(message, isNewBallot);
        // The page may show acceptances that are not durable yet, so it waits for all records so far.
        var page = acceptor.Page(message.Ballot, message.From, learner.ChosenUpTo);
        context.Output.Send(from.Node, page, context.Output.LastRecord);
    }

    public void Step(in Sender from, in Promise message)
    {
        var highest = Slot.Max(message.From, Slot.Max(message.Through, message.ChosenUpTo));
        if (_checks.AdmitVote(from, message.Ballot, highest) && proposer.Awaits(message.Ballot) &&
            _checks.Admit(from, message))
        {
            election.Step(context.PlaceOf(from), message);
        }
    }

    public void Step(in Sender from, in Nack message)
    {
        if (_checks.Admit(from, message.Promised, Slot.Zero))
        {
            election.Step(message);
        }
    }

    public void Step(in Sender from, in Accept message)
    {
        var highest = Slot.Max(message.Slot, message.ChosenUpTo);
        if (!_checks.AdmitFromOwner(from, message.Ballot, highest) || !_checks.Admit(from, message.Decree))
        {
            return;
        }
        var answer = acceptor.Step(message, learner.ChosenUpTo, out var record);
        if (answer == Answer.Nack)
        {
            Refuse(from, message.Ballot);
            return;
        }
        if (answer == Answer.Yes)
        {
            context.Output.SendAccepted(from.Node, message.Ballot, message.Slot, record);
        }
        election.GiveWayTo(message.Ballot);
        election.Follow(message.Ballot);
        learner.ChosenUnder(message.Ballot, message.ChosenUpTo);
    }

    public void Step(in Sender from, in Accepted message)
    {
        if (_checks.AdmitVote(from, message.Ballot, Slot.Max(message.First, message.Last)))
        {
            proposer.Step(context.PlaceOf(from), message);
        }
    }

    public void Step(in Sender from, in Chosen message)
    {
        if (_checks.AdmitFromOwner(from, message.Ballot, message.UpTo))
        {
            election.Follow(message.Ballot);
            learner.ChosenUnder(message.Ballot, message.UpTo);
        }
    }

    public void Step(in Sender from, in Heartbeat message)
    {
        if (from.Configuration > context.Configuration.Number
            && _checks.AdmitAcrossConfigurations(from, message.ChosenUpTo))
        {
            ahead.Hear(from.Node, from.Configuration);
            learner.Know(message.ChosenUpTo);
            return;
        }
        if (!_checks.Admit(from, Ballot.Max(message.Promised, message.Leader), message.ChosenUpTo))
        {
            if (_checks.IsMember(from))
            {
                election.Approach(message.Promised);
            }
            return;
        }
        election.Step(context.PlaceOf(from), message);
        learner.Know(message.ChosenUpTo);
        if (message.Leader.Node == from.Node)
        {
            learner.ChosenUnder(message.Leader, message.ChosenUpTo);
        }
    }

    public void Step(in Sender from, in CatchUp message)
    {
        var highest = Slot.Max(message.First, message.Last);
        if ((_checks.AdmitAcrossConfigurations(from, highest) || _checks.Admit(from, Ballot.None, highest))
            && _catchUps.TryAnswer(from.Node, message.First))
        {
            learner.Serve(from.Node, message);
        }
    }

    public void Step(in Sender from, in Learn message)
    {
        // Of another configuration's decrees only the next one is taken. A later slot may lie after the end of this
        // configuration, where its members have void decrees.
        var isNextFromAhead = _checks.AdmitAcrossConfigurations(from, message.Slot) && !context.IsSealed
            && from.Configuration > context.Configuration.Number && message.Slot == learner.ChosenUpTo.Next;
        if (!(isNextFromAhead || _checks.Admit(from, Ballot.None, message.Slot))
            || !_checks.Admit(from, message.Decree))
        {
            return;
        }
        if (message.Slot == Slot.Zero && message.Decree != context.DecreeOfSlotZero)
        {
            _checks.Reject(from, Ballot.None); // The log of another cluster.
            return;
        }
        if (proposer.IsContradictedBy(message.Slot, message.Decree))
        {
            leadership.End(ReplicaEventKind.LeadershipLostToHigherBallot);
        }
        if (!learner.Learn(message.Slot, message.Decree))
        {
            _dispute.Add(context.PlaceOf(from), message.Slot, context.Log.At(message.Slot).Decree);
        }
        catchUp.HearAnswer(message.Slot, message.EndsAnswer);
        if (!isNextFromAhead)
        {
            connectivity.TrustChosenReport(context.PlaceOf(from));
        }
    }

    public void Step(in Sender from, in Confirm message)
    {
        if (!_checks.AdmitFromOwner(from, message.Ballot, Slot.Zero))
        {
            return;
        }
        if (acceptor.Promised > message.Ballot)
        {
            Refuse(from, message.Ballot);
        }
        else
        {
            context.Output.Send(from.Node, new Confirmed(message.Ballot, message.Round));
        }
    }

    public void Step(in Sender from, in Confirmed message)
    {
        if (_checks.AdmitVote(from, message.Ballot, Slot.Zero) && proposer.IsLeading && message.Ballot == proposer.Ballot)
        {
            reads.Confirm(context.PlaceOf(from), message.Round);
        }
    }

    public void Step(in Sender from, in ReadIndex message)
    {
        if (!_checks.Admit(from, message.Ballot, Slot.Zero) || !context.Configuration.IsMember(message.Asker))
        {
            return;
        }
        var confirms = !message.Ballot.IsNone && message.Asker == from.Node;
        if (!proposer.IsLeading)
        {
            // Relayed only once. Otherwise two nodes could send a question back and forth without end.
            if (!confirms && message.Asker == from.Node)
            {
                Relay(from, message);
            }
            return;
        }
        if (message.Asker == context.Self || (!message.Ballot.IsNone && message.Ballot != proposer.Ballot))
        {
            return;
        }
        if (confirms && proposer.MayServeReads && reads.SufficesWith(context.PlaceOf(from)))
        {
            reads.Answer(from.Node, message.Asker, message.Request, learner.ChosenUpTo);
        }
        else
        {
            reads.Add(from.Node, message.Asker, message.Request);
        }
    }

    public void Step(in Sender from, in ReadIndexed message)
    {
        if (!_checks.Admit(from, Ballot.None, message.Index))
        {
            return;
        }
        if (message.Asker == context.Self)
        {
            question.Step(message);
        }
        else if (context.Configuration.IsMember(message.Asker) && message.Asker != from.Node)
        {
            context.Output.Send(message.Asker, message);
        }
    }

    public void Step(in Sender from, in Forward message)
    {
        // A command that is refused for another reason is dropped. Its sender repeats it, or reports an unknown
        // outcome.
        if (_checks.Admit(from, Ballot.None, Slot.Zero) && leadership.Propose(message.Command) == Proposal.NotLeading &&
            election.LeaderBallot.Node is var leader && leader != NodeId.None && leader != from.Node)
        {
            context.Output.Send(leader, message);
        }
    }

    public void Step(in Sender from, in TransferLeadership message)
    {
        if (_checks.AdmitFromOwner(from, message.Ballot, Slot.Zero))
        {
            election.Step(message);
        }
    }

    public void Write(StateWriter writer) => _dispute.Write(writer);

    public void Read(ref StateReader reader) => _dispute.Read(ref reader);

    private void Refuse(in Sender from, Ballot asked) =>
        context.Output.Send(from.Node, new Nack(asked, acceptor.Promised));

    private void Relay(in Sender from, in ReadIndex message)
    {
        if (election.LeaderBallot.Node is var leader && leader != NodeId.None && leader != from.Node)
        {
            context.Output.Send(leader, message);
        }
    }
}
