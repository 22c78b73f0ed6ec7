using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Requests;
using Synod.Paxos;

namespace Synod.KeyValue.Compaction;

/// <summary>
/// Proposes automatic compactions. Only the leader does this, and the compaction is a command, so all members compact
/// at the same revision. Every member records the revisions over time, so that a new leader can also compact by time.
/// </summary>
internal sealed class AutoCompactor(CompactionOptions options, Action<WriteRequest> submit)
{
    /// <summary>The number of recorded revisions in one period. It determines the precision of the period.</summary>
    private const int EntriesPerPeriod = 20;

    /// <summary>
    /// A compaction starts when the history exceeds the limit by a tenth. Otherwise there would be too many
    /// compactions.
    /// </summary>
    private const int SlackDivisor = 10;

    private static readonly TimeSpan TryAgainAfter = TimeSpan.FromSeconds(1);

    private readonly record struct Entry(Instant At, long Revision);

    private readonly Queue<Entry> _diary = new();
    private Instant _nextEntry;
    private Instant _nextTry;
    private volatile bool _isUnderWay;

    /// <summary>The API servers of Kubernetes write this key before each of their compactions.</summary>
    private static ReadOnlySpan<byte> KubernetesKey => "compact_rev_key"u8;

    /// <summary>Runs once in each turn of the apply actor.</summary>
    /// <param name="now">The time of the turn.</param>
    /// <param name="leads">Whether this node leads.</param>
    /// <param name="store">The store.</param>
    public void Turn(Instant now, bool leads, OrderedStore store)
    {
        var target = Target(now, store);
        if (!leads || _isUnderWay || now < _nextTry || target <= Math.Max(store.CompactedRevision, 0))
        {
            return;
        }
        _nextTry = now + TryAgainAfter;
        if (options.YieldsToKubernetes && store.Contains(KubernetesKey))
        {
            return;
        }
        _isUnderWay = true;
        submit(new Compaction(target, this));
    }

    /// <summary>The revision to compact at, or 0 if no compaction is due.</summary>
    private long Target(Instant now, OrderedStore store)
    {
        var revision = store.CurrentRevision;
        if (options.Revisions > 0)
        {
            var kept = revision - Math.Max(store.CompactedRevision, 0);
            return kept > options.Revisions + (options.Revisions / SlackDivisor) ? revision - options.Revisions : 0;
        }
        if (options.Period <= TimeSpan.Zero)
        {
            return 0;
        }
        if (now >= _nextEntry)
        {
            _nextEntry = now + (options.Period / EntriesPerPeriod);
            _diary.Enqueue(new Entry(now, revision));
        }
        var target = 0L;
        while (_diary.TryPeek(out var oldest) && now - oldest.At >= options.Period)
        {
            // An entry stays until the next entry is old enough. A new leader, or a retry after a lost proposal, may
            // still need it.
            target = oldest.Revision;
            if (_diary.Count < 2 || now - _diary.ElementAt(1).At < options.Period)
            {
                break;
            }
            _diary.Dequeue();
        }
        return target > 1 ? target : 0;
    }

    private sealed class Compaction(long revision, AutoCompactor owner)
        : WriteRequest(CommandWriter.Compaction(revision))
    {
        // The next turn checks the store again, so it does not matter which compaction was applied.
        public override void Applied(Outcome outcome, OrderedStore store) => owner._isUnderWay = false;

        public override void Fail(Failure failure) => owner._isUnderWay = false;
    }
}
