namespace Synod.Paxos.Transactions;

/// <summary>What a recovery does. The host sends the steps of a phase, and reports when all are answered.</summary>
public enum RecoveryPhase : byte
{
    /// <summary>A Release at the primary register aborts the transaction, or finds its commit record.</summary>
    Deciding,

    /// <summary>An Apply goes to every register that the record names.</summary>
    Applying,

    /// <summary>A Forget goes to the primary register.</summary>
    Forgetting,

    /// <summary>
    /// A Release goes to each register in which an intent was found before the primary was asked. An intent that is
    /// found later needs a new recovery, because the question may have preceded the Lock of the primary.
    /// </summary>
    Releasing,

    /// <summary>The recovery is complete, or must be repeated later.</summary>
    Ended,
}

/// <summary>
/// Ends a transaction of another node. Any node may do this at any time, also while the coordinator runs. A timeout
/// therefore decides only how soon it happens.
/// </summary>
public static class TransactionRecovery
{
    /// <summary>The step that each register of a phase gets.</summary>
    public static StepKind StepOf(RecoveryPhase phase) => phase switch
    {
        RecoveryPhase.Applying => StepKind.Apply,
        RecoveryPhase.Forgetting => StepKind.Forget,
        _ => StepKind.Release,
    };

    /// <summary>The next phase.</summary>
    /// <param name="phase">The phase whose steps are all answered.</param>
    /// <param name="answer">Their answer; if they differ, one that is not Done.</param>
    public static RecoveryPhase Next(RecoveryPhase phase, StepAnswer answer) => (phase, answer) switch
    {
        (RecoveryPhase.Deciding, StepAnswer.Committed) => RecoveryPhase.Applying,
        (RecoveryPhase.Applying, StepAnswer.Done) => RecoveryPhase.Forgetting,

        // Any other intent shows that the primary was locked before, and it has neither intent nor record now. So the
        // transaction cannot commit any more, or all its writes are applied. In both cases no staged write is lost.
        (RecoveryPhase.Deciding or RecoveryPhase.Forgetting, StepAnswer.Done) => RecoveryPhase.Releasing,
        _ => RecoveryPhase.Ended,
    };
}
