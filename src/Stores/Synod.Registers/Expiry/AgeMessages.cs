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
    private const ulong TicksMax = 100 * 365 * TimeSpan.TicksPerDay;

    public static bool IsOfCatchUp(ulong ticket) => (ticket & AgeCatchUp.TicketFlag) != 0;

    public static bool TryAnswer(RegisterContext context, NodeId from, ulong ticket, ref ByteReader reader)
    {
        var askedAt = new Instant((long)reader.U64());
        var key = reader.Bytes().Span;
        if (!reader.IsBad && context.Expiries.AgeOf(context.Now, key, KeyHash.Of(key)) is { } age)
        {
            MessageWriter.Age(context.Outbox, ticket, askedAt, age);
            // The peer continues this count. If a restart could lower it here, the counts of all voters would no
            // longer be an upper bound.
            context.Outbox.Send(from, IsOfCatchUp(ticket) ? context.Acceptor.RecordRunningTime() : 0);
        }
        return !reader.IsBad;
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
