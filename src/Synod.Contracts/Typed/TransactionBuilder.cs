namespace Synod.Contracts.Typed;

/// <summary>What a command has returned or thrown. It holds only if its transaction is committed.</summary>
internal readonly record struct Attempt(object? Answer, Exception? Error);

/// <summary>Runs commands one after the other on a replica's rows, and collects them in one transaction.</summary>
internal sealed class TransactionBuilder(TypedStateMachine machine, Rows committed, ulong writer, uint conflicts)
{
    /// <summary>The most bytes of the changed rows of a transaction, and so of a command.</summary>
    public const int WritesBytesMax = 1 << 20;

    /// <summary>With more bytes of read keys, the transaction depends on the whole state instead.</summary>
    private const int ReadsBytesMax = 64 << 10;

    private readonly Rows _committed = committed;
    private Rows _rows = committed;
    private int _readsBytes;
    private long _writesBytes;

    public Transaction Transaction { get; } = new(writer, conflicts);

    /// <summary>Runs a command. False if its changes fit only into another transaction.</summary>
    public bool TryAdd<TState>(StoredCommand<TState> command, out Attempt attempt)
    {
        var work = new UnitOfWork(_rows, machine.Json, isReadOnly: false);
        List<(RowKey Key, Row? Row)> changes = [];
        var bytes = 0L;
        try
        {
            attempt = new Attempt(Run(command, work, changes), null);
            bytes = changes.Sum(static change => 1L + change.Key.Bytes + (change.Row?.Bytes ?? 0));
            if (bytes > WritesBytesMax)
            {
                throw new StateFormatException(
                    $"A command changes {bytes} bytes, and the limit is {WritesBytesMax}. Split a large value into the "
                    + "rows of a table, or the command into several.");
            }
        }
#pragma warning disable CA1031 // The caller gets the exception of its own command.
        catch (Exception e)
#pragma warning restore CA1031
        {
            (attempt, changes, bytes) = (new Attempt(null, e), [], 0);
        }
        work.Close();
        if (_writesBytes + bytes > WritesBytesMax)
        {
            return false;
        }
        _writesBytes += bytes;
        DependOn(work); // Also after an exception, because stale rows may have caused it.
        foreach (var (key, row) in changes)
        {
            Transaction.Writes[key] = row;
            _rows = _rows.With(key, row);
        }
        return true;
    }

    private object? Run<TState>(StoredCommand<TState> command, UnitOfWork work, List<(RowKey, Row?)> changes)
    {
        var request = command.RequestId is { } id ? new RowKey(RowKey.Answers, id) : default(RowKey?);
        if (request is not null && work.Find(request.Value) is { } kept)
        {
            return command.AnswerIn(kept);
        }
        var answer = command.Copy().Run((TState)(object)machine.With(work));
        work.Close(); // Writing JSON runs lazy sequences, and their changes would be lost.
        changes.AddRange(work.Changes());
        if (request is not null)
        {
            changes.Add((request.Value, command.RowOf(answer)));
        }
        return answer;
    }

    private void DependOn(UnitOfWork work)
    {
        foreach (var key in work.Reads)
        {
            _readsBytes += Transaction.Revision is null && Transaction.Reads.TryAdd(key, _committed.StampOf(key))
                ? key.Bytes + sizeof(ulong)
                : 0;
        }
        if (work.HasScanned || _readsBytes > ReadsBytesMax)
        {
            Transaction.Revision = _committed.Revision;
            Transaction.Reads.Clear();
        }
    }
}
