using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Explorer.Multi;

/// <summary>The nodes of a <see cref="LogWorld"/>, and the faults that can occur.</summary>
public sealed record LogWorldOptions
{
    /// <summary>The voters and their quorums. Each voter is a complete replica.</summary>
    public Configuration Configuration { get; init; } = Configuration.OfMajority(3);

    /// <summary>
    /// The number of campaigns of each voter, including after crashes. Voters without an entry have none.
    /// </summary>
    public IReadOnlyList<int> Campaigns { get; init; } = [0, 1];

    /// <summary>
    /// The number of commands that the clients of each voter propose while it leads, including after crashes.
    /// </summary>
    public IReadOnlyList<int> Commands { get; init; } = [1, 1];

    /// <summary>
    /// True: in the initial state the first voter leads, its no-op is chosen in slot 1, every voter knows this, and no
    /// message is in the network. False: the initial state is empty.
    /// </summary>
    public bool FirstLeads { get; init; } = true;

    /// <summary>
    /// Whether Chosen messages arrive. Accepts contain the same information, and without Chosen messages the worlds are
    /// much smaller.
    /// </summary>
    public bool ChosenArrives { get; init; } = true;

    /// <summary>
    /// True: messages stay in the network and can arrive any number of times. False: each copy arrives at most once,
    /// and <see cref="LossesMax"/> and <see cref="DuplicationsMax"/> limit the other faults.
    /// </summary>
    public bool MessagesStay { get; init; } = true;

    /// <summary>The most losses that are steps of their own.</summary>
    public int LossesMax { get; init; }

    /// <summary>The most duplications, if messages do not stay.</summary>
    public int DuplicationsMax { get; init; }

    /// <summary>The most crashes, all nodes together. Each node restarts.</summary>
    public int CrashesMax { get; init; }

    /// <summary>
    /// True: the completion of writes is a separate step. Messages wait for it, and a crash keeps any number of the
    /// oldest records in progress. False: each write completes immediately.
    /// </summary>
    public bool SyncIsAStep { get; init; }

    /// <summary>The most records that a node can have in progress. At this number it receives no input.</summary>
    public int RecordsUnderWayMax { get; init; } = 3;

    /// <summary>The limits of the replicas. Timeouts have no effect, because the clock never advances.</summary>
    public ReplicaOptions Replica { get; init; } = new() { WindowSlots = 2 };

    /// <summary>Creates a replica.</summary>
    public Func<NodeId, Configuration, ReplicaOptions, ReplicaRole> MakeReplica { get; init; } =
        (self, configuration, options) => new ReplicaRole(self, configuration, options);
}
