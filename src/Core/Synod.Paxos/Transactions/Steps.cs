namespace Synod.Paxos.Transactions;

/// <summary>What a step does to one register. The numbers are part of the wire format.</summary>
public enum StepKind : byte
{
    /// <summary>Puts an intent into a free register. The step's data, if any, is the staged write.</summary>
    Lock = 1,

    /// <summary>Adds the write to the transaction's own intent.</summary>
    Stage = 2,

    /// <summary>
    /// Decides the transaction at its primary register, if the intent is still there. The step's data, if any, names
    /// the other registers with a staged write.
    /// </summary>
    Commit = 3,

    /// <summary>Removes the intent without its write. At the primary register, this aborts the transaction.</summary>
    Release = 4,

    /// <summary>Replaces the intent of a committed transaction with its write.</summary>
    Apply = 5,

    /// <summary>Removes the commit record, after every write was applied.</summary>
    Forget = 6,

    /// <summary>Changes nothing. The host answers with the staged write of the transaction's own intent.</summary>
    Inspect = 7,
}

/// <summary>One change of one register on behalf of a transaction. It must happen at most once.</summary>
/// <param name="Kind">What it does.</param>
/// <param name="Transaction">Identifies the transaction: a ballot of its coordinator that is used for no other.</param>
/// <param name="Primary">For a Lock: the key of the primary register; null if this register is the primary.</param>
/// <param name="Data">See <see cref="StepKind"/>.</param>
public readonly record struct TransactionStep(
    StepKind Kind, Ballot Transaction, Value? Primary = null, Value? Data = null);

/// <summary>The answer to a step. The numbers are part of the wire format.</summary>
public enum StepAnswer : byte
{
    /// <summary>The step has happened, or had nothing to do.</summary>
    Done = 0,

    /// <summary>A Lock has not happened, because another transaction holds the register.</summary>
    Busy = 1,

    /// <summary>The step has not happened and never will, for example because the intent is gone.</summary>
    Refused = 2,

    /// <summary>A Release has found the commit record, so the transaction cannot be aborted any more.</summary>
    Committed = 3,

    /// <summary>No answer came in time. The step can still happen.</summary>
    Unknown = 4,
}

/// <summary>A transaction holds a register. No other change happens there until the intent is removed.</summary>
/// <param name="Transaction">The transaction.</param>
/// <param name="Primary">The key of the register that decides the outcome; null if it is this register.</param>
/// <param name="Write">What the register gets if the transaction commits; null if it stays as it is.</param>
public readonly record struct Intent(Ballot Transaction, Value? Primary, Value? Write);

/// <summary>A transaction has committed at this register, and other registers may still hold its intents.</summary>
/// <param name="Transaction">The transaction.</param>
/// <param name="Keys">The keys of these registers, in the encoding of the host.</param>
public readonly record struct CommitRecord(Ballot Transaction, Value Keys);
