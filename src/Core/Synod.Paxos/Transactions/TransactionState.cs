namespace Synod.Paxos.Transactions;

/// <summary>
/// What one register stores about transactions, beside its content. It is part of the register's value, so a quorum
/// agrees on each step. See docs/internals/algorithms/transactions-over-registers.md.
/// </summary>
public readonly struct TransactionState
{
    /// <summary>With this many commit records, the register takes no further intent.</summary>
    public const int RecordsMax = 8;

    /// <summary>The same holds if the keys of its records have more bytes.</summary>
    public const int RecordBytesMax = 16 << 10;

    private readonly CommitRecord[]? _records;

    /// <summary>Creates a state. The array must not change afterwards.</summary>
    public TransactionState(Intent? intent, CommitRecord[]? records) => (Intent, _records) = (intent, records);

    /// <summary>The transaction that holds the register, or null.</summary>
    public Intent? Intent { get; }

    /// <summary>The transactions that have committed here and are not finished, oldest first.</summary>
    public ReadOnlySpan<CommitRecord> Records => _records;

    /// <summary>Whether there is nothing to store. Only then may a register without content be removed.</summary>
    public bool IsEmpty => Intent is null && Records.IsEmpty;

    /// <summary>The transaction that must end before a Lock can succeed, or null. It has no write.</summary>
    public Intent? Obstacle
    {
        get
        {
            if (Intent is { } intent)
            {
                return intent with { Write = null };
            }
            var bytes = 0;
            foreach (ref readonly var record in Records)
            {
                bytes += record.Keys.Length;
            }
            return Records.Length >= RecordsMax || bytes > RecordBytesMax
                ? new Intent(Records[0].Transaction, null, null) : null;
        }
    }

    /// <summary>
    /// Whether the content may be outdated, because another register decides about a staged write. The content of a
    /// primary register is always current, because it changes in the step that commits.
    /// </summary>
    public bool IsInDoubt => Intent is { Primary: not null, Write: not null };

    /// <summary>The keys in the commit record of a transaction; null if there is no such record.</summary>
    public Value? KeysOf(Ballot transaction)
    {
        foreach (ref readonly var record in Records)
        {
            if (record.Transaction == transaction)
            {
                return record.Keys;
            }
        }
        return null;
    }

    /// <summary>The staged write of a transaction, with which the host answers an Inspect.</summary>
    internal Value? WriteOf(Ballot transaction) => Intent?.Transaction == transaction ? Intent.Value.Write : null;

    /// <summary>Whether a read that has found this chosen state must wait for the end of its intent.</summary>
    /// <param name="awaited">
    /// The transaction that the read has waited for, or null. Any other intent has come while the read waited, and the
    /// content was current just before it. Without this rule, a series of transactions could starve the read.
    /// </param>
    /// <param name="hasExpired">Whether only the intent keeps the content from expiring.</param>
    internal bool BlocksRead(Ballot? awaited, bool hasExpired) =>
        Intent is { } intent && (IsInDoubt || hasExpired) && (awaited ?? intent.Transaction) == intent.Transaction;

    /// <summary>Computes the effect of a step.</summary>
    /// <param name="step">The step.</param>
    /// <param name="next">The next state.</param>
    /// <param name="write">The write that changes the content together with the state, or null.</param>
    public StepAnswer Step(in TransactionStep step, out TransactionState next, out Value? write)
    {
        (next, write) = (this, null);
        var transaction = step.Transaction;
        var own = Intent?.Transaction == transaction ? Intent : null;
        switch (step.Kind)
        {
            case StepKind.Lock when Obstacle is not null:
                return StepAnswer.Busy;
            case StepKind.Lock:
                next = new(new Intent(transaction, step.Primary, step.Data), _records);
                break;
            case StepKind.Stage or StepKind.Commit when own is null:
                // Another node has aborted the transaction, and may have released its other registers.
                return StepAnswer.Refused;
            case StepKind.Stage:
                next = new(own!.Value with { Write = step.Data }, _records);
                break;
            case StepKind.Commit:
                write = own!.Value.Write;
                next = new(null, step.Data is { } keys ? [.. Records, new CommitRecord(transaction, keys)] : _records);
                break;
            case StepKind.Release when KeysOf(transaction) is not null:
                return StepAnswer.Committed;
            case StepKind.Release or StepKind.Apply when own is not null:
                write = step.Kind == StepKind.Apply ? own.Value.Write : null;
                next = new(null, _records);
                break;
            case StepKind.Forget when _records is not null:
                next = new(Intent, Array.FindAll(_records, record => record.Transaction != transaction));
                break;
            default:
                break;
        }
        return StepAnswer.Done;
    }
}
