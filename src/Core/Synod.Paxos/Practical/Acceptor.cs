using Synod.Paxos.Essential;

namespace Synod.Paxos.Practical;

/// <summary>
/// The acceptor of <see cref="Essential"/>, extended in two ways. It answers a refused request with a
/// <see cref="Nack"/>. And it can be passive: then it still obeys and writes, but sends nothing.
/// </summary>
/// <remarks>
/// The state in memory may be newer than the state on disk. This is safe because every answer names the record that it
/// depends on. The answer to a repeated request waits for the same write as the first answer. A request that arrives
/// during a write waits for the next write.
/// </remarks>
/// <param name="self">Its number.</param>
/// <param name="durable">The state on its disk; the default value for a new disk.</param>
public sealed class Acceptor(NodeId self, AcceptorState durable)
{
    private readonly Essential.Acceptor _paper = new(self, durable);

    /// <summary>Whether it sends answers. A passive acceptor is still bound by its promises and acceptances.</summary>
    public bool IsActive { get; set; } = true;

    /// <summary>The state in memory, which may be newer than the state on disk.</summary>
    public AcceptorState State => _paper.State;

    /// <summary>Phase 1b: a Promise, or a Nack if a higher ballot was promised (Lamport 2001, §2.2).</summary>
    public Answer<AcceptorState, Promise> Step(in Prepare prepare) => Complete(_paper.Step(prepare), prepare.Ballot);

    /// <summary>Phase 2b: an Accepted, or a Nack if a higher ballot was promised (Lamport 2001, §2.2).</summary>
    public Answer<AcceptorState, Accepted> Step(in Accept accept) => Complete(_paper.Step(accept), accept.Ballot);

    private Answer<AcceptorState, TReply> Complete<TReply>(AfterWrite<AcceptorState, TReply>? reply, Ballot asked)
        where TReply : struct
    {
        if (reply is { } obeyed)
        {
            return new(obeyed.Record, IsActive ? obeyed : null, null);
        }
        return new(null, null, IsActive ? new Nack(self, asked, State.Promised) : null);
    }

    /// <summary>Writes the state as canonical bytes: equal states give equal bytes.</summary>
    public void Write(StateWriter writer)
    {
        _paper.Write(writer);
        writer.Write(IsActive);
    }

    /// <summary>Replaces the state by one that <see cref="Write"/> wrote.</summary>
    public void Read(ref StateReader reader)
    {
        _paper.Read(ref reader);
        IsActive = reader.ReadBool();
    }
}
