using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Messages;

namespace Synod.Registers.Changes;

/// <summary>
/// Answers a peer that lacks the base of a patch. The round has often ended without that peer. It still gets this
/// node's newest Accept, because otherwise it could not apply any later patch either.
/// </summary>
internal sealed class WholeValues(RegisterContext context, RoundTable table)
{
    private const int EntriesMax = 256;

    /// <summary>The last answers. Registers share entries, so a value can be sent once too often.</summary>
    private readonly (NodeId To, ulong Hash, Ballot Ballot)[] _sent = new (NodeId, ulong, Ballot)[EntriesMax];

    public void Send(NodeId to, ReadOnlySpan<byte> key, Ballot missed)
    {
        var hash = KeyHash.Of(key);
        ref var sent = ref _sent[(hash ^ to.Number) % EntriesMax];
        if (sent.To == to && sent.Hash == hash && sent.Ballot >= missed)
        {
            return; // A far peer asks once for each patch that was on its way.
        }

        var held = context.Acceptor.AcceptedOf(key);
        if (table.Find(key, hash) is { Stage: Stage.Proposing } round)
        {
            MessageWriter.Accept(context.Outbox, round.Ticket, round.Accept, round.Basis, key);
            sent = (to, hash, round.Accept.Ballot);
        }
        else if (held >= missed && held.Node == context.Self && held.Incarnation == context.Incarnation)
        {
            // This is a late copy of an Accept whose phase 1 is complete, because this node's acceptor has taken it.
            // It prepares no next ballot. That is safe only because no round counts the votes for it any more.
            var accept = new Accept(held, context.Acceptor.Find(key).AcceptedValue!.Value, Ballot.None);
            MessageWriter.Accept(context.Outbox, ticket: 0, accept, basis: null, key);
            sent = (to, hash, held);
        }
        else
        {
            return; // The proposer of the newer value answers for it.
        }
        context.Counters.BasesMissed++;
        context.Outbox.Send(to, context.Ballots.Record);
    }
}
