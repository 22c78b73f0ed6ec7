using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Changes;
using Synod.Registers.Deletion;
using Synod.Registers.Expiry;
using Synod.Registers.Moves;
using Synod.Registers.Queues;
using Synod.Registers.Repair;
using Synod.Registers.Scans;

namespace Synod.Registers.Messages;

/// <summary>
/// Writes messages. Each message begins with its kind and the ticket of the requesting node's attempt. The answer
/// repeats the ticket. A ballot of the requesting node is written as its round only.
/// </summary>
internal static class MessageWriter
{
    // known: the accepted ballot of the sender. The answer omits its value.
    // digest: that of the same value, or null. The answer then also omits an equal value under another ballot.
    public static void Prepare(
        PacketOutbox outbox, ulong ticket, Ballot ballot, Ballot known, ReadOnlySpan<byte> key, byte[]? digest = null)
    {
        var writer = Begin(outbox, digest is null ? MessageKind.Prepare : MessageKind.PrepareKnown, ticket);
        writer.U64(ballot.Round);
        writer.Ballot(known);
        writer.Bytes(key);
        if (digest is not null)
        {
            writer.Bytes(digest);
        }
    }

    public static void PromiseKnown(PacketOutbox outbox, ulong ticket, in Reply promise)
    {
        var writer = Begin(outbox, MessageKind.PromiseKnown, ticket);
        writer.U64(promise.Ballot.Round);
        writer.Ballot(promise.AcceptedBallot);
    }

    // basis: null for an Accept without a condition.
    public static void Accept(
        PacketOutbox outbox, ulong ticket, in Accept accept, Ballot? basis, ReadOnlySpan<byte> key)
    {
        var writer = Begin(outbox, basis is null ? MessageKind.Accept : MessageKind.ConditionalAccept, ticket);
        writer.U64(accept.Ballot.Round);
        writer.U64(accept.Next.Round);
        writer.Bytes(key);
        writer.Bytes(accept.Value.Span);
        if (basis is { } ballot)
        {
            writer.Ballot(ballot);
        }
    }

    // known: a ballot under which the same value was proposed.
    public static void AcceptKnown(
        PacketOutbox outbox, ulong ticket, in Accept accept, Ballot known, ReadOnlySpan<byte> key)
    {
        var writer = Begin(outbox, MessageKind.AcceptKnown, ticket);
        writer.U64(accept.Ballot.Round);
        writer.U64(accept.Next.Round);
        writer.Bytes(key);
        writer.Ballot(known);
    }

    public static void AcceptPatch(
        PacketOutbox outbox, ulong ticket, in Accept accept, in Patch patch, bool isConditional, ReadOnlySpan<byte> key)
    {
        var writer = Begin(outbox, MessageKind.AcceptPatch, ticket);
        writer.U64(accept.Ballot.Round);
        writer.U64(accept.Next.Round);
        writer.Bytes(key);
        writer.Ballot(patch.Base);
        writer.Bytes(patch.Pieces);
        writer.U8(isConditional ? (byte)1 : (byte)0);
    }

    public static void ForwardPatch(
        PacketOutbox outbox, ulong ticket, ulong sequence, ulong forgetBelow, ReadOnlySpan<byte> key, in Patch patch,
        bool isStep, TimeSpan waited = default)
    {
        var writer = Begin(BeginForward(outbox, waited), MessageKind.ForwardPatch, ticket);
        writer.U64(sequence);
        writer.U64(forgetBelow);
        writer.Bytes(key);
        writer.Bytes(patch.Pieces);
        writer.Ballot(patch.Base);
        writer.U8(isStep ? (byte)1 : (byte)0);
    }

    // round: that of the Accept's ballot, or the sequence of the forwarded change.
    public static void BaseMissing(PacketOutbox outbox, ulong round, bool isOfForward, ReadOnlySpan<byte> key)
    {
        var writer = Begin(outbox, MessageKind.BaseMissing, ticket: 0);
        writer.U64(round);
        writer.U8(isOfForward ? (byte)1 : (byte)0);
        writer.Bytes(key);
    }

    public static void QueryBallot(PacketOutbox outbox, ulong ticket, ReadOnlySpan<byte> key) =>
        Begin(outbox, MessageKind.QueryBallot, ticket).Bytes(key);

    public static void CompareBallots(
        PacketOutbox outbox, ulong ticket, IReadOnlyList<ReadOnlyMemory<byte>> keys, Ballot[] ballots)
    {
        var writer = Begin(outbox, MessageKind.CompareBallots, ticket);
        for (var i = 0; i < ballots.Length; i++)
        {
            writer.U8(1);
            writer.Ballot(ballots[i]);
            writer.Bytes(keys[i].Span);
        }
        writer.U8(0);
    }

    public static void BallotsCompared(PacketOutbox outbox, ulong ticket, bool areEqual) =>
        Begin(outbox, MessageKind.BallotsCompared, ticket).U8(areEqual ? (byte)1 : (byte)0);

