using Synod.Contracts;
using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Messages;

namespace Synod.Registers.Changes;

/// <summary>
/// Sends the Prepare and the Accept of a round. A round that repairs a register moves its value only once: it asks just
/// a quorum for promises, and names the value by a digest or a ballot to the peers that have it.
/// </summary>
internal sealed class RoundSender(RegisterContext context, ChangeApplication application)
{
    /// <summary>A value that no voter lacks takes no time on the link, but it needs memory and the disk.</summary>
    public const int UnmovedPerMoved = 8;

    /// <summary>Enough for another node to learn of its refusal, and to complete both phases.</summary>
    private const int YieldedRoundTrips = 3;

    /// <summary>The bytes that the last repairs have moved, on average. At first they count as long.</summary>
    public double RepairBytes { get; private set; } = context.Options.PayloadBytesMax / 2;

    /// <summary>
    /// Whether an Accept prepares a ballot for the next change. After a repair, that ballot would only outbid the
    /// client of another node. But a repair that finds a newer value may have interrupted that client, which then
    /// forwards its change.
    /// </summary>
    public static bool ExpectsChange(KeyProposer key) => key.Lane != PeerLane.Bulk
        || (!key.Known.AcceptedBallot.IsNone && key.Proposer.ValueBallot > key.Known.AcceptedBallot);

    public void Prepare(KeyProposer key, bool isRepeated)
    {
        var (lane, receivers) = (key.Lane, ReceiversOf(key, isRepeated));
        if (lane == PeerLane.Bulk && !isRepeated)
        {
            receivers = key.Asked = context.Peers.ChooseQuorum();
        }
        else if (lane == PeerLane.Bulk && !context.HasStalled(key.Asked, lane)
            && key.Promisers.ComplementIn(key.Asked).Intersect(receivers).Count == 0)
        {
            return; // The answers may still be on their way. Late bytes alone can be those of another store.
        }
        else if (lane == PeerLane.Bulk)
        {
            // Otherwise each attempt would begin with a silent peer, and be outbid before it asks the others.
            context.Peers.Prefer(key.Promisers.Union(key.Asked.ComplementIn(context.Others)));
        }
        if (application.ReadsTimeToLive(key))
        {
            context.AskForAges(key.Ticket, key.Key.Span);
        }
        // A rewrite that only some voters have accepted leaves equal values under different ballots.
        var digest = lane == PeerLane.Bulk && key.Known.AcceptedValue is { } own
            && own.Length > context.Options.ShortValueBytesMax && receivers.Count > 0
                ? ValueDigest.Of(own.Span)
                : null;
        MessageWriter.Prepare(
            context.Outbox, key.Ticket, key.Proposer.Ballot, key.Known.AcceptedBallot, key.Key.Span, digest);
        receivers = digest is null ? receivers : receivers.Intersect(context.Peers.Connected);
        context.Outbox.Send(receivers, context.Ballots.Record, lane);
    }

    /// <summary>The ballot by which an Accept can name the next value; none if it must carry that value.</summary>
    public Ballot KnownBallotOf(KeyProposer key, in Value next) =>
        next.Length > context.Options.ShortValueBytesMax && key.Lane == PeerLane.Bulk && next == key.Proposer.Value
            ? key.Proposer.ValueBallot
            : Ballot.None;

    public void Accept(KeyProposer key, bool isRepeated)
    {
        var (lane, receivers) = (key.Lane, ReceiversOf(key, isRepeated));
        if (lane == PeerLane.Bulk && !isRepeated)
        {
            var bytes = key.Accept.Value.Length / (key.IsLacked ? 1 : UnmovedPerMoved);
            RepairBytes += (bytes - RepairBytes) / 4;
        }
        for (var place = 0; lane == PeerLane.Bulk && place < context.Configuration.Voters.Count; place++)
        {
            // A peer that was not asked probably has the value. Otherwise its own catch-up fetches it. If the round
            // needs that peer after all, it times out, and the next one asks that peer.
            if (receivers.Intersect(context.Peers.Connected).Contains(place)
                && key.KnownBallotAt(place) is { IsNone: false } known)
            {
                MessageWriter.AcceptKnown(context.Outbox, key.Ticket, key.Accept, known, key.Key.Span);
                context.Outbox.Send(context.Configuration.Voters[place], context.Ballots.Record, lane);
                receivers = MemberSet.Empty.With(place).ComplementIn(receivers);
            }
        }
        if (receivers.Count > 0)
        {
            MessageWriter.Accept(context.Outbox, key.Ticket, key.Accept, key.Basis, key.Key.Span);
            context.Outbox.Send(receivers, context.Ballots.Record, lane);
        }
    }

    /// <summary>
    /// How much longer a refused repair waits if another node has begun a round of the register. On a long link the two
    /// would outbid each other many times.
    /// </summary>
    public TimeSpan YieldOf(KeyProposer key, ulong draw) =>
        key.Lane == PeerLane.Bulk && context.Acceptor.Find(key.Key.Span).Promised > key.Proposer.Ballot
            ? context.NearestRoundTrip() * YieldedRoundTrips * (1 + (draw / (double)ulong.MaxValue))
            : TimeSpan.Zero;

    /// <summary>
    /// Whether another node has written the register while its repair yielded. The repair then ends, because the next
    /// list shows whether it is still needed. Otherwise it would outbid each write of a busy client.
    /// </summary>
    public bool IsOvertaken(KeyProposer key) =>
        YieldOf(key, 0) > TimeSpan.Zero && context.Acceptor.AcceptedOf(key.Key.Span) > key.Proposer.Ballot;

    private MemberSet ReceiversOf(KeyProposer key, bool isRepeated) =>
        isRepeated ? key.Repetitions.Repeat(context, key.Lane) : key.Repetitions.Begin(context);
}
