using Synod.Contracts;
using Synod.Coordination;
using Synod.Engine.Requests;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Requests;
using Synod.Paxos;
using Synod.Storage.Values;

namespace Synod.KeyValue.Values;

/// <summary>
/// Removes the values that no member has any more, one command at a time: it deletes the key, and then compacts the
/// history up to that deletion. Until then, ranges, backups and the snapshots for new members fail. See decision 0049.
/// </summary>
/// <param name="submit">Submits a command.</param>
/// <param name="report">Gets a line for the log for each value.</param>
internal sealed class ValueLoss(Action<WriteRequest> submit, Action<string> report)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    private volatile bool _isUnderWay;
    private volatile bool _hasFailed;
    private Instant _retryAt;

    /// <summary>Its put and its deletion give an idle store a further revision.</summary>
    private static ReadOnlySpan<byte> BriefKey => "\0synod/lost-value"u8;

    /// <summary>Runs once in each turn of the apply actor.</summary>
    public void Turn(Instant now, bool leads, OrderedStore store)
    {
        if (store.Files is not { Lost: [_, ..] lost } || !leads || _isUnderWay || (_hasFailed && now < _retryAt))
        {
            return;
        }

        lost.RemoveAll(value => store.EndOf(value) is null);

        // The deletions come first, so that one compaction serves all.
        if ((lost.Find(each => store.EndOf(each) == 0) ?? lost.MaxBy(store.EndOf)) is { } value
            && NextStep(value, store) is { } command)
        {
            foreach (var named in lost.Where(static each => !each.IsNamed))
            {
                named.IsNamed = true;
                report($"{named.Damage}; the value of the key {named.Name} is lost, because no member has it");
            }

            (_isUnderWay, _retryAt) = (true, now + RetryAfter);
            submit(new Removal(command, this));
        }
    }

    /// <summary>A compaction keeps the values just below its revision, so it needs one after the deletion.</summary>
    private static byte[]? NextStep(DamagedValue value, OrderedStore store)
    {
        var end = store.EndOf(value)!.Value;
        if (end == 0)
        {
            return RemovalOf(value.Name, store.LeaseOf(value.Name.Key.Span));
        }

        if (store.Contains(BriefKey))
        {
            return CommandWriter.Create(static writer => writer.DeleteRange(new() { Key = BriefKey }));
        }

        if (end == store.CurrentRevision)
        {
            return CommandWriter.Create(static writer => writer.Put(new() { Key = BriefKey }));
        }

        return end >= store.CompactedRevision ? CommandWriter.Compaction(end + 1) : null;
    }

    /// <summary>A client can have overwritten the key meanwhile.</summary>
    private static byte[] RemovalOf(ValueName name, long lease) => CommandWriter.Create(writer =>
    {
        writer.Txn(new TxnShape(1, 1, 0));
        writer.Compare(new Comparison
        {
            Key = name.Key.Span,
            Target = ComparisonTarget.ModRevision,
            Result = ComparisonResult.Equal,
            Number = name.Revision,
        });
        var key = name.Key.Span;
        if (key.LastIndexOf((byte)'/') is >= 0 and var end && QueueKeys.IsCandidate(key[(end + 1)..], lease))
        {
            // Only the value goes. Otherwise the next candidate would own the name while this one has its lease.
            writer.Put(new PutOperation { Key = key, KeepLease = true });
        }
        else
        {
            writer.DeleteRange(new DeleteOperation { Key = key });
        }
    });

    private sealed class Removal(byte[] command, ValueLoss owner) : WriteRequest(command)
    {
        public override void Applied(Outcome outcome, OrderedStore store) => End(hasFailed: outcome is ErrorOutcome);

        public override void Fail(Failure failure) => End(hasFailed: true);

        private void End(bool hasFailed)
        {
            owner._hasFailed = hasFailed;
            owner._isUnderWay = false;
        }
    }
}
