using Synod.Api.Zeo.Databases;
using Synod.Engine.Requests;
using Synod.Hosting.Channels;
using Synod.Objects;

namespace Synod.Api.Zeo.Connections;

/// <summary>
/// Runs the queries of one client in order, while there is room for their answers. A delayed query reads the state at
/// the time of its answer, so answers and invalidations keep their order.
/// </summary>
internal sealed class QueryQueue(ZeoConnection connection, ClientOutbox outbox)
{
    /// <summary>The most deleted objects or packed revisions that a query passes, unless it is a scan.</summary>
    public const int SkippedMax = 16;

    /// <summary>Only the thread that answers queries uses it. Open requests and iterators limit its length.</summary>
    private readonly Queue<(Action<ObjectDatabase> Run, bool IsScan, Predicate<ObjectDatabase>? IsShort)> _waiting = [];

    private volatile bool _isPaused;

    /// <summary>Whether the first waiting query has no short answer. Without it, the queue would poll.</summary>
    private bool _isFirstLong;

    public bool IsPaused => _isPaused;

    /// <summary>Adds a query. After a scan, the waiting requests of other clients run first.</summary>
    public void Submit(
        bool linearizable, Action<ObjectDatabase> run, bool isScan = false,
        Predicate<ObjectDatabase>? isShort = null) => connection.Node.Submit(
        new ObjectQuery(linearizable, database => Add(database, run, isScan, isShort), Fail)
        {
            MayRunInPause = isShort is not null, // Only loads and status calls can be short.
        });

    /// <summary>Adds a query on the thread that answers queries.</summary>
    public void Add(
        ObjectDatabase database, Action<ObjectDatabase> run, bool isScan = false,
        Predicate<ObjectDatabase>? isShort = null)
    {
        _waiting.Enqueue((run, isScan, isShort));
        if (!_isPaused)
        {
            RunWaiting(database);
        }
    }

    private void RunWaiting(ObjectDatabase database)
    {
        var hasScanned = false;
        while (!hasScanned && !connection.IsClosed && _waiting.Count > 0 && HasRoomForFirst(database))
        {
            var query = _waiting.Dequeue();
            _isFirstLong = false;
            query.Run(database);
            hasScanned = query.IsScan;
        }
        _isPaused = hasScanned || _waiting.Count > 0;
        if (_isPaused && !connection.IsClosed)
        {
            _ = ResumeAsync();
        }
    }

    private bool HasRoomForFirst(ObjectDatabase database)
    {
        if (outbox.HasRoom(int.MaxValue))
        {
            return true;
        }
        if (_isFirstLong || !outbox.HasRoom())
        {
            return false;
        }
        _isFirstLong = _waiting.Peek().IsShort?.Invoke(database) != true;
        return !_isFirstLong;
    }

    private async Task ResumeAsync()
    {
        try
        {
            await outbox.WaitForRoomAsync(_isFirstLong ? int.MaxValue : 0)
                .ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            // The waiting queries have passed their read barriers already.
            connection.Node.Submit(new ObjectQuery(linearizable: false, RunWaiting, Fail));
        }
        catch (OperationCanceledException)
        {
            // The connection has ended.
        }
    }

    private void Fail(Failure failure) => connection.Close($"a read is not possible: {failure}");
}
