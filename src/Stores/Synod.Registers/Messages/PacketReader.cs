using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Changes;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Deletion;
using Synod.Registers.Expiry;
using Synod.Registers.Membership;
using Synod.Registers.Moves;
using Synod.Registers.Queues;
using Synod.Registers.Reads;
using Synod.Registers.Repair;
using Synod.Registers.Scans;

namespace Synod.Registers.Messages;

/// <summary>
/// Reads the packets of peers, and passes each message to the object that handles it. An invalid message changes
/// nothing.
/// </summary>
internal sealed class PacketReader(RegisterContext context, ChangeRounds rounds, ReadExchange reads, ScanExchange scans,
    TombstoneRemoval removal, RegisterRescan rescan, RegisterCatchUp catchUp)
{
    /// <summary>
    /// How far the round of a peer may lie above all rounds that this node knows. A restore moves the rounds to at most
    /// half of that, and correct nodes need centuries for the rest. A faulty peer must send 512 such rounds to exhaust
    /// the number space.
    /// </summary>
    private const ulong RoundLeapMax = 1UL << 53;

    private ulong _highestRound = Math.Max(1, context.Acceptor.HighestRound);

    /// <summary>
    /// The horizon of the registers that the sender of the present packet lacks. That of a later packet does not count,
    /// because the sender can have got the register in between.
    /// </summary>
    private ulong _horizon;

    /// <summary>The lane of the present packet. The votes on its requests take the same one.</summary>
    private PeerLane _lane;

    /// <summary>The age of the next forwarded change.</summary>
    private TimeSpan _waited;

    private AcceptorAnswers Answers => field ??= new AcceptorAnswers(context, rescan, IsPossible);

    private QueueMessages Queues => field ??= new QueueMessages(context, rounds, IsPossible);

    private PageMessages Pages => field ??= new PageMessages(context, rescan, IsPossible);

    /// <summary>Takes a packet.</summary>
    /// <returns>False if a message was malformed. The messages before it were taken.</returns>
    public bool TryDeliver(NodeId from, PeerLane lane, ReadOnlyMemory<byte> packet)
    {
        var reader = new ByteReader(packet);
        var header = RegisterPacketHeader.Read(ref reader);
        if (reader.IsBad)
        {
            return false;
        }
        if (header.Configuration != context.Configuration.Number
            || header.Incarnation != context.Configuration.IncarnationOf(from) || header.Incarnation == 0)
        {
            // The sender uses other quorums, or it may have lost its promises.
            context.Counters.PacketsRefused++;
            return true;
        }
        (_horizon, _lane) = (0, lane);
        while (!reader.IsAtEnd)
        {
            if (!TryDeliver(from, header.Incarnation, (MessageKind)reader.U8(), reader.U64(), ref reader))
            {
                return false;
            }
        }
        return !reader.IsBad;
    }

    private bool TryDeliver(NodeId from, uint incarnation, MessageKind kind, ulong ticket, ref ByteReader reader)
    {
        switch (kind)
        {
            case MessageKind.Prepare or MessageKind.PrepareKnown:
                return Answers.TryPrepare(
                    from, _lane, ticket, BallotOf(reader.U64(), from, incarnation), kind, ref reader);
            case MessageKind.PromiseKnown:
                // The known value changes only with the ballot, and a promise for an earlier ballot does not count.
                var equal = new Reply(
                    ReplyKind.Promise, from, OwnBallot(reader.U64()), Ballot.None, reader.Ballot(),
                    rounds.KnownOf(ticket).AcceptedValue);
                return !reader.IsBad && IsPossible(equal.AcceptedBallot) && rounds.TryTake(ticket, equal);
            case MessageKind.Accept or MessageKind.ConditionalAccept or MessageKind.AcceptKnown:
            case MessageKind.AcceptPatch:
                var ballot = BallotOf(reader.U64(), from, incarnation);
                var next = BallotOf(reader.U64(), from, incarnation);
                return Answers.TryAccept(from, _lane, ticket, ballot, next, kind, ref reader);
            case MessageKind.BaseMissing:
                return TrySendWhole(from, ref reader);
            case MessageKind.ConditionHolds:
                var prepared = OwnBallot(reader.U64());
                if (!reader.IsBad)
                {
                    rounds.TakeConditionHolds(ticket, prepared);
                }
                return !reader.IsBad;
            case MessageKind.Promise:
                var promise = OwnBallot(reader.U64());
                var known = rounds.KnownOf(ticket);
                if (!TryReadAccepted(
                    ref reader, known.AcceptedBallot, known.AcceptedValue, out var accepted, out var value))
                {
                    return false;
                }
                if (HorizonRule.OfPromise(accepted, _horizon) is not 0 and var horizon)
                {
                    rounds.TakeHorizon(ticket, promise, horizon);
                }
                return rounds.TryTake(
                    ticket, new Reply(ReplyKind.Promise, from, promise, Ballot.None, accepted, value));
            case MessageKind.Accepted:
                var chosen = OwnBallot(reader.U64());
                return !reader.IsBad
                    && rounds.TryTake(
                        ticket, new Reply(ReplyKind.Accepted, from, chosen, Ballot.None, Ballot.None, null));
            case MessageKind.Nack:
                var refused = OwnBallot(reader.U64());
                var promised = reader.Ballot();
                if (reader.IsBad || !IsPossible(promised))
                {
                    return false;
                }
                // A peer that has restarted refuses all rounds up to its mark. The others may accept before its refusal
                // arrives. If this node did not skip those rounds, that peer would miss every change.
                context.Ballots.Next(above: promised);
                return rounds.TryTake(ticket, new Reply(ReplyKind.Nack, from, refused, promised, Ballot.None, null));
            case MessageKind.Query or MessageKind.QueryBallot:
                return TryQuery(from, ticket, kind, ref reader);
            case MessageKind.Report:
                if ((ticket & TombstoneRemoval.TicketFlag) != 0)
                {
                    if (!TryReadAccepted(ref reader, default, null, out accepted, out _))
                    {
                        return false;
                    }
                    removal.Take(ticket, new Report(from, accepted, null));
                    return true;
                }
                var held = reads.KnownOf(ticket);
                return TryReadAccepted(ref reader, held.AcceptedBallot, held.AcceptedValue, out accepted, out value)
                    && reads.TryTake(ticket, new Report(from, accepted, value));
            case MessageKind.CompareBallots:
                return reads.Snapshots.TryAnswer(from, ticket, ref reader);
            case MessageKind.BallotsCompared:
                return reads.Snapshots.TryTake(from, ticket, ref reader);
            case MessageKind.AgeQuery:
                return AgeMessages.TryAnswer(context, from, ticket, ref reader);
            case MessageKind.Age:
                var reports = reads.AgesOf(ticket) ?? rounds.AgesOf(ticket);
                if (!AgeMessages.TryTake(context, from, ticket, reports, ref reader))
                {
                    return false;
                }
                rounds.AgeArrived(ticket);
                return true;
            case MessageKind.AgesQuery when !reader.IsBad:
                AgeMessages.AnswerWithRuns(context, from, ticket);
                return true;
            case MessageKind.Ages:
                return AgeMessages.TryTakeRuns(context, from, ticket, ref reader);
            case MessageKind.Forward or MessageKind.ForwardStep or MessageKind.ForwardPatch:
                return TryForward(from, incarnation, ticket, kind, ref reader);
            case MessageKind.Outcome:
                var sequence = reader.U64();
                var status = (ChangeStatus)reader.U8();
                var outcome = reader.Value().Bytes;
                if (reader.IsBad || status is < ChangeStatus.Done or > ChangeStatus.Blocked)
                {
                    return false;
                }
                rounds.TakeOutcome(from, ticket, sequence, status, outcome);
                return true;
            case MessageKind.Waited:
                _waited = QueueMessages.TimeOf(ticket);
                return !reader.IsBad;
            case MessageKind.Standing:
                return Queues.TryTakeStanding(from, ticket, ref reader);
            case MessageKind.Turn:
                return Queues.TryTakeTurn(from, ref reader);
            case MessageKind.ForwardRead:
                return Queues.TryTakeRead(from, ticket, ref reader);
            case MessageKind.Chosen:
                return TryReadAccepted(ref reader, default, null, out accepted, out value)
                    && reads.TryTakeChosen(ticket, new Report(from, accepted, value));
            case MessageKind.Trace:
                return context.Transactions.Traces.TryAnswer(context, from, ticket, ref reader);
            case MessageKind.Traced:
                return context.Transactions.Traces.TryTake(context, from, ticket, ref reader);
            case MessageKind.MemoryLimit:
                return context.Memory.TryTake(from, ticket, ref reader);
            case MessageKind.Settle:
                return TrySettle(from, ticket, ref reader);
            case MessageKind.Settled:
                var settled = new Settled(from, reader.Ballot(), reader.U64());
                if (reader.IsBad || settled.Floor > Ballot.RoundMax)
                {
                    return false;
                }
                removal.Take(ticket, settled);
                return true;
            case MessageKind.Collect:
                return TryCollect(ref reader);
            case MessageKind.Forget:
                var empty = reader.Bytes().Span;
                if (!reader.IsBad)
                {
                    context.Acceptor.ForgetLater(empty);
                }
                return !reader.IsBad;
            case MessageKind.Scan:
                var (prefix, start, countMax) = (reader.Bytes(), reader.Bytes(), reader.U32());
                if (reader.IsBad)
                {
                    return false;
                }
                if ((ticket & RegisterRescan.TicketFlag) != 0)
                {
                    rescan.TakePeerPosition(from, start.Span);
                }
                MessageWriter.Page(
                    context.Outbox, ticket, scans.PageOf(prefix, start, (int)Math.Min(countMax, int.MaxValue)));
                context.Outbox.Send(from, context.Acceptor.NewestRecord);
                return true;
            case MessageKind.Page:
                if (ScanPage.TryRead(ref reader) is not { } page)
                {
                    return false;
                }
                if ((ticket & RegisterRescan.TicketFlag) != 0)
                {
                    rescan.Take(from, ticket, page);
                }
                else if ((ticket & RegisterCatchUp.TicketFlag) != 0)
                {
                    catchUp.Take(from, ticket, page with { Horizon = _horizon });
                }
                else if (AgeMessages.IsOfCatchUp(ticket))
                {
                    context.Acceptor.AgeCatchUpWith(from)?.EndBatch(ticket);
                }
                else
                {
                    scans.Take(from, ticket, page);
                }
                return true;
            case MessageKind.Compare or MessageKind.PrepareAll:
                return TryCompare(from, ticket, kind == MessageKind.Compare ? 0 : reader.U64(), ref reader);
            case MessageKind.Compared:
                return RangeAnswer.TryRead(ref reader) is { } answer
                    && catchUp.TryTake(from, ticket, answer with { Page = answer.Page with { Horizon = _horizon } });
            case MessageKind.Confirm:
                return scans.OfCopy.TryAnswer(from, ticket, ref reader);
            case MessageKind.Confirmed:
                return scans.OfCopy.TryTake(from, ticket, ref reader);
            case MessageKind.Horizons:
                var horizons = HorizonState.Read(ref reader);
                if (reader.IsBad || !IsPossible(Ballot.None with { Round = _horizon = horizons.OfAbsent }))
                {
                    return false;
                }
                context.Horizons.Take(from, incarnation, horizons);
                return true;
            case MessageKind.PreparePage:
                return Pages.TryPrepare(from, ref reader);
            case MessageKind.AcceptPage:
                return Pages.TryAccept(from, ticket, ref reader);
            case MessageKind.PagePromised or MessageKind.PageAccepted:
                return Pages.TryTakeVotes(from, kind, ticket, _horizon, ref reader);
            case MessageKind.Survey:
                MessageWriter.Surveyed(context.Outbox, context.Acceptor.RefusedUpTo, !context.IsChanging);
                context.Outbox.Send(from, after: 0);
                return true;
            case MessageKind.Surveyed:
                var (refusedUpTo, isComplete) = (reader.U64(), reader.Flag());
                if (reader.IsBad || refusedUpTo > Math.Min(Ballot.RoundMax, _highestRound + RoundLeapMax))
                {
                    return false;
                }
                rescan.TakeSurveyed(from, refusedUpTo, isComplete, _horizon);
                return true;
            default:
                return false;
        }
    }

    private bool TrySendWhole(NodeId from, ref ByteReader reader)
    {
        var (round, isOfForward, key) = (reader.U64(), reader.Flag(), reader.Bytes());
        if (reader.IsBad || round == 0)
        {
            return false;
        }
        if (isOfForward)
        {
            rounds.ForwardWhole(from, key.Span, round);
        }
        else
        {
            rounds.SendWhole(from, key.Span, OwnBallot(round));
        }
        return true;
    }

    private bool TryCompare(NodeId from, ulong ticket, ulong round, ref ByteReader reader)
    {
        if (RangeAnswer.TryReadQuestion(ref reader) is not { } ranges
            || !IsPossible(Ballot.None with { Round = round }))
        {
            return false;
        }
        context.PromiseAll(round);
        context.Horizons.Want(round); // A removal needs the horizons of a majority.
        // The answer is no vote, and a state in memory is at least as new as the durable one. Only a promise waits.
        MessageWriter.Compared(context.Outbox, ticket, RangeAnswer.Of(context.Acceptor.Digests, ranges));
        context.Outbox.Send(from, after: round == 0 ? 0 : context.Ballots.Record);
        return true;
    }

    private bool TryQuery(NodeId from, ulong ticket, MessageKind kind, ref ByteReader reader)
    {
        Ballot? named = kind == MessageKind.Query ? reader.Ballot() : null;
        var key = reader.Bytes().Span;
        var known = named ?? context.Acceptor.AcceptedOf(key);
        if (reader.IsBad)
        {
            return false;
        }
        MessageWriter.Report(
            context.Outbox, ticket, context.Acceptor.Report(key, new Report(from, known, null)), known);
        context.Outbox.Send(from, context.Acceptor.RecordOf(KeyHash.Of(key)));
        return true;
    }

    private bool TryForward(NodeId from, uint incarnation, ulong ticket, MessageKind kind, ref ByteReader reader)
    {
        var arrival = context.Now + -_waited;
        _waited = TimeSpan.Zero;
        var (sequence, forgetBelow) = (reader.U64(), reader.U64());
        var (key, change) = (reader.Bytes(), reader.Bytes());
        Patch? patch = kind == MessageKind.ForwardPatch ? new Patch(reader.Ballot(), change) : null;
        var isStep = patch is null ? kind == MessageKind.ForwardStep : reader.Flag();
        if (reader.IsBad || sequence is 0 or > Ballot.RoundMax || key.Length > context.Options.KeyBytesMax)
        {
            return false;
        }
        if (patch is not null)
        {
            if (!PatchRule.Fits(context.Acceptor.AcceptedOf(key.Span), patch.Value))
            {
                MessageWriter.BaseMissing(context.Outbox, sequence, isOfForward: true, key.Span);
                context.Outbox.Send(from, after: 0);
                return true;
            }
            if (!context.Acceptor.TryResolve(key.Span, patch.Value, out var resolved))
            {
                return false;
            }
            change = resolved.ToArray();
        }
        var pending = new PendingChange
        {
            Change = change,
            IsStep = isStep,
            Id = new ChangeId(from, incarnation, sequence),
            ForgetBelow = forgetBelow,
            OriginTicket = ticket,
            Arrival = arrival,
            Deadline = context.Now + context.Options.RequestTimeout,
        };
        if (rounds.Count < context.Options.RequestsMax)
        {
            rounds.Add(key, KeyHash.Of(key.Span), pending);
        }
        else
        {
            MessageWriter.Outcome(context.Outbox, ticket, sequence, ChangeStatus.Declined, default);
            context.Outbox.Send(from, after: 0);
        }
        return true;
    }

    private bool TrySettle(NodeId from, ulong ticket, ref ByteReader reader)
    {
        var tombstone = reader.Ballot();
        var key = reader.Bytes().Span;
        // Without an answer, the removal begins again later. While members change, this node still asks removed
        // members, which could bring an older value back.
        if (!reader.IsBad && !context.IsChanging && removal.IsSettled(key, KeyHash.Of(key)))
        {
            MessageWriter.Settled(context.Outbox, ticket, tombstone, context.Acceptor.Floor);
            context.Outbox.Send(from, after: 0);
        }
        return !reader.IsBad;
    }

    private bool TryCollect(ref ByteReader reader)
    {
        var collect = new Collect(reader.Ballot(), reader.U64());
        var key = reader.Bytes().Span;
        if (reader.IsBad || collect.Tombstone.IsNone || !IsPossible(collect.Tombstone)
            || collect.Floor > Math.Min(Ballot.RoundMax, _highestRound + RoundLeapMax))
        {
            return false;
        }
        context.Acceptor.Step(key, KeyHash.Of(key), collect);
        return true;
    }

    /// <summary>Reads an accepted ballot and its value, which the sender omits if the receiver has it.</summary>
    private bool TryReadAccepted(
        ref ByteReader reader, Ballot known, Value? knownValue, out Ballot ballot, out Value? value)
    {
        (ballot, value) = (reader.Ballot(), null);
        if (!ballot.IsNone)
        {
            var isSent = reader.Flag();
            value = isSent ? reader.Value() : ballot == known ? knownValue : null;
            if (isSent && !context.Acceptor.IsSound(value))
            {
                return false;
            }
        }
        return !reader.IsBad && IsPossible(ballot);
    }

    private Ballot OwnBallot(ulong round) => BallotOf(round, context.Self, context.Incarnation);

    private static Ballot BallotOf(ulong round, NodeId node, uint incarnation) =>
        round == 0 ? Ballot.None : new Ballot(round, node, incarnation);

    /// <summary>
    /// Whether the round of a ballot is plausible. Otherwise one message could exhaust the number space.
    /// </summary>
    private bool IsPossible(Ballot ballot)
    {
        if (ballot.Round > Math.Min(Ballot.RoundMax, _highestRound + RoundLeapMax))
        {
            return false;
        }
        _highestRound = Math.Max(_highestRound, ballot.Round);
        return true;
    }
}