    public static void ConditionHolds(PacketOutbox outbox, ulong ticket, Ballot ballot) =>
        Begin(outbox, MessageKind.ConditionHolds, ticket).U64(ballot.Round);

    // known: the ballot whose value the receiver has.
    public static void Reply(PacketOutbox outbox, ulong ticket, in Reply reply, Ballot known)
    {
        var writer = Begin(outbox, reply.Kind switch
        {
            ReplyKind.Promise => MessageKind.Promise,
            ReplyKind.Accepted => MessageKind.Accepted,
            _ => MessageKind.Nack,
        }, ticket);
        writer.U64(reply.Ballot.Round);
        if (reply.Kind == ReplyKind.Promise)
        {
            Accepted(writer, reply.AcceptedBallot, reply.AcceptedValue, known);
        }
        else if (reply.Kind == ReplyKind.Nack)
        {
            writer.Ballot(reply.Promised);
        }
    }

    // known: the accepted ballot of the sender. The answer omits its value.
    public static void Query(PacketOutbox outbox, ulong ticket, Ballot known, ReadOnlySpan<byte> key)
    {
        var writer = Begin(outbox, MessageKind.Query, ticket);
        writer.Ballot(known);
        writer.Bytes(key);
    }

    // known: the ballot whose value the receiver has.
    public static void Report(PacketOutbox outbox, ulong ticket, in Report report, Ballot known) =>
        Accepted(Begin(outbox, MessageKind.Report, ticket), report.AcceptedBallot, report.AcceptedValue, known);

    // askedAt: the sender's clock. The answer repeats it, so that the sender knows how old the answer can be.
    public static void AgeQuery(PacketOutbox outbox, ulong ticket, Instant askedAt, ReadOnlySpan<byte> key)
    {
        var writer = Begin(outbox, MessageKind.AgeQuery, ticket);
        writer.U64((ulong)askedAt.Nanoseconds);
        writer.Bytes(key);
    }

    public static void Age(PacketOutbox outbox, ulong ticket, Instant askedAt, in Age age)
    {
        var writer = Begin(outbox, MessageKind.Age, ticket);
        writer.U64((ulong)askedAt.Nanoseconds);
        writer.U64(age.Stamp);
        writer.U64((ulong)age.Least.Ticks);
        writer.U8(age.Most is null ? (byte)0 : (byte)1);
        writer.U64((ulong)age.Most.GetValueOrDefault().Ticks);
    }

    public static void AgesQuery(PacketOutbox outbox, ulong ticket) => Begin(outbox, MessageKind.AgesQuery, ticket);

    public static void Ages(PacketOutbox outbox, ulong ticket, List<AgeRun> runs) =>
        AgeRunCodec.Write(Begin(outbox, MessageKind.Ages, ticket), runs);

    // The first round of a page is its ticket, because no node uses a round twice.
    public static ByteWriter OfPage(PacketOutbox outbox, MessageKind kind, MovePage page) =>
        Begin(outbox, kind, page.First.Round);

    public static void Forward(
        PacketOutbox outbox, ulong ticket, ulong sequence, ulong forgetBelow, ReadOnlySpan<byte> key,
        ReadOnlySpan<byte> change, bool isStep = false, TimeSpan waited = default)
    {
        var kind = isStep ? MessageKind.ForwardStep : MessageKind.Forward;
        var writer = Begin(BeginForward(outbox, waited), kind, ticket);
        writer.U64(sequence);
        writer.U64(forgetBelow);
        writer.Bytes(key);
        writer.Bytes(change);
    }

    public static void Outcome(
        PacketOutbox outbox, ulong ticket, ulong sequence, ChangeStatus status, ReadOnlySpan<byte> outcome)
    {
        var writer = Begin(outbox, MessageKind.Outcome, ticket);
        writer.U64(sequence);
        writer.U8((byte)status);
        writer.Bytes(outcome);
    }

    public static void Standing(PacketOutbox outbox, Standing standing) =>
        Begin(outbox, MessageKind.Standing, (ulong)standing.RoundTrip.Ticks).U8(standing.Unreached);

    // promised: in a grant, the promise of the sender's acceptor.
    public static void Turn(PacketOutbox outbox, TurnStep step, Ballot promised, ReadOnlySpan<byte> key)
    {
        var writer = Begin(outbox, MessageKind.Turn, ticket: 0);
        writer.U8((byte)step);
        writer.Ballot(promised);
        writer.Bytes(key);
    }

    public static void ForwardRead(PacketOutbox outbox, ulong ticket, bool wantsValue, ReadOnlySpan<byte> key)
    {
        var writer = Begin(outbox, MessageKind.ForwardRead, ticket);
        writer.U8(wantsValue ? (byte)1 : (byte)0);
        writer.Bytes(key);
    }

    public static void Chosen(PacketOutbox outbox, ulong ticket, Ballot ballot, Value? value, bool sendsValue) =>
        Accepted(Begin(outbox, MessageKind.Chosen, ticket), ballot, value, known: sendsValue ? Ballot.None : ballot);

