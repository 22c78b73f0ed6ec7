using Synod.Objects.Storage;
using Synod.Objects.Transactions;

namespace Synod.Objects;

/// <summary>
/// Hears what happens in a database, in the order in which it happens. Every replica calls its observer, on the thread
/// that applies commands. So the methods must be short and must not throw.
/// </summary>
internal interface IObjectObserver
{
    /// <summary>A vote has ended, at once or after it has waited for locks.</summary>
    void VoteEnded(TransactionKey key, VoteResult result);

    /// <summary>A transaction was committed, and its objects can be read.</summary>
    void Committed(TransactionKey key, CommittedTransaction transaction);

    /// <summary>A transaction has ended without a commit, or lost its locks because its process did not continue it.</summary>
    void Ended(TransactionKey key);

    /// <summary>A pack has removed objects.</summary>
    void Packed()
    {
    }
}

/// <summary>The outcome of <see cref="ObjectCommands.ReserveOids"/>.</summary>
/// <param name="first">The first number; the others follow it.</param>
internal sealed class NewOids(ulong first) : Contracts.Outcome
{
    /// <summary>The first number; the others follow it.</summary>
    public ulong First => first;
}

/// <summary>The outcome of other commands.</summary>
/// <param name="isDone">Whether the command was well-formed and possible.</param>
internal sealed class CommandDone(bool isDone) : Contracts.Outcome
{
    /// <summary>Whether the command was well-formed and possible.</summary>
    public bool IsDone => isDone;
}
