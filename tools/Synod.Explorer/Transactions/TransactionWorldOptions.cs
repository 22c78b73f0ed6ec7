using Synod.Paxos;
using Synod.Paxos.Transactions;

namespace Synod.Explorer.Transactions;

/// <summary>The rule of a register: <see cref="TransactionState.Step"/>, or a wrong one.</summary>
public delegate StepAnswer StepRule(
    TransactionState state, TransactionStep step, out TransactionState next, out Value? write);

/// <summary>A planted mistake of the code that drives a recovery or a read.</summary>
public enum HostMistake
{
    /// <summary>The host is correct.</summary>
    None,

    /// <summary>A recovery takes a commit record for an abort.</summary>
    IgnoresRecord,

    /// <summary>A recovery gets none of the keys in a commit record, so it forgets the record too early.</summary>
    IgnoresKeys,

    /// <summary>A recovery asks the primary only once, and uses that answer for intents that it finds later.</summary>
    ReusesAnswer,

    /// <summary>A read returns the content although a staged write is in doubt.</summary>
    ReadsInDoubt,
}

/// <summary>The size and the rules of a <see cref="TransactionWorld"/>.</summary>
/// <param name="Transactions">For each transaction, its registers in ascending order, as letters from a.</param>
public sealed record TransactionWorldOptions(params string[] Transactions)
{
    /// <summary>
    /// How many answers can be missing or late. The step of a coordinator can still happen after its timeout.
    /// </summary>
    public int TimeoutsMax { get; init; }

    /// <summary>How many recoveries can begin, whatever the coordinators do.</summary>
    public int RecoveriesMax { get; init; }

    /// <summary>How many nodes can run a recovery at the same time.</summary>
    public int RecoveringNodes { get; init; } = 1;

    /// <summary>Whether the writes are staged after all locks. Otherwise the locks carry them.</summary>
    public bool StagesLater { get; init; }

    /// <summary>Whether each commit record names a list of its keys, which lies in a further register.</summary>
    public bool HasLists { get; init; }

    /// <summary>The register that a client reads once, or null.</summary>
    public char? Read { get; init; }

    /// <summary>The rule of the registers.</summary>
    public StepRule Rule { get; init; } =
        static (TransactionState state, TransactionStep step, out TransactionState next, out Value? write) =>
            state.Step(step, out next, out write);

    /// <summary>What the host does wrong.</summary>
    public HostMistake Mistake { get; init; }
}
