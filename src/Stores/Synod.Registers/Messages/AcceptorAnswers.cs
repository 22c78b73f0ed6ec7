using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Changes;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Membership;

namespace Synod.Registers.Messages;

/// <summary>
/// Answers the Prepare and the Accept of a peer. A vote takes the lane of its request. The methods return false for a
/// malformed message.
/// </summary>
/// <param name="context">The objects that the parts of the actor share.</param>
/// <param name="rescan">Learns how far the repair of a peer has come.</param>
/// <param name="isPossible">Whether the round of a ballot is plausible.</param>
internal sealed class AcceptorAnswers(RegisterContext context, RegisterRescan rescan, Func<Ballot, bool> isPossible)
{
    public bool TryPrepare(
        NodeId from, PeerLane lane, ulong ticket, Ballot ballot, MessageKind kind, ref ByteReader reader)
    {
        var known = reader.Ballot();
        var key = reader.Bytes().Span;
        var digest = kind == MessageKind.PrepareKnown ? reader.Bytes().Span : default;
        if (reader.IsBad || ballot.IsNone || !isPossible(ballot) || key.Length > context.Options.KeyBytesMax)
        {
            return false;
        }
        context.Ballots.Cover(ballot);
        var reply = context.Acceptor.Step(key, new Prepare(ballot), new Report(from, known, null));
        if (!digest.IsEmpty && reply.AcceptedBallot != known && reply.AcceptedValue is { } value
            && digest.SequenceEqual(ValueDigest.Of(value.Span)))
        {
            MessageWriter.PromiseKnown(context.Outbox, ticket, reply);
        }
        else
        {
            MessageWriter.Reply(context.Outbox, ticket, reply, known);
        }
        var hash = KeyHash.Of(key);
        context.Outbox.Send(from, context.RecordOfPromise(hash), lane);
        if (lane != RepairRound.OwnLane)
        {
            context.PeerPrepares.Add(context.Now, hash);
        }

        NoteCollision(from, lane, hash, reply);
        return true;
    }

    public bool TryAccept(
        NodeId from, PeerLane lane, ulong ticket, Ballot ballot, Ballot next, MessageKind kind, ref ByteReader reader)
    {
        var accept = new AcceptMessage(kind, ballot, next, ref reader);
        var key = accept.Key;
        var basis = accept.Basis;
        if (reader.IsBad || ballot.IsNone || !isPossible(ballot) || !isPossible(next) || basis >= ballot
            || key.Length > context.Options.KeyBytesMax)
        {
            return false;
        }
        if (lane == RepairRound.OwnLane)
        {
            rescan.TakePeerPosition(from, key);
        }
        var hash = KeyHash.Of(key);
        var recordOfFormerValue = context.Acceptor.RecordOf(hash);
        if (!accept.TryVote(context.Acceptor, hash, out var vote))
        {
            return false;
        }
        if (vote is not { } reply)
        {
            if (kind == MessageKind.AcceptPatch) // After a repair of a peer, this node's catch-up fetches the value.
            {
                MessageWriter.BaseMissing(context.Outbox, ballot.Round, isOfForward: false, key);
                context.Outbox.Send(from, after: 0);
            }
            return true;
        }
        if (basis is not null && reply.Kind == ReplyKind.Accepted)
        {
            // Without this promise, the proposer's own sync would begin only after the sync of a peer.
            context.Ballots.Cover(ballot);
            MessageWriter.ConditionHolds(context.Outbox, ticket, ballot);
            context.Outbox.Send(from, Math.Max(context.Ballots.Record, recordOfFormerValue));
        }
        // A repair is no reason to forward the next change, and a repeated Accept shows no progress.
        if (lane != RepairRound.OwnLane && context.Acceptor.RecordOf(hash) != recordOfFormerValue)
        {
            context.PeerChanges.Add(context.Now, hash);
        }

        NoteCollision(from, lane, hash, reply);
        MessageWriter.Reply(context.Outbox, ticket, reply, Ballot.None);
        context.Outbox.Send(from, context.Acceptor.RecordOf(hash), lane);
        return true;
    }

    /// <summary>
    /// The node that has outbid a peer must learn of it too. Otherwise it would go on outbidding the owner. A repair
    /// gives way to clients by itself.
    /// </summary>
    private void NoteCollision(NodeId from, PeerLane lane, ulong hash, in Reply reply)
    {
        if (reply.Kind == ReplyKind.Nack && lane != RepairRound.OwnLane)
        {
            context.NoteRefusal(hash, from, reply.Promised);
        }
    }
}
