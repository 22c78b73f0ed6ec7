using Synod.Paxos;

namespace Synod.Explorer.Registers;

/// <summary>The processes of a <see cref="RegisterWorld"/>, and what can happen.</summary>
public sealed record RegisterWorldOptions
{
    /// <summary>The acceptors and their quorums.</summary>
    public Configuration Configuration { get; init; } = Configuration.OfMajority(3);

    /// <summary>
    /// The changes of each proposer, one letter for each. A change appends its letter to the value, unless the value
    /// has it already. A capital letter deletes the register. All letters are different; there are at most 7.
    /// </summary>
    public IReadOnlyList<string> Changes { get; init; } = ["a", "b"];

    /// <summary>The most attempts of each proposer, for all its changes together.</summary>
    public int AttemptsPerProposer { get; init; } = 1;

    /// <summary>Whether an Accept also prepares the next ballot, if the proposer has attempts left.</summary>
    public bool PreparesNext { get; init; }

    /// <summary>How many proposers send a conditional Accept after one promise. It needs three acceptors.</summary>
    public int ConditionalProposers { get; init; }

    /// <summary>Whether proposers receive refusals. Then they skip rounds that are too low.</summary>
    public bool Refusals { get; init; }

    /// <summary>The most crashes of proposers, all together. Each proposer restarts.</summary>
    public int CrashesMax { get; init; }

    /// <summary>The most reads without a write.</summary>
    public int ReadsMax { get; init; }

    /// <summary>The most collections of a deleted register; 0 or 1.</summary>
    public int CollectionsMax { get; init; }

    /// <summary>
    /// Whether the register is already deleted in the initial state. The first proposer has made its first change
    /// without an answer. The last one has found it and made its own first change, which must be a deletion. One
    /// acceptor has not received the deletion yet.
    /// </summary>
    public bool StartsDeleted { get; init; }

    /// <summary>Whether acceptors are explored as interchangeable.</summary>
    public bool AcceptorsAreInterchangeable { get; init; } = true;

    /// <summary>Whether messages are removed that cannot change anything any more.</summary>
    public bool DropsDeadMessages { get; init; } = true;

    /// <summary>Creates an acceptor.</summary>
    public Func<NodeId, RegisterAcceptor> MakeAcceptor { get; init; } = self => new RegisterAcceptor(self);

    /// <summary>If it is set, values travel and are stored as patches, and acceptors restart.</summary>
    internal Func<PatchJournal>? MakeJournal { get; init; }

    /// <summary>Creates a proposer.</summary>
    public Func<NodeId, Configuration, RegisterNode> MakeProposer { get; init; } =
        (self, configuration) => new RegisterNode(self, configuration);

    /// <summary>Creates a reader.</summary>
    public Func<Configuration, RegisterReaderRole> MakeReader { get; init; } =
        configuration => new RegisterReaderRole(configuration);

    /// <summary>Creates a collector.</summary>
    public Func<Configuration, IReadOnlyList<NodeId>, RegisterCollector> MakeCollector { get; init; } =
        (configuration, proposers) => new RegisterCollector(configuration, proposers);
}
