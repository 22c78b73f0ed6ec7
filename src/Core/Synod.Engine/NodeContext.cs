using Synod.Contracts;
using Synod.Engine.Apply;
using Synod.Engine.Core;
using Synod.Engine.Divergence;
using Synod.Engine.LeaderQueries;
using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.Engine.Values;
using Synod.Paxos;

namespace Synod.Engine;

/// <summary>
/// The objects that the parts of one node share. They are set when the node is built, and are never replaced.
/// </summary>
/// <param name="Options">Identity and limits of the node.</param>
/// <param name="Peers">The links to the other members.</param>
/// <param name="Observer">Gets events for logs and metrics.</param>
/// <param name="Service">The part of the state machine that is not replicated.</param>
/// <param name="State">The replicated state; belongs to the apply actor.</param>
/// <param name="Draws">Random numbers; belong to the core actor.</param>
/// <param name="Wakes">Wake the actors.</param>
internal sealed record NodeContext(
    NodeOptions Options, IPeers Peers, INodeObserver Observer, StateMachineService Service, ReplicatedState State,
    SplitMix64 Draws,
    NodeWakes Wakes)
{
    /// <summary>What the apply actor tells the core actor about this node's session and progress.</summary>
    public SessionBoard Sessions { get; } = new(Options) { Nonce = Draws.Next() | 1 };

    /// <summary>What shows the core actor that the apply actor works.</summary>
    public ApplyProgress Applying { get; } = new();

    /// <summary>What both actors share about leadership.</summary>
    public LeadershipState Leadership { get; } = new(Options, Wakes.Core, Wakes.Apply);

    /// <summary>The queues between clients and actors.</summary>
    public NodeQueues Queues { get; } = new(Options, Wakes);

    /// <summary>What the core actor publishes about the members.</summary>
    public MemberBoard Members { get; } = new(Wakes.Core);
}

/// <summary>
/// The bounded queues between the clients and actors of a node. The queues of the journal are elsewhere.
/// </summary>
internal sealed class NodeQueues(NodeOptions options, NodeWakes wakes)
{
    private const int LeaderQueriesMax = 16384;
    private const int LeadershipTransfersMax = 4;
    private const int MemberChangesMax = 8;
    private const int BatchesMax = 1024;
    private const int EffectSumsMax = 64;
    private const int ValueMessagesMax = 32;

    /// <summary>From clients to the core: commands.</summary>
    public CommandInbox Commands { get; } = new(options.OutstandingMax, options.OutstandingBytesMax, wakes.Requests);

    /// <summary>From clients to the core: linearizable reads.</summary>
    public Mailbox<QueryRequest> Reads { get; } = new(options.WaitingReadsMax, wakes.Requests);

    /// <summary>From clients to the core: questions for the leader.</summary>
    public Mailbox<LeaderQuery> LeaderQueries { get; } = new(LeaderQueriesMax, wakes.Core);

    /// <summary>From operators to the core: the member that should lead.</summary>
    public Mailbox<NodeId> LeadershipTransfers { get; } = new(LeadershipTransfersMax, wakes.Core);

    /// <summary>From operators to the core: changes of the members.</summary>
    public Mailbox<MemberChangeRequest> MemberChanges { get; } = new(MemberChangesMax, wakes.Core);

    /// <summary>From clients to the apply actor: reads of this node's present state.</summary>
    public Mailbox<QueryRequest> Direct { get; } = new(options.WaitingReadsMax, wakes.Apply);

    /// <summary>From the core to the apply actor: what one turn has decided.</summary>
    public Mailbox<ApplyBatch> Batches { get; } = new(BatchesMax, wakes.Apply);

    /// <summary>From the apply actor to the core: batches that can be used again.</summary>
    public Mailbox<ApplyBatch> Spent { get; } = new(BatchesMax, static () => { });

    /// <summary>From the apply actor to the core: effect sums to compare with other replicas.</summary>
    public Mailbox<EffectSumAt> EffectSums { get; } = new(EffectSumsMax, wakes.Core);

    /// <summary>From the core to the apply actor: packets of peers about damaged values.</summary>
    public Mailbox<ValueMessage> ValuesIn { get; } = new(ValueMessagesMax, wakes.Apply);

    /// <summary>From the apply actor to the core: such packets for peers.</summary>
    public Mailbox<ValueMessage> ValuesOut { get; } = new(ValueMessagesMax, wakes.Core);
}
