using Synod.Paxos;
using Synod.Registers.Changes;
using Synod.Registers.Core;
using Synod.Registers.Messages;

namespace Synod.Registers.Queues;

/// <summary>The messages about a turn. The numbers are part of the wire format and are never reused.</summary>
internal enum TurnStep : byte
{
    /// <summary>To the owner: the sender needs a round of its own.</summary>
    Ask = 1,

    /// <summary>From the owner: it begins no round until the end of the turn.</summary>
    Grant = 2,

    /// <summary>To the owner: the round has ended, or is no longer needed.</summary>
    End = 3,

    /// <summary>From the owner: the receiver has the first of the <see cref="WaitingPlaces"/>.</summary>
    Call = 4,
}

/// <summary>
/// Lets a request wait in the owner's queue although only its own node can propose it, such as that node's first change
/// of a register. When its turn has come, the owner pauses for one round of that node.
/// </summary>
internal sealed class KeyTurns(RegisterContext context)
{
    /// <summary>Asks for a turn, unless the last round has met no other one.</summary>
    public bool TryAsk(KeyProposer key, NodeId owner)
    {
        if (!context.Collisions.Contains(context.Now, key.Hash) || !context.IsGateOpen())
        {
            return false;
        }

        Send(owner, TurnStep.Ask, key.Key.Span);
        key.Await(Stage.AwaitingTurn, owner, context.Now);
        return true;
    }

    /// <summary>Grants a turn, if the first entry asks for one. That entry stays until the turn ends.</summary>
    public bool TryGrant(KeyProposer key, Ballot promised)
    {
        while (key.Pending is [{ Wish: PeerWish.Turn, Id.Node: var peer }, ..])
        {
            if (context.Peers.Answers(peer))
            {
                Send(peer, TurnStep.Grant, key.Key.Span, promised);
                key.Await(Stage.Yielding, peer, context.Now);
                return true;
            }

            key.RemoveAt(0);
        }

        return false;
    }

    /// <summary>Takes a grant. Returns whether the next round of the key can begin.</summary>
    /// <param name="from">The owner.</param>
    /// <param name="key">The register.</param>
    /// <param name="proposer">Its proposer, or null if all its requests have ended.</param>
    /// <param name="promised">The owner's promise, which the round must exceed.</param>
    public bool TakeGrant(NodeId from, ReadOnlySpan<byte> key, KeyProposer? proposer, Ballot promised)
    {
        if (proposer is { Stage: Stage.AwaitingTurn } && proposer.Awaited == from)
        {
            context.Ballots.Next(above: promised);
            proposer.TurnFrom = from;
            return true;
        }

        if (proposer?.TurnFrom != from)
        {
            Send(from, TurnStep.End, key);
        }

        return false;
    }

    /// <summary>Returns the turn of this node, if it has one.</summary>
    public void End(KeyProposer key)
    {
        if (key.TurnFrom != NodeId.None)
        {
            Send(key.TurnFrom, TurnStep.End, key.Key.Span);
            key.TurnFrom = NodeId.None;
        }
    }

    /// <summary>Wakes the request that has moved up to the first place in the last round.</summary>
    public void CallNext(KeyProposer key)
    {
        if (key.CallsNext == context.Self)
        {
            context.Transactions.Wake(key.Key.Span, key.Hash);
        }
        else if (key.CallsNext != NodeId.None && context.IsGateOpen())
        {
            Send(key.CallsNext, TurnStep.Call, key.Key.Span);
        }

        key.CallsNext = NodeId.None;
    }

    private void Send(NodeId to, TurnStep step, ReadOnlySpan<byte> key, Ballot promised = default)
    {
        MessageWriter.Turn(context.Outbox, step, promised, key);
        context.Outbox.Send(to, after: 0);
    }
}
