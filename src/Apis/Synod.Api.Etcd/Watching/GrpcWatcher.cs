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
internal readonly record struct WatcherOptions(bool WantsPuts, bool WantsDeletes, bool WantsPrevious, bool MayFragment)
{
    public bool Wants(in EventView e) => e.IsDelete ? WantsDeletes : WantsPuts;
}

/// <summary>A watcher of a client. It encodes events directly from the store's memory.</summary>
internal sealed class GrpcWatcher(
    GrpcWatchStream stream, long id, WatchRange range, long startRevision, bool wantsProgress, WatcherOptions options)
    : Watcher(stream, range, startRevision, wantsProgress)
{
    private const string TooSlowReason =
        "etcdserver: the watcher was too slow: events waited too long for its client to read";

    private const string TooLargeReason =
        "etcdserver: one revision has more bytes of events than a message can have; ask for fragments";

    private const string TooManyReason = "etcdserver: too many watchers";

    private readonly List<PooledBuffer> _full = [];
    private PooledBuffer? _frame;
    private long _fullBytes;
    private long _waiting;
    private bool _isCreated;

    // The watcher sends nothing more, and the hub ends it like a slow one.
    private bool _isTooLarge;

    /// <summary>The id within the stream.</summary>
    public long Id => id;

    public WatcherOptions Options => options;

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
    public override bool HasDroppedRevision => _isTooLarge;

    /// <summary>A streamed message can take long. It has its own limit for a client that does not read.</summary>
    public override bool IsWaitingForOthers => !_isTooLarge && stream.Outbox.IsStreaming;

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
        stream.Client.Denied("Watch", CallAudit.SubjectOf(new(Range.First.Span, Range.IsOpen ? [0] : Range.End.Span)));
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
        if (!options.Wants(e))
        {
            return;
        }
        if (options.MayFragment && _frame is not null && _frame.TotalLength >= stream.Limits.WatchFragmentBytes)
        {
            _full.Add(_frame);
            _fullBytes += _frame.TotalLength;
            _frame = null;
        }
        _frame ??= WatchAnswers.BeginEvents(stream.Outbox.NewFrame());
        var bytes = WatchAnswers.SizeOfEvent(e, options.WantsPrevious);
        if (_frame.TryReserveCopy(bytes, _fullBytes))
        {
            var window = new ProtobufWindow(_frame.Append(bytes));
            WatchAnswers.Event(ref window, e, options.WantsPrevious);
            return;
        }
        _frame.Stream(e.Holds).AddEvent(_frame.Length, this, e, bytes);
        if (_frame.IsTooLong)
        {
            _isTooLarge = true;
            DropUnsent();
        }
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
        if (ending is WatchEnding.Stopped or WatchEnding.ValueLost)
        {
            // After a stop, the client creates its watchers again, on this member or another.
            DropUnsent();
            stream.End(ending == WatchEnding.Stopped ? EtcdErrors.ServerStopped : EtcdErrors.ValueLost);
            return;
        }
        stream.WatcherEnded(this, ending switch
        {
            WatchEnding.Compacted =>
                new WatchResponse { WatchId = id, Canceled = true, CompactRevision = compactedRevision },
            WatchEnding.TooSlow when _isTooLarge =>
                new WatchResponse { WatchId = id, Canceled = true, CancelReason = TooLargeReason },
            WatchEnding.TooSlow => new WatchResponse { WatchId = id, Canceled = true, CancelReason = TooSlowReason },
            _ => new WatchResponse { WatchId = id, Canceled = true, CancelReason = TooManyReason },
        });
    }

    private void DropUnsent()
    {
        _full.ForEach(static full => full.Return());
        _full.Clear();
        _frame?.Return();
        _frame = null;
    }

    private bool HasRoomNow()
    {
        var mine = _fullBytes + (_frame?.TotalLength ?? 0);
        // One watcher must not use the whole backlog of the stream. Its share frees up as the stream is written.
        return !_isTooLarge && stream.Outbox.HasRoom(mine)
            && Interlocked.Read(ref _waiting) + mine < stream.Limits.WatcherBacklogBytesMax;
    }
}
