using System.Globalization;
using Synod.Contracts.Typed;
using Synod.TypedState.Indexes;
using Synod.TypedState.Replication;
using Synod.TypedState.RequestIds;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Commands;

/// <summary>What a command has returned or thrown. It holds only if its transaction is committed.</summary>
internal readonly record struct Attempt(object? Answer, Exception? Error);

/// <summary>What the members of the cluster allow a writer.</summary>
/// <param name="BytesMax">The lowest limit for <see cref="Rows.Bytes"/>.</param>
internal sealed record WriterRules(long BytesMax = long.MaxValue)
{
    public IdRules Ids { get; init; } = IdRules.Default;

    /// <summary>Whether a member may still run the release 0.5.0, which keeps only answers for request ids.</summary>
    public bool IsBeforeGate { get; init; }
}

/// <summary>A command of the application, or a step of the <see cref="Upkeep"/>. It can run several times.</summary>
internal interface IWork
{
    /// <summary>Names it in errors and traces.</summary>
    string Name { get; }

    /// <summary>Null without a request id.</summary>
    IdentifiedCommand? Identified => null;

    /// <summary>Null without a lock. A repetition and a refusal pass it too, since they report the state.</summary>
    Fence? Fence => null;

    object? Run(ContractState machine, UnitOfWork work);
}

/// <summary>A command would take the state above its limit. The caller gets a <c>SynodException</c> for it.</summary>
internal sealed class StateFullException(string message) : InvalidOperationException(message)
{
    /// <summary>Whether the limit is that of the request ids.</summary>
    public bool IsOfIds { get; init; }
}

