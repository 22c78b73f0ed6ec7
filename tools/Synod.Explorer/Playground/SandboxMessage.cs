using System.Globalization;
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
    /// <summary>Distinguishes messages with the same kind, ballot and acceptor, whose content can differ.</summary>
    public int Copy { get; init; }

    /// <summary>The name in moves: kind, ballot, acceptor and any copy, as in <c>Prepare-1.p1-a2</c>.</summary>
    public string Name =>
        $"{Content.GetType().Name}-{ScriptedPaxos.Name(Ballot)}-"
        + Sandbox.Lanes[Content is Prepare or Accept ? To : From]
        + (Copy == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"-{Copy}"));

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
