using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Core;
using Synod.Registers.Scans;

namespace Synod.Registers.Moves;

/// <summary>One register of a <see cref="PageMove"/>. An ordinary proposer counts its votes.</summary>
internal sealed class MovedRegister(RegisterContext context, ScanEntry entry)
{
    private readonly RegisterProposer _proposer = new(context.Configuration);
    private ulong _horizon;

    public ScanEntry Entry => entry;

    /// <summary>The value of the entry; null if the page only asks for reports.</summary>
    public Value? Value { get; private set; }

    /// <summary>The voters that have shown the ballot of the entry.</summary>
    public MemberSet Holders { get; private set; }

    public bool IsProposed => _proposer.Phase == ProposerPhase.Proposing;

    public bool IsChosen => _proposer.Phase == ProposerPhase.Chosen;

    public void Prepare(Ballot ballot)
    {
        Value = context.Acceptor.Find(entry.Key.Span).AcceptedValue;
        _proposer.Prepare(ballot);
    }

    public void Take(NodeId from, PageVote vote, ulong horizon)
    {
        var reply = new Reply(ReplyKind.Promise, from, _proposer.Ballot, Ballot.None, Ballot.None, null);
        switch (vote)
        {
            case PageVote.Same:
                Holders = Holders.With(context.Configuration.PlaceOf(from));
                _proposer.Step(reply with { AcceptedBallot = entry.Accepted, AcceptedValue = Value });
                break;
            case PageVote.Empty:
                _horizon = Math.Max(_horizon, HorizonRule.OfPromise(Ballot.None, horizon));
                _proposer.Step(reply);
                break;
            case PageVote.Accepted:
                _proposer.Step(reply with { Kind = ReplyKind.Accepted });
                break;
            default:
                break;
        }
    }

    /// <summary>Proposes the value that phase 1 has found. A dead one needs a round that writes a tombstone.</summary>
    public void ProposeIfPrepared()
    {
        if (_proposer is { Phase: ProposerPhase.Prepared, Value: { } found }
            && !context.Horizons.IsDead(_proposer.ValueBallot, _horizon))
        {
            _proposer.Propose(found, next: Ballot.None);
        }
    }
}
