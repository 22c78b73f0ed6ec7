using Synod.Paxos.Multi;

namespace Synod.Paxos.Drivers;

/// <summary>
/// Refuses commands and values that only a faulty peer sends, with a <see cref="FormatException"/>. The algorithms take
/// them for opaque bytes. Once chosen, they would stop every member, also after a restart.
/// </summary>
internal static class ContentChecks
{
    public static void OfLog(object message)
    {
        var decrees = message switch
        {
            Forward forward => [new Decree(DecreeKind.Command, forward.Command)],
            Accept accept => [accept.Decree],
            Learn learn => [learn.Decree],
            Promise promise => promise.Entries.Select(static entry => entry.Decree),
            _ => [],
        };
        foreach (var decree in decrees.Where(static decree => decree.Kind != DecreeKind.NoOp))
        {
            if (decree.Kind != DecreeKind.Command)
            {
                throw new FormatException($"It has a decree of the kind {decree.Kind}.");
            }
            PaxosCodec.Decode<NumberedCommand>(decree.Value.Span);
        }
    }

    public static void OfRegister(object message)
    {
        var value = message switch
        {
            Registers.Accept accept => accept.Value,
            Registers.Reply reply => ValueOf(reply),
            _ => null,
        };
        if (value is { } bytes && PaxosCodec.Decode<MarkedValue>(bytes.Span).Value.Length > Driver.ValueBytesMax)
        {
            throw new FormatException($"Its value has more than {Driver.ValueBytesMax} bytes.");
        }
    }

    private static Value? ValueOf(Registers.Reply reply) =>
        reply.AcceptedBallot <= reply.Ballot && reply.AcceptedBallot.IsNone != reply.AcceptedValue.HasValue
            ? reply.AcceptedValue
            : throw new FormatException($"It reports an impossible vote under the ballot {reply.AcceptedBallot}.");
}
