using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Changes;
using Synod.Registers.Contents;
using Synod.Registers.Core;

namespace Synod.Registers.Queues;

/// <summary>Takes the messages about the queue of a key. The methods return false for a malformed message.</summary>
/// <param name="context">The objects that the parts of the actor share.</param>
/// <param name="rounds">Has the queues.</param>
/// <param name="isPossible">Whether the round of a ballot is plausible.</param>
internal sealed class QueueMessages(RegisterContext context, ChangeRounds rounds, Func<Ballot, bool> isPossible)
{
    /// <summary>No link and no request takes longer. The limit keeps all sums of such times in range.</summary>
    private static readonly TimeSpan TimeMax = TimeSpan.FromHours(1);

    public static TimeSpan TimeOf(ulong ticks) => TimeSpan.FromTicks((long)Math.Min(ticks, (ulong)TimeMax.Ticks));

    public bool TryTakeStanding(NodeId from, ulong ticks, ref ByteReader reader)
    {
        var standing = new Standing(reader.U8(), TimeOf(ticks));
        if (reader.IsBad)
        {
            return false;
        }

        context.Owners.Take(from, standing);
        return true;
    }

    public bool TryTakeTurn(NodeId from, ref ByteReader reader)
    {
        var step = (TurnStep)reader.U8();
        var promised = reader.Ballot();
        var key = reader.Bytes();
        if (reader.IsBad || step is < TurnStep.Ask or > TurnStep.Call || !isPossible(promised)
            || key.Length > context.Options.KeyBytesMax)
        {
            return false;
        }

        switch (step)
        {
            case TurnStep.Ask:
                Add(from, key, new PendingChange { Wish = PeerWish.Turn });
                break;
            case TurnStep.Grant:
                rounds.TakeGrant(from, key.Span, promised);
                break;
            case TurnStep.End:
                rounds.EndYield(from, key.Span);
                break;
            default:
                context.Transactions.Wake(key.Span, KeyHash.Of(key.Span));
                break;
        }

        return true;
    }

    public bool TryTakeRead(NodeId from, ulong ticket, ref ByteReader reader)
    {
        var wish = reader.Flag() ? PeerWish.Value : PeerWish.Ballot;
        var key = reader.Bytes();
        if (reader.IsBad || key.Length > context.Options.KeyBytesMax)
        {
            return false;
        }

        Add(from, key, new PendingChange { Wish = wish, OriginTicket = ticket });
        return true;
    }

    /// <summary>A full node drops the entry. Its sender then stops waiting, as after a lost packet.</summary>
    private void Add(NodeId from, ReadOnlyMemory<byte> key, PendingChange entry)
    {
        if (rounds.Count < context.Options.RequestsMax)
        {
            entry.Id = new ChangeId(from, Incarnation: 0, Sequence: 0);
            entry.Deadline = context.Now + context.Options.RequestTimeout;
            rounds.Add(key, KeyHash.Of(key.Span), entry);
        }
    }
}
