using System.Globalization;
using Synod.Contracts.Typed;
using Synod.TypedState.Commands;
using Synod.TypedState.Replication;

namespace Synod.TypedState.RequestIds;

/// <summary>One attempt at a command with a request id: a repetition, a first run, or a refusal of a new id.</summary>
/// <param name="command">The command.</param>
/// <param name="committed">The rows of the replica.</param>
/// <param name="changes">Those of the transaction so far; null before the gate, where only answers are kept.</param>
internal sealed class IdAttempt(IdentifiedCommand command, Rows committed, IdChanges? changes)
{
    /// <summary>It is searched only once, because a second search can have another result.</summary>
    private readonly RememberedId? _known = committed.Ids?.Find(command.Id);

    /// <summary>Whether the command has run, so that its answer or its exception is the outcome of the id.</summary>
    private bool _hasRun;

    /// <param name="work">The rows.</param>
    /// <param name="run">Runs the command, unless it is a repetition.</param>
    public object? Run(UnitOfWork work, Func<UnitOfWork, object?> run)
    {
        var kept = work.Find(command.Key);
        if (kept is not null || _known is not null)
        {
            return command.Repeat(kept, _known, work);
        }
        if (changes?.Rules.HasRoom(committed, changes.Added.Count + 1) == false)
        {
            throw new StateFullException(string.Create(
                CultureInfo.InvariantCulture,
                $"its {changes.Rules.IdsMax} request ids are all too recent to be forgotten"))
            {
                IsOfIds = true,
            };
        }
        _hasRun = true;
        var answer = run(work);
        work.Close(); // Writing JSON runs lazy sequences, and their changes would be lost.
        _hasRun = false; // A mistake in the answer is no refusal.
        work.Put(command.Key, command.RowOfAnswer(answer, work, isBehindGate: changes is not null));
        _hasRun = true;
        return answer;
    }

    /// <summary>The row that remembers an exception; null if a repetition shall run the command again.</summary>
    public Row? RefusalOf(Exception error) =>
        _hasRun && changes is not null && IsRefusal(error) ? command.RowOfRefusal(error) : null;

    /// <summary>Adds the id to the transaction, which has taken the command.</summary>
    public void Record(Exception? error)
    {
        if (_hasRun && (error is null || IsRefusal(error)))
        {
            changes?.Added.Add(new(command.Id, command.Values, IsRefused: error is not null));
        }
        else if (_known is null)
        {
            // Otherwise a stale writer could report "not done" for a command that is done.
            changes?.Absent.Add(command.Id);
        }
    }

    /// <summary>The others say that this instance could not try the command. That can change by itself.</summary>
    private static bool IsRefusal(Exception error) =>
        error is not (StateFormatException or StateFullException or OutOfMemoryException);
}
