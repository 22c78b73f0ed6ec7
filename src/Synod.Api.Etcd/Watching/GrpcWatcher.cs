using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Engine.Requests;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Watches;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Watching;

/// <summary>The options of a watcher, besides range and start revision.</summary>
/// <param name="WantsPuts">Whether to send puts.</param>
/// <param name="WantsDeletes">Whether to send deletions.</param>
/// <param name="WantsPrevious">Whether to send the previous value of a key, too.</param>
/// <param name="MayFragment">Whether large responses may be split.</param>
internal readonly record struct WatcherOptions(bool WantsPuts, bool WantsDeletes, bool WantsPrevious, bool MayFragment);

/// <summary>A watcher of a client. It encodes events directly from the store's memory.</summary>
internal sealed class GrpcWatcher(
    GrpcWatchStream stream, long id, WatchRange range, long startRevision, bool wantsProgress, WatcherOptions options)
    : Watcher(stream, range, startRevision, wantsProgress)
{
    private const string TooSlowReason =
        "etcdserver: the watcher was too slow: events waited too long for its client to read";

    private const string TooLargeReason =
        "etcdserver: one revision has more bytes of events than this member can send at once";

    private const string TooManyReason = "etcdserver: too many watchers";

    private readonly List<PooledBuffer> _full = [];
    private PooledBuffer? _frame;
    private long _fullBytes;
    private long _waiting;
    private bool _isCreated;

    // The position before the events of the current revision. They are dropped if not all of them fit.
    private long _revision;
    private int _fullBefore;
    private int _lengthBefore;

    // The free bytes that the next attempt needs after a revision was dropped.
    private long _bytesWanted;

    /// <summary>The id within the stream.</summary>
    public long Id => id;

    /// <inheritdoc/>
    public override bool HasRoom
    {
        get
        {
            if (HasRoomNow())
            {
                return true;
            }
            stream.Outbox.MarkStarving();
            stream.Budget.MarkStarving();
            return HasRoomNow();
        }
    }

    /// <inheritdoc/>
    public override bool HasDroppedRevision => _bytesWanted > 0;

    /// <inheritdoc/>
    public override bool IsWaitingForOthers =>
        _bytesWanted is > 0 and < long.MaxValue && Interlocked.Read(ref _waiting) == 0;

    /// <summary>Adds to the bytes of this watcher that wait in the outbox.</summary>
    public void Count(long bytes) => Interlocked.Add(ref _waiting, bytes);

    /// <inheritdoc/>
    public override void Created(long revision)
    {
        _isCreated = true;
        stream.Answer(new WatchResponse { WatchId = id, Created = true }, revision);
    }

    /// <inheritdoc/>
    public override void Refused(Failure failure)
    {
        var status = EtcdErrors.Of(failure);
        if (failure != Failure.NotAllowed)
        {
            stream.End(status); // The client must log in, and a stream keeps its first token.
            return;
        }
        stream.WatcherEnded(this, new WatchResponse
        {
            WatchId = _isCreated ? id : WatchAnswers.NoWatcher,
            Created = !_isCreated,
            Canceled = true,
            CancelReason = $"rpc error: code = {status.Code} desc = {status.Message}",
        });
    }

    /// <inheritdoc/>
    public override void Take(in EventView e)
    {
        if (e.KeyValue.ModRevision != _revision)
        {
            _revision = e.KeyValue.ModRevision;
            _fullBefore = _full.Count;
            _lengthBefore = _frame?.Length ?? 0;
            _bytesWanted = 0;
        }
        if (!(e.IsDelete ? options.WantsDeletes : options.WantsPuts))
        {
            return;
        }
        try
        {
            Write(e);
        }
        catch (Exception reason) when (reason is AnswerTooLargeException or OutOfMemoryException)
        {
            DropRevision((reason as AnswerTooLargeException)?.Bytes ?? 0);
        }
    }

    private void Write(in EventView e)
    {
        if (options.MayFragment && _frame is not null && _frame.Length >= stream.Limits.WatchFragmentBytes)
        {
            _full.Add(_frame);
            _fullBytes += _frame.Length;
            _frame = null;
        }
        _frame ??= WatchAnswers.BeginEvents(stream.Budget);
        WatchAnswers.Event(_frame, e, options.WantsPrevious);
    }

    private void DropRevision(long frameBytes)
    {
        var bytes = _fullBytes + Math.Max(frameBytes, _frame?.Length ?? 0);
        // Other watchers use the rest of the budget. More events of the revision may follow, so the next attempt waits
        // for twice the size. A revision that exceeds the whole budget never fits.
        _bytesWanted = bytes > stream.Budget.AnswerBytesMax
            ? long.MaxValue
            : Math.Clamp(2 * bytes, AnswerBudget.SmallBytes, stream.Budget.AnswerBytesMax);
        _revision = 0;
        if (_full.Count > _fullBefore)
        {
            _frame?.Return();
            for (var i = _full.Count - 1; i > _fullBefore; i--)
            {
                _full[i].Return();
            }
            _frame = _full[_fullBefore];
            _full.RemoveRange(_fullBefore, _full.Count - _fullBefore);
            _fullBytes = _full.Sum(static frame => (long)frame.Length);
        }
        if (_lengthBefore == 0)
        {
            _frame?.Return();
            _frame = null;
        }
        _frame?.Truncate(_lengthBefore);
    }

    /// <inheritdoc/>
    public override void Send(long revision)
    {
        if (_frame is null)
        {
            return;
        }
        var headerFields = stream.Identity.Now;
        foreach (var full in _full)
        {
            WatchAnswers.EndEvents(full, headerFields, revision, id, moreFollow: true);
            stream.Outbox.Post(full, this);
        }
        _full.Clear();
        _fullBytes = 0;
        WatchAnswers.EndEvents(_frame, headerFields, revision, id, moreFollow: false);
        stream.Outbox.Post(_frame, this);
        _frame = null;
    }

    /// <inheritdoc/>
    public override void Progress(long revision) => stream.Answer(new WatchResponse { WatchId = id }, revision);

    /// <inheritdoc/>
    public override void End(WatchEnding ending, long compactedRevision)
    {
        if (ending == WatchEnding.Stopped)
        {
            // The node stops. The client then creates its watchers again on another member.
            stream.End(EtcdErrors.ServerStopped);
            return;
        }
        stream.WatcherEnded(this, ending switch
        {
            WatchEnding.Compacted =>
                new WatchResponse { WatchId = id, Canceled = true, CompactRevision = compactedRevision },
            WatchEnding.TooSlow when _bytesWanted > stream.Budget.AnswerBytesMax =>
                new WatchResponse { WatchId = id, Canceled = true, CancelReason = TooLargeReason },
            WatchEnding.TooSlow => new WatchResponse { WatchId = id, Canceled = true, CancelReason = TooSlowReason },
            _ => new WatchResponse { WatchId = id, Canceled = true, CancelReason = TooManyReason },
        });
    }

    private bool HasRoomNow()
    {
        var mine = _fullBytes + (_frame?.Length ?? 0);
        // One watcher must not use the whole backlog of the stream. Its share frees up as the stream is written.
        return stream.Outbox.HasRoom(mine) && (_bytesWanted == 0 || _bytesWanted <= stream.Budget.FreeBytes)
            && Interlocked.Read(ref _waiting) + mine < stream.Limits.WatcherBacklogBytesMax;
    }
}
