using Synod.Explorer.Stories;
using Synod.Paxos;
using Synod.Paxos.Essential;

namespace Synod.Explorer.Playground;

/// <summary>A message in the network of a <see cref="Sandbox"/>.</summary>
/// <param name="Content">A Prepare, Promise, Accept or Accepted.</param>
/// <param name="Ballot">Its ballot.</param>
/// <param name="From">The lane of the sender.</param>
/// <param name="To">The lane of the receiver.</param>
/// <param name="SentAt">The index of the line in which it was sent.</param>
public sealed record SandboxMessage(object Content, Ballot Ballot, int From, int To, int SentAt)
{
    /// <summary>The name in moves: kind, ballot and acceptor, as in <c>Prepare-1.p1-a2</c>. Copies share it.</summary>
    public string Name =>
        $"{Content.GetType().Name}-{ScriptedPaxos.Name(Ballot)}-"
        + Sandbox.Lanes[Content is Prepare or Accept ? To : From];

    /// <summary>The content for a reader.</summary>
    public string Text => $"{Content.GetType().Name} {ScriptedPaxos.Name(Ballot)}" + Content switch
    {
        Promise { AcceptedValue: { } value } promise =>
            $", accepted {value} at {ScriptedPaxos.Name(promise.AcceptedBallot)}",
        Accept accept => $" {accept.Value}",
        Accepted accepted => $" {accepted.Value}",
        _ => "",
    };
}
