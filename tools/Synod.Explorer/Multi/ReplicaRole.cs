using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Explorer.Multi;

/// <summary>
/// The real <see cref="Synod.Paxos.Multi.Replica"/>, as <see cref="LogWorld"/> uses it. To see the effect of a rule,
/// explore the world with a subclass that breaks it.
/// </summary>
/// <param name="self">The node of the replica.</param>
/// <param name="configuration">The voters and their quorums.</param>
/// <param name="options">The limits and timeouts.</param>
public class ReplicaRole(NodeId self, Configuration configuration, ReplicaOptions options)
{
    /// <summary>The time of the clock, which never advances.</summary>
    public static Instant Now => new(1_000_000_000);

    /// <summary>The replica.</summary>
    public Replica Replica { get; } = new(self, configuration, options);

    /// <summary>Takes its incarnation, before the first step.</summary>
    public virtual void Join(uint incarnation) => Replica.Join(configuration, incarnation);

    /// <summary>Begins phase 1.</summary>
    public virtual void Campaign(ReplicaOutput output) => Replica.Campaign(Now, output);

    /// <summary>Proposes a change of the members.</summary>
    public virtual void Propose(Configuration after, ReplicaOutput output) =>
        Check.That(Replica.ProposeConfiguration(Now, after, output) == Proposal.Taken);

    /// <summary>Receives a message.</summary>
    public virtual void Step(LogMessage message, ReplicaOutput output)
    {
        var from = new Sender(message.From, message.Incarnation, message.ConfigurationNumber);
        switch (message.Kind)
        {
            case MessageKind.Prepare:
                Replica.Step(Now, from, message.Prepare, output);
                break;
            case MessageKind.Promise:
                Replica.Step(Now, from, message.Promise, output);
                break;
            case MessageKind.Accept:
                Replica.Step(Now, from, message.Accept, output);
                break;
            case MessageKind.Accepted:
                Replica.Step(Now, from, message.Accepted, output);
                break;
            default:
                Check.That(message.Kind == MessageKind.Chosen);
                Replica.Step(Now, from, message.Chosen, output);
                break;
        }
    }

    /// <summary>The number of the record for which a message waits.</summary>
    public virtual ulong WaitsFor(in Outgoing message) => message.AfterRecord;

    /// <summary>Recovers a record from the journal.</summary>
    public virtual void Recover(in StateRecord record, ulong number, ReplicaOutput output) =>
        Replica.Recover(record, number, output);
}
