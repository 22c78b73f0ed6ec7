using Synod.Contracts;
using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Messages;

namespace Synod.Registers.Changes;

/// <summary>
/// A round that writes a register again, for a catch-up or a rescan. It moves the value only once: it asks just a
/// quorum for promises, and names the value by a digest or a ballot to the peers that have it. It gives way to clients.
/// </summary>
internal sealed class RepairRound(RegisterContext context, ChangeApplication application)
    : RoundKind(context, application)
{
    /// <summary>Repairs have a lane of their own, so that clients do not wait behind them.</summary>
    public const PeerLane OwnLane = PeerLane.Bulk;

    /// <summary>A value that no voter lacks takes no time on the link, but it needs memory and the disk.</summary>
    public const int UnmovedPerMoved = 8;

    /// <summary>Enough for another node to learn of its refusal, and to complete both phases.</summary>
    private const int YieldedRoundTrips = 3;

    /// <summary>The bytes that the last repairs have moved, on average. At first they count as long.</summary>
    public double AverageBytes { get; private set; } = context.Options.PayloadBytesMax / 2;

    protected override PeerLane Lane => OwnLane;

    public override void Prepare(KeyProposer key, bool isRepeated)
    {
        var receivers = ReceiversOf(key, isRepeated);
        if (!isRepeated)
        {
            key.Repair.Asked = Context.Peers.ChooseQuorum();
            receivers = key.Repair.Asked;
        }
        else if (!Context.HasStalled(key.Repair.Asked, Lane)
            && key.Repair.Promisers.ComplementIn(key.Repair.Asked).Intersect(receivers).Count == 0)
        {
            return; // The answers may still be on their way. Late bytes alone can be those of another store.
        }
        else
        {
            // Otherwise each attempt would begin with a silent peer, and be outbid before it asks the others.
            Context.Peers.Prefer(key.Repair.Promisers.Union(key.Repair.Asked.ComplementIn(Context.Others)));
        }
        // A rewrite that only some voters have accepted leaves equal values under different ballots.
        if (key.Known.AcceptedValue is { } own && IsLong(own) && receivers.Count > 0)
        {
            SendPrepare(key, receivers.Intersect(Context.Peers.Connected), ValueDigest.Of(own.Span));
        }
        else
        {
            SendPrepare(key, receivers, digest: null);
        }
    }

    public override void Promised(KeyProposer key, in Reply promise) => key.Repair.Add(promise);

    public override void Prepared(KeyProposer key) => Context.Peers.Prefer(key.Repair.Promisers);

    /// <summary>
    /// A prepared ballot would only outbid the client of another node. But a repair that finds a newer value may have
    /// interrupted that client, which then forwards its change.
    /// </summary>
    public override bool ExpectsChange(KeyProposer key) =>
        !key.Known.AcceptedBallot.IsNone && key.Proposer.ValueBallot > key.Known.AcceptedBallot;

    public override void Accept(KeyProposer key, bool isRepeated)
    {
        var receivers = ReceiversOf(key, isRepeated);
        if (!isRepeated)
        {
            var bytes = key.Accept.Value.Length / (key.Repair.IsLacked(key.Accept) ? 1 : UnmovedPerMoved);
            AverageBytes += (bytes - AverageBytes) / 4;
        }
        for (var place = 0; place < Context.Configuration.Voters.Count; place++)
        {
            // A peer that was not asked probably has the value. Otherwise its own catch-up fetches it. If the round
            // needs that peer after all, it times out, and the next one asks that peer.
            if (receivers.Intersect(Context.Peers.Connected).Contains(place)
                && key.Repair.KnownBallotAt(place, key.Accept, key.KnownBallot) is { IsNone: false } known)
            {
                MessageWriter.AcceptKnown(Context.Outbox, key.Ticket, key.Accept, known, key.Key.Span);
                Context.Outbox.Send(Context.Configuration.Voters[place], Context.Ballots.Record, Lane);
                receivers = MemberSet.Empty.With(place).ComplementIn(receivers);
            }
        }
        SendAccept(key, receivers);
    }

    /// <summary>
    /// A repair waits longer if another node has begun a round of the register. On a long link the two would outbid
    /// each other many times. Each message of that round can also wait for a long value.
    /// </summary>
    public override TimeSpan YieldOf(KeyProposer key, ulong draw)
    {
        var rival = Context.Acceptor.Peek(key.Key.Span).Promised;
        if (rival <= key.Proposer.Ballot)
        {
            return TimeSpan.Zero;
        }
        var roundTrip = Context.NearestRoundTrip() + Context.Links.DelayOf(rival.Node, PeerLane.Data).Progress;
        return roundTrip * YieldedRoundTrips * (1 + (draw / (double)ulong.MaxValue));
    }

    /// <summary>
    /// A repair ends if another node has written the register meanwhile, because the next list shows whether it is
    /// still needed. Otherwise it would outbid each write of a busy client.
    /// </summary>
    public override bool IsOvertaken(KeyProposer key) =>
        YieldOf(key, 0) > TimeSpan.Zero && Context.Acceptor.AcceptedOf(key.Key.Span) > key.Proposer.Ballot;

    private bool IsLong(in Value value) => value.Length > Context.Options.ShortValueBytesMax;
}