    public static void MemoryLimit(PacketOutbox outbox, long bytesMax, bool asks) =>
        Begin(outbox, MessageKind.MemoryLimit, (ulong)bytesMax).U8(asks ? (byte)1 : (byte)0);

    public static void Scan(
        PacketOutbox outbox, ulong ticket, ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> from, int countMax)
    {
        var writer = Begin(outbox, MessageKind.Scan, ticket);
        writer.Bytes(prefix);
        writer.Bytes(from);
        writer.U32((uint)Math.Max(countMax, 1));
    }

    public static void Page(PacketOutbox outbox, ulong ticket, ScanPage page) =>
        page.Write(Begin(outbox, MessageKind.Page, ticket));

    public static void Trace(PacketOutbox outbox, ulong ticket, Ballot trace, Requests.TraceStep step, ulong arrived)
    {
        var writer = Begin(outbox, MessageKind.Trace, ticket);
        writer.Ballot(trace);
        writer.U8((byte)step);
        writer.U64(arrived);
    }

    public static void Traced(
        PacketOutbox outbox, ulong ticket, Ballot notes, ulong report, List<ReadOnlyMemory<byte>> keys)
    {
        var writer = Begin(outbox, MessageKind.Traced, ticket);
        writer.Ballot(notes);
        writer.U64(report);
        foreach (var key in keys)
        {
            writer.U8(1);
            writer.Bytes(key.Span);
        }
        writer.U8(0);
    }

    public static void Horizons(ByteWriter writer, in HorizonState state) =>
        state.Write(Begin(writer, MessageKind.Horizons, ticket: 0));

    // round: what the receiver promises in all registers; 0 for nothing.
    public static void Compare(PacketOutbox outbox, ulong ticket, HashRange[] ranges, ulong round)
    {
        var writer = Begin(outbox, round == 0 ? MessageKind.Compare : MessageKind.PrepareAll, ticket);
        if (round != 0)
        {
            writer.U64(round);
        }
        RangeAnswer.WriteQuestion(writer, ranges);
    }

    public static void Confirm(PacketOutbox outbox, ulong ticket, HashRange[] ranges) =>
        RangeAnswer.WriteQuestion(Begin(outbox, MessageKind.Confirm, ticket), ranges);

    public static void Confirmed(PacketOutbox outbox, ulong ticket, RangeAnswer answer) =>
        answer.Write(Begin(outbox, MessageKind.Confirmed, ticket));

    public static void Compared(PacketOutbox outbox, ulong ticket, RangeAnswer answer) =>
        answer.Write(Begin(outbox, MessageKind.Compared, ticket));

    public static void Settle(PacketOutbox outbox, ulong ticket, Ballot tombstone, ReadOnlySpan<byte> key)
    {
        var writer = Begin(outbox, MessageKind.Settle, ticket);
        writer.Ballot(tombstone);
        writer.Bytes(key);
    }

    public static void Settled(PacketOutbox outbox, ulong ticket, Ballot tombstone, ulong floor)
    {
        var writer = Begin(outbox, MessageKind.Settled, ticket);
        writer.Ballot(tombstone);
        writer.U64(floor);
    }

    public static void Collect(PacketOutbox outbox, in Collect collect, ReadOnlySpan<byte> key)
    {
        var writer = Begin(outbox, MessageKind.Collect, ticket: 0);
        writer.Ballot(collect.Tombstone);
        writer.U64(collect.Floor);
        writer.Bytes(key);
    }

    public static void Forget(PacketOutbox outbox, ReadOnlySpan<byte> key) =>
        Begin(outbox, MessageKind.Forget, ticket: 0).Bytes(key);

    public static void Survey(PacketOutbox outbox) => Begin(outbox, MessageKind.Survey, ticket: 0);

    public static void Surveyed(PacketOutbox outbox, ulong refusedUpTo, bool isComplete)
    {
        var writer = Begin(outbox, MessageKind.Surveyed, ticket: 0);
        writer.U64(refusedUpTo);
        writer.U8(isComplete ? (byte)1 : (byte)0);
    }

    /// <summary>Both messages share a buffer, so that no packet ends between them.</summary>
    private static ByteWriter BeginForward(PacketOutbox outbox, TimeSpan waited) =>
        waited > TimeSpan.Zero ? Begin(outbox, MessageKind.Waited, (ulong)waited.Ticks) : outbox.Begin();

    private static ByteWriter Begin(PacketOutbox outbox, MessageKind kind, ulong ticket) =>
        Begin(outbox.Begin(), kind, ticket);

    private static ByteWriter Begin(ByteWriter writer, MessageKind kind, ulong ticket)
    {
        writer.U8((byte)kind);
        writer.U64(ticket);
        return writer;
    }

    private static void Accepted(ByteWriter writer, Ballot ballot, Value? value, Ballot known)
    {
        writer.Ballot(ballot);
        if (ballot.IsNone)
        {
            return;
        }
        writer.U8(ballot == known ? (byte)0 : (byte)1);
        if (ballot != known)
        {
            writer.Bytes(value.GetValueOrDefault().Span);
        }
    }
}
