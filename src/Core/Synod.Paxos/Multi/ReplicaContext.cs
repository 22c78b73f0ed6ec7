namespace Synod.Paxos.Multi;

/// <summary>What all parts of one replica share: its identity, the log in memory, and the current input.</summary>
internal sealed class ReplicaContext(ReplicaOptions options, NodeId self, Configuration configuration)
{
    public ReplicaOptions Options { get; } = options;

    public NodeId Self { get; } = self;

    /// <summary>The decree in slot 0 of every log: the first configuration.</summary>
    public Decree DecreeOfSlotZero { get; set; } = new(DecreeKind.Configuration, configuration.ToValue());

    /// <summary>The configuration whose number this replica's messages and records carry.</summary>
    public Configuration Configuration { get; private set; } = configuration;

    public Value ConfigurationValue { get; private set; }

    /// <summary>The configuration that follows the chosen prefix; null while the current one continues.</summary>
    public Configuration? Next { get; set; }

    /// <summary>Whether the configuration has ended. The replica then neither votes nor learns.</summary>
    public bool IsSealed => Next is not null;

    /// <summary>This node's place in <see cref="Members"/>; -1 if this incarnation of it is not a member.</summary>
    public int Place { get; private set; }

    public uint Incarnation { get; set; } = Configuration.FirstIncarnation;

    public SlotLog Log { get; } = new();

    public PeerDelays Delays { get; } = new();

    /// <summary>All records up to this number are durable.</summary>
    public ulong PersistedUpTo { get; set; }

    /// <summary>The time of the current input.</summary>
    public Instant Now { get; set; }

    /// <summary>The caller's buffer for the effects of the current input.</summary>
    public ReplicaOutput Output { get; private set; } = null!;

    public IReadOnlyList<NodeId> Voters => Configuration.Voters;

    public QuorumSystem Quorums => Configuration.Quorums;

    public IReadOnlyList<NodeId> Members => Configuration.Members;

    public int PlaceOf(in Sender sender) => Configuration.MemberPlaceOf(sender.Node);

    public bool Votes(int place) => (uint)place < Quorums.Voters;

    public void Enter(Configuration entered)
    {
        (Configuration, Next) = (entered, null);
        ConfigurationValue = entered.ToValue();
        Place = entered.IncarnationOf(Self) == Incarnation ? entered.MemberPlaceOf(Self) : -1;
    }

    /// <summary>Starts the processing of one input.</summary>
    public void Begin(Instant now, ReplicaOutput output)
    {
        Now = now;
        Output = output;
    }

    public void Report(ReplicaEventKind kind, Ballot ballot, NodeId node) =>
        Output.Events.Add(new ReplicaEvent(kind, ballot, node));
}