/// <summary>Runs commands one after the other on a replica's rows, and collects them in one transaction.</summary>
internal sealed class TransactionBuilder(
    ContractState machine, Rows committed, ulong writer, uint conflicts, WriterRules? rules = null)
{
    /// <summary>The most bytes of the changed rows of a transaction, and so of a command.</summary>
    public const int WritesBytesMax = 1 << 20;

    /// <summary>With more bytes of read keys, the transaction depends on the whole state instead.</summary>
    private const int ReadsBytesMax = 64 << 10;

    private readonly WriterRules _rules = rules ?? new();
    private readonly Rows _committed = committed;
    private Rows _rows = committed;
    private int _readsBytes;
    private long _writesBytes;

    public Transaction Transaction { get; } = new(writer, conflicts);

    /// <summary>Runs a command. False if it fits only into another transaction.</summary>
    public bool TryAdd(IWork command, out Attempt attempt)
    {
        if (Transaction.Revision is null && _readsBytes > ReadsBytesMax / 2)
        {
            attempt = default;
            return false; // Otherwise many small commands together would depend on the whole state.
        }
        var identified = command.Identified;
        if (identified is not null && _rows.Find(identified.Key) is { Stamp: 0 })
        {
            attempt = default;
            return false; // A repetition needs the committed id.
        }
        var ids = identified is null ? null : IdsOfTransaction();
        var id = identified is null ? null : new IdAttempt(identified, _committed, ids);
        var work = new UnitOfWork(_rows, machine, isReadOnly: false);
        List<(RowKey Key, Row? Row)> changes;
        Rows after;
        try
        {
            (var answer, changes) = work.Run(each => Run(command, id, each));
            attempt = new Attempt(answer, null);
            after = Checked(changes, work, isUpkeep: command is Upkeep.Step);
            RequireRoom(after);
        }
#pragma warning disable CA1031 // The caller gets the exception of its own command.
        catch (Exception e)
#pragma warning restore CA1031
        {
            attempt = new Attempt(null, e);
            changes = work.Held!.OwnRows.FindAll(static own => own.Key.Table == RowKey.Fences);
            if (id?.RefusalOf(e) is { } refusal)
            {
                changes.Add((identified!.Key, refusal));
            }
            after = changes.Aggregate(_rows, static (rows, each) => rows.With(each.Key, each.Row));
        }
        var bytes = BytesOf(changes);
        if (_writesBytes + bytes > WritesBytesMax)
        {
            return false;
        }
        (_writesBytes, _rows) = (_writesBytes + bytes, after);
        DependOn(work); // Also after an exception, because stale rows may have caused it.
        Transaction.Writes.AddRange(changes);
        id?.Record(attempt.Error);
        Transaction.Ids ??= ids;
        return true;
    }

    public static long BytesOf(List<(RowKey Key, Row? Row)> changes) =>
        changes.Sum(static change => 1L + change.Key.Bytes + (change.Row?.Bytes ?? 0));

    private object? Run(IWork command, IdAttempt? id, UnitOfWork work)
    {
        command.Fence?.Pass(work);
        return id is null ? command.Run(machine, work) : id.Run(work, each => command.Run(machine, each));
    }

    /// <summary>Null before the gate. Ids in the state prove that it is open, also if this member is behind.</summary>
    private IdChanges? IdsOfTransaction() =>
        _rules.IsBeforeGate && _committed.Ids is null ? null : Transaction.Ids ?? new IdChanges(_rules.Ids);

    /// <summary>The state after a command, unless the command is too large or breaks a unique index.</summary>
    private Rows Checked(List<(RowKey Key, Row? Row)> changes, UnitOfWork work, bool isUpkeep)
    {
        if (BytesOf(changes) is > WritesBytesMax and var bytes)
        {
            throw new StateFormatException(
                $"A command changes {bytes} bytes, and the limit is {WritesBytesMax}. Split a large value into the "
                + "rows of a table, or the command into several.");
        }
        foreach (var index in isUpkeep ? [] : machine.Schema.Indexes)
        {
            if (index.Definition.Kind == IndexKind.Unique
                && changes.Exists(change => change.Row is not null && change.Key.Table == index.Format.Table))
            {
                index.EntriesIn(_rows); // Without its entries, the index could miss a duplicate.
            }
        }
        var after = changes.Aggregate(_rows, (rows, each) => rows.With(each.Key, each.Row, machine.PreparedIndexes));
        foreach (var (key, _) in after.HasIndexes ? changes : [])
        {
            if (after.ViolationBy(key) is { } violation)
            {
                work.Reads.Add(new(violation.Table, violation.Holder));
                throw violation;
            }
            // The replicas see only the last values of a transaction. Earlier ones must have been unique too.
            if (_rows.Find(key) is { Stamp: 0 } earlier)
            {
                work.Spans.AddRange(
                    from index in _rows.TableOf(key.Table).Indexes
                    where index.Definition.Kind == IndexKind.Unique
                    let values = index.Definition.ValuesOf(earlier)
                    where !IndexValue.HasNull(values)
                    select new RowSpan(key.Table, index.Definition.Name, values, RowSpan.After(values)));
            }
        }
        return after;
    }

    private void RequireRoom(Rows after)
    {
        if (after.Bytes > Math.Max(_rows.Bytes, _rules.BytesMax))
        {
            throw new StateFullException(
                string.Create(CultureInfo.InvariantCulture, $"it would take {after.Bytes} of {_rules.BytesMax} bytes"));
        }
    }

    private void DependOn(UnitOfWork work)
    {
        if (Transaction.Revision is not null)
        {
            return;
        }
        foreach (var key in work.Reads)
        {
            _readsBytes += !Transaction.Reads.ContainsKey(key) && Transaction.Reads.TryAdd(key, _committed.StampOf(key))
                ? key.Bytes + sizeof(ulong)
                : 0;
        }
        foreach (var span in work.Spans)
        {
            if (_readsBytes <= ReadsBytesMax && !Transaction.Spans.Exists(known => known.Span == span))
            {
                Transaction.Spans.Add((span, _committed.SummaryOf(span).GetValueOrDefault()));
                _readsBytes += span.Bytes + sizeof(uint) + sizeof(ulong);
            }
        }
        if (_readsBytes > ReadsBytesMax)
        {
            Transaction.Revision = _committed.Revision;
            Transaction.Reads.Clear();
            Transaction.Spans.Clear();
        }
    }
}
