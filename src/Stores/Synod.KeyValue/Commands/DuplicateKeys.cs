using Synod.KeyValue.Reads;

namespace Synod.KeyValue.Commands;

/// <summary>
/// Finds a key that a transaction would write twice: two operations put it, or one puts it and another deletes it. The
/// two lists of a nested transaction never both run, so they do not conflict with each other. Deletions may overlap. A
/// deletion whose range end is a single zero byte ("all keys from here on") is ignored, as in etcd: clients clear a
/// range and put into it in one transaction.
/// </summary>
internal sealed class DuplicateKeys
{
    // The command is copied, because the sort functions below cannot capture a span.
    private readonly byte[] _command;
    private bool _found;

    private DuplicateKeys(ReadOnlySpan<byte> command) => _command = command.ToArray();

    /// <summary>Checks a command that is otherwise valid.</summary>
    public static StoreError Find(ReadOnlySpan<byte> command)
    {
        var search = new DuplicateKeys(command);
        var reader = new CommandReader(search._command);
        if (reader.Begin() == CommandKind.Txn)
        {
            search.Txn(ref reader);
        }
        return search._found ? StoreError.DuplicateKey : StoreError.None;
    }

    private Writes Txn(ref CommandReader reader)
    {
        var shape = reader.Txn();
        for (var index = 0; index < shape.Comparisons; index++)
        {
            reader.Compare();
        }
        var success = Operations(ref reader, shape.Success);
        var failure = Operations(ref reader, shape.Failure);
        success.Puts.AddRange(failure.Puts);
        success.Deletes.AddRange(failure.Deletes);
        return success;
    }

    private Writes Operations(ref CommandReader reader, int count)
    {
        var all = new Writes([], []);
        for (var operation = 0; operation < count; operation++)
        {
            switch (reader.Kind())
            {
                case CommandKind.Put:
                    all.Puts.Add(new Key(SliceOf(reader.Put().Key), operation));
                    break;
                case CommandKind.DeleteRange:
                    AddDelete(all.Deletes, reader.DeleteRange(), operation);
                    break;
                case CommandKind.Range:
                    reader.Range();
                    break;
                case CommandKind.Txn:
                    var nested = Txn(ref reader);
                    foreach (var put in nested.Puts)
                    {
                        all.Puts.Add(put with { Operation = operation });
                    }
                    foreach (var delete in nested.Deletes)
                    {
                        all.Deletes.Add(delete with { Operation = operation });
                    }
                    break;
            }
        }
        if (count > 1)
        {
            all.Puts.Sort((left, right) => Compare(left.Bytes, right.Bytes));
            all.Deletes.Sort((left, right) => Compare(left.From, right.From));
            _found |= PutTwice(all.Puts) || PutAndDeleted(all);
        }
        return all;
    }

    /// <summary>Whether two operations put the same key. Equal keys are adjacent.</summary>
    private bool PutTwice(List<Key> puts)
    {
        for (var index = 1; index < puts.Count; index++)
        {
            if (puts[index].Operation != puts[index - 1].Operation
                && Compare(puts[index].Bytes, puts[index - 1].Bytes) == 0)
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>
    /// Sweeps over the puts in key order. It keeps the two intervals that reach farthest and belong to different
    /// operations. If any interval of another operation contains the key of a put, one of these two intervals contains
    /// it as well.
    /// </summary>
    private bool PutAndDeleted(Writes all)
    {
        Interval farthest = default;
        Interval second = default;
        var next = 0;
        foreach (var put in all.Puts)
        {
            for (; next < all.Deletes.Count && Compare(all.Deletes[next].From, put.Bytes) <= 0; next++)
            {
                var delete = all.Deletes[next];
                if (farthest.IsNone || ReachesFarther(delete, farthest))
                {
                    second = delete.Operation == farthest.Operation ? second : farthest;
                    farthest = delete;
                }
                else if (delete.Operation != farthest.Operation && (second.IsNone || ReachesFarther(delete, second)))
                {
                    second = delete;
                }
            }
            if (Conflicts(farthest, put) || Conflicts(second, put))
            {
                return true;
            }
        }
        return false;
    }

    private bool Conflicts(Interval delete, Key put) =>
        !delete.IsNone
        && delete.Operation != put.Operation
        && Compare(put.Bytes, delete.From) >= 0
        && EndsAfter(delete, put);

    private bool EndsAfter(Interval delete, Key put)
    {
        var order = Compare(put.Bytes, delete.To);
        return order < 0 || (order == 0 && delete.IncludesEnd);
    }

    private bool ReachesFarther(Interval left, Interval right)
    {
        var order = Compare(left.To, right.To);
        return order > 0 || (order == 0 && left.IncludesEnd && !right.IncludesEnd);
    }

    private void AddDelete(List<Interval> deletes, in DeleteOperation delete, int operation)
    {
        var interval = new KeyInterval(delete.Key, delete.RangeEnd);
        var from = SliceOf(delete.Key);
        if (interval.IsPoint)
        {
            deletes.Add(new Interval(from, from, true, operation));
        }
        else if (!interval.IsUnbounded && !interval.IsEmpty)
        {
            deletes.Add(new Interval(from, SliceOf(delete.RangeEnd), false, operation));
        }
    }

    private Slice SliceOf(ReadOnlySpan<byte> bytes)
    {
        _command.AsSpan().Overlaps(bytes, out var offset);
        return new Slice(offset, bytes.Length);
    }

    private int Compare(Slice left, Slice right) =>
        _command.AsSpan(left.Offset, left.Length).SequenceCompareTo(_command.AsSpan(right.Offset, right.Length));

    private readonly record struct Slice(int Offset, int Length);

    private readonly record struct Key(Slice Bytes, int Operation);

    /// <summary>An interval of keys.</summary>
    private readonly record struct Interval(Slice From, Slice To, bool IncludesEnd, int Operation)
    {
        public bool IsNone => From.Length == 0;
    }

    private readonly record struct Writes(List<Key> Puts, List<Interval> Deletes);
}
