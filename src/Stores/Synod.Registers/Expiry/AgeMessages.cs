using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Messages;

namespace Synod.Registers.Expiry;

/// <summary>Reads the questions and answers about ages. The methods return false for a malformed message.</summary>
internal static class AgeMessages
{
    /// <summary>A higher age comes from a faulty peer. It could overflow an <see cref="Instant"/>.</summary>
    public const ulong TicksMax = 100 * 365 * TimeSpan.TicksPerDay;

    public static bool IsOfCatchUp(ulong ticket) => (ticket & AgeCatchUp.TicketFlag) != 0;

    public static bool TryAnswer(RegisterContext context, NodeId from, ulong ticket, ref ByteReader reader)
    {
        var askedAt = new Instant((long)reader.U64());
        var key = reader.Bytes().Span;
        var counted = IsOfCatchUp(ticket)
            ? RecordedAgeOf(context, key)
            : context.Expiries.AgeOf(context.Now, key, KeyHash.Of(key));
        if (!reader.IsBad && counted is { } age)
        {
            MessageWriter.Age(context.Outbox, ticket, askedAt, age);
            // The peer continues this count. If a restart could lower it here, the counts of all voters would no
            // longer be an upper bound.
            context.Outbox.Send(from, IsOfCatchUp(ticket) ? context.Acceptor.RecordRunningTime() : 0);
        }
        return !reader.IsBad;
    }

    /// <summary>A count that a peer may continue after <see cref="RegisterAcceptor.RecordRunningTime"/>.</summary>
    public static Age? RecordedAgeOf(RegisterContext context, ReadOnlySpan<byte> key)
    {
        if (context.Expiries.Find(key) is { IsUnrecorded: true })
        {
            if (context.Acceptor.IsDiskFull)
            {
                return null;
            }
            context.Acceptor.RecordAge(key);
        }
        return context.Expiries.AgeOf(context.Now, key, KeyHash.Of(key));
    }

    /// <summary>
    /// Tells all counts, unless the journal lacks some. The peer then asks again. After a crash of this node, the peer
    /// could otherwise have a higher count than any that a reported remaining time has allowed for.
    /// </summary>
    public static void AnswerWithRuns(RegisterContext context, NodeId from, ulong ticket)
    {
        if (!context.Expiries.HasUnrecorded)
        {
            MessageWriter.Ages(context.Outbox, ticket, new AgeRuns(context.Expiries, context.Now).Describe());
            context.Outbox.Send(from, context.Acceptor.RecordRunningTime());
        }
    }

    public static bool TryTakeRuns(RegisterContext context, NodeId from, ulong ticket, ref ByteReader reader)
    {
        if (AgeRunCodec.TryRead(ref reader) is not { } runs)
        {
            return false;
        }
        context.Acceptor.AgeCatchUpWith(from)?.Take(ticket, runs);
        return true;
    }

    // reports: null if the attempt has ended.
    public static bool TryTake(
        RegisterContext context, NodeId from, ulong ticket, AgeReports? reports, ref ByteReader reader)
    {
        var askedAt = new Instant((long)reader.U64());
        var (stamp, least, hasMost, most) = (reader.U64(), reader.U64(), reader.Flag(), reader.U64());
        if (reader.IsBad || least > TicksMax || most > TicksMax || askedAt < default(Instant)
            || (reports is not null && askedAt > context.Now))
        {
            return false;
        }
        var age = new Age(stamp, new TimeSpan((long)least), hasMost ? new TimeSpan((long)most) : null);
        reports?.Add(context.Now, from, askedAt, age);
        context.Acceptor.AgeCatchUpWith(from)?.Take(ticket, askedAt, age);
        return true;
    }
}
