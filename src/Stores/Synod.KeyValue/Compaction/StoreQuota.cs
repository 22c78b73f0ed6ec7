using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Requests;
using Synod.KeyValue.Alarms;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Requests;
using Synod.Paxos;

namespace Synod.KeyValue.Compaction;

/// <summary>
/// Keeps the store of this node within its quota. It compacts the oldest history, and all of it before any write is
/// refused. If the keys themselves fill the quota, only the <see cref="StoreReserve"/> is left. When that needs it,
/// this class raises the alarm NoSpace, which refuses all growth. It is cleared when there is space again.
/// </summary>
/// <param name="quota">Returns the quota of the memory; <see cref="long.MaxValue"/> for none.</param>
/// <param name="member">The public id of this member, for the alarm.</param>
/// <param name="submit">Receives the commands.</param>
/// <param name="compacting">Receives the revision of each compaction that the quota causes.</param>
/// <param name="totalBytesMax">The quota of memory and files together. The fuller one of both quotas counts.</param>
/// <param name="keepsHistory">
/// Whether history raises the alarm too, because only clients compact. A client that deletes keys and compacts at that
/// revision expects their space back. So at the quota such a compaction is still advanced by one revision.
/// </param>
internal sealed class StoreQuota(
    Func<long> quota, ulong member, Action<WriteRequest> submit, Action<long> compacting, long totalBytesMax,
    bool keepsHistory)
{
    /// <summary>History is compacted early when this part of the quota is in use.</summary>
    private const double EarlyPart = 0.875;

    /// <summary>A compaction frees history until this part of the quota is in use.</summary>
    private const double CompactedPart = 0.75;

    /// <summary>
    /// If the history is smaller than this part of the quota, it neither causes a compaction nor delays the alarm.
    /// </summary>
    private const int WorthwhileDivisor = 16;

    /// <summary>
    /// The alarm is cleared when this part of the quota is free. Otherwise it could change with each write.
    /// </summary>
    private const int SlackDivisor = 16;

    /// <summary>
    /// Readers give way at once when the quota is exceeded by this part, because writes at other members do not wait.
    /// </summary>
    private const int ExcessDivisor = 8;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(200);

    /// <summary>After writes have waited so long, the readers of compacted versions give way.</summary>
    private static readonly TimeSpan PinnedMax = TimeSpan.FromSeconds(2);

    private volatile bool _isUnderWay;
    private Instant _nextCommand;
    private Instant _compactingSince = Instant.Never;
    private (long Revision, long Bytes) _deletedAtCompaction;

    public StoreReserve Reserve { get; } = new();

    /// <summary>Whether there is space for further commands, as of the last turn.</summary>
    public CommandRoom Room { get; private set; }

    /// <summary>Whether the quota has been reached for some time, and only open cursors prevent reclaiming.</summary>
    public bool IsPinned { get; private set; }

    /// <summary>Runs once in each turn of the apply actor.</summary>
    /// <param name="now">The time of the turn.</param>
    /// <param name="leads">Whether this node leads.</param>
    /// <param name="store">The store.</param>
    public void Turn(Instant now, bool leads, OrderedStore store)
    {
        var bytesMax = quota();
        if (bytesMax == long.MaxValue && totalBytesMax == long.MaxValue)
        {
            return;
        }
        var size = store.Size;
        var used = size.UsedBytes;
        var countsFiles = (double)size.TotalUsedBytes / totalBytesMax > (double)used / bytesMax;
        if (countsFiles)
        {
            (used, bytesMax) = (size.TotalUsedBytes, totalBytesMax);
        }

        Room = Judge(used, bytesMax, store);
        var keptBytes = Reserve.IsHalfUsed && !HasHistory(store) ? FreeableBytes(store) : 0;
        Reserve.Turn(now, Room, size.TotalUsedBytes, keptBytes);
        _compactingSince = Room != CommandRoom.Soon ? Instant.Never : Instant.Min(_compactingSince, now);
        IsPinned = Room == CommandRoom.Soon && store.HasWaste && !store.CanReclaim
            && (now - _compactingSince >= PinnedMax || used - bytesMax >= bytesMax / ExcessDivisor);
        if (_isUnderWay || now < _nextCommand)
        {
            return;
        }
        if (CommandFor(used, bytesMax, countsFiles, leads, store) is { } command)
        {
            _isUnderWay = true;
            _nextCommand = now + RetryAfter;
            submit(new QuotaCommand(command, this));
        }
    }

    private CommandRoom Judge(long used, long bytesMax, OrderedStore store)
    {
        var limit = Room == CommandRoom.Enough ? bytesMax : bytesMax - (bytesMax / SlackDivisor);
        if (used < limit)
        {
            return CommandRoom.Enough;
        }
        if (store.HasWaste)
        {
            return CommandRoom.Soon;
        }
        // Each use of a lock leaves history. Under a large quota, it would fill the reserve before it is compacted.
        var scale = Reserve.IsHalfUsed ? Math.Min(bytesMax, StoreReserve.BytesMax) : bytesMax;
        var freeable = FreeableBytes(store);
        if (HasHistory(store))
        {
            return freeable >= scale / WorthwhileDivisor ? CommandRoom.Soon : CommandRoom.None;
        }
        // A compaction keeps the versions that its own revision superseded. If the history has no other versions, a
        // compaction frees nothing until the next writes create new revisions. So these writes are allowed.
        // Bytes that only return to the reserve make no room for data; otherwise each use of it could admit more.
        var forData = used - freeable < bytesMax ? freeable : freeable - Reserve.UsedBytes;
        return forData >= bytesMax / WorthwhileDivisor ? CommandRoom.Enough : CommandRoom.None;
    }

    private long FreeableBytes(OrderedStore store)
    {
        if (keepsHistory && _deletedAtCompaction.Revision != store.CompactedRevision)
        {
            _deletedAtCompaction = (store.CompactedRevision, store.BytesDeletedAtCompaction());
        }
        return keepsHistory ? _deletedAtCompaction.Bytes : store.HistoryBytes;
    }

    private byte[]? CommandFor(long used, long bytesMax, bool countsFiles, bool leads, OrderedStore store)
    {
        var alarm = new Alarm(member, AlarmKind.NoSpace);
        var isRaised = store.RaisedAlarms.Count > 0 && store.RaisedAlarms.Contains(alarm);
        if (isRaised != Reserve.NeedsAlarm && Room != CommandRoom.Soon)
        {
            return CommandWriter.AlarmChange(alarm, raises: !isRaised);
        }
        if (store.HasWaste || !HasHistory(store))
        {
            return null;
        }
        // Only the leader compacts early.
        if (Room != CommandRoom.Soon
            && (keepsHistory || !leads || used < bytesMax * EarlyPart
                || store.HistoryBytes < bytesMax / WorthwhileDivisor))
        {
            return null;
        }
        // Watchers and reads at past revisions keep the newer half of the history, unless waiting writes need it.
        var wanted = Math.Min(
            store.RevisionThatFrees(used - (long)(bytesMax * CompactedPart), countsFiles),
            store.RevisionThatFrees(store.HistoryBytes / 2, countsFiles: true));
        var needed = Room == CommandRoom.Soon ? used - (long)(bytesMax * EarlyPart) : 0;
        var revision = Math.Min(Math.Max(wanted, store.RevisionThatFrees(needed, countsFiles)), RevisionMax(store));
        compacting(revision);
        return CommandWriter.Compaction(revision);
    }

    /// <summary>
    /// The current revision is left to clients. Recovery scripts compact at it, and fail if that is done already.
    /// </summary>
    private long RevisionMax(OrderedStore store) =>
        Math.Min(store.CurrentRevision - 1, keepsHistory ? store.CompactedRevision + 1 : long.MaxValue);

    private bool HasHistory(OrderedStore store) => RevisionMax(store) > Math.Max(store.CompactedRevision, 1);

    /// <summary>A command for the quota. After any result the next turn checks the store again.</summary>
    private sealed class QuotaCommand(byte[] command, StoreQuota owner) : WriteRequest(command)
    {
        public override void Applied(Outcome outcome, OrderedStore store) => owner._isUnderWay = false;

        public override void Fail(Failure failure) => owner._isUnderWay = false;
    }
}
