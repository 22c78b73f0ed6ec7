using System.Collections.Concurrent;
using System.Diagnostics;
using MessagePack;
using Synod.Objects.Client.Channels;

namespace Synod.Objects.Client.Remote;

/// <summary>
/// A database on servers. One connection reads for all transactions. A connection can carry only one commit at a time,
/// so commits have others. If a server fails, everything continues with another one.
/// </summary>
internal sealed class RemoteChannel(ServerList servers, ObjectStoreOptions options) : IObjectChannel
{
    /// <summary>More commits at the same time wait.</summary>
    private const int CommitsMax = 16;

    /// <summary>The servers give at most this many numbers at once.</summary>
    private const int OidsPerCall = 100;

    /// <summary>The time before a read is repeated.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    private readonly SemaphoreSlim _opening = new(1);
    private readonly SemaphoreSlim _commits = new(CommitsMax);
    private readonly ConcurrentBag<ZeoConnection> _idle = [];
    private readonly ConcurrentQueue<ulong> _oids = new();
    private readonly Lock _lock = new();
    private ReadingConnection? _reading;
    private ulong _lastCommitted;
    private volatile bool _isDisposed;

    /// <inheritdoc/>
    public Task<ulong> GetSnapshotAsync(bool isNewest, CancellationToken cancellationToken) => ReadAsync(
        async reading =>
        {
            // A connection that was opened during a commit may not have heard of it.
            if (isNewest || reading.LastTid < Volatile.Read(ref _lastCommitted))
            {
                await reading.SynchronizeAsync(cancellationToken).ConfigureAwait(false);
            }
            return reading.LastTid + 1;
        },
        cancellationToken);

    /// <inheritdoc/>
    public Task<StoredObject?> LoadAsync(ulong oid, ulong before, CancellationToken cancellationToken) =>
        ReadAsync(reading => reading.LoadAsync(oid, before, cancellationToken), cancellationToken);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<ulong>> ReserveOidsAsync(int count, CancellationToken cancellationToken)
    {
        var taken = new List<ulong>(count);
        while (true)
        {
            while (taken.Count < count && _oids.TryDequeue(out var oid))
            {
                taken.Add(oid);
            }
            if (taken.Count == count)
            {
                return taken;
            }
            var calls = Enumerable.Range(0, ((count - taken.Count - 1) / OidsPerCall) + 1).Select(_ => ReadAsync(
                reading => reading.ReserveOidsAsync(OidsPerCall, cancellationToken), cancellationToken));
            foreach (var oid in (await Task.WhenAll(calls).ConfigureAwait(false)).SelectMany(static oids => oids))
            {
                _oids.Enqueue(oid);
            }
        }
    }

    /// <inheritdoc/>
    public async Task CommitAsync(Changes changes, CancellationToken cancellationToken)
    {
        await _commits.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var began = Stopwatch.GetTimestamp();
            ulong? tid = null;
            while (tid is null)
            {
                tid = await TryCommitAsync(changes, began, cancellationToken).ConfigureAwait(false);
            }
            // Later transactions of this store see the changes.
            await (_reading?.HearOfAsync(tid.Value) ?? Task.CompletedTask).ConfigureAwait(false);
            lock (_lock)
            {
                Volatile.Write(ref _lastCommitted, Math.Max(_lastCommitted, tid.Value));
            }
        }
        finally
        {
            _commits.Release();
        }
    }

    /// <inheritdoc/>
    public async Task PackAsync(DateTimeOffset upTo, CancellationToken cancellationToken)
    {
        var connection = await servers.ConnectAsync(null, static _ => { }, cancellationToken).ConfigureAwait(false);
        await using (connection.ConfigureAwait(false))
        {
            await connection.CallAsync(
                new(), "pack", 2,
                (ref MessagePackWriter writer) =>
                {
                    writer.WriteDouble((upTo - DateTimeOffset.UnixEpoch).TotalSeconds);
                    writer.WriteBoolean(true);
                },
                static (ref MessagePackReader _) => true, cancellationToken,
                Timeout.InfiniteTimeSpan).ConfigureAwait(false); // The answer comes after the work.
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _isDisposed = true;
        }
        if (_reading is { } reading)
        {
            await reading.DisposeAsync().ConfigureAwait(false);
        }
        while (_idle.TryTake(out var idle))
        {
            await idle.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Reads, and repeats it with another server if the connection is lost.</summary>
    private async Task<T> ReadAsync<T>(Func<ReadingConnection, Task<T>> read, CancellationToken cancellationToken)
    {
        for (var began = Stopwatch.GetTimestamp(); ;)
        {
            try
            {
                var reading = await OpenReadingAsync(cancellationToken).ConfigureAwait(false);
                return await read(reading).ConfigureAwait(false);
            }
            catch (ConnectionLostException) when (Stopwatch.GetElapsedTime(began) < options.Timeout)
            {
                await Task.Delay(Pause, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private async ValueTask<ReadingConnection> OpenReadingAsync(CancellationToken cancellationToken)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, typeof(ObjectStore<>));
        if (_reading is { IsOpen: true } open)
        {
            return open;
        }
        await _opening.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            ObjectDisposedException.ThrowIf(_isDisposed, typeof(ObjectStore<>));
            if (_reading is { IsOpen: true } reopened)
            {
                return reopened;
            }
            var opened = await ReadingConnection.OpenAsync(servers, options.CacheBytesMax, cancellationToken)
                .ConfigureAwait(false);
            if (!TryKeep(() => _reading = opened))
            {
                await opened.DisposeAsync().ConfigureAwait(false);
                throw new ObjectDisposedException(typeof(ObjectStore<>).FullName);
            }
            return opened;
        }
        finally
        {
            _opening.Release();
        }
    }

    /// <summary>Stores a connection, unless the disposal has begun. Otherwise it would stay open forever.</summary>
    private bool TryKeep(Action store)
    {
        lock (_lock)
        {
            if (!_isDisposed)
            {
                store();
            }
            return !_isDisposed;
        }
    }

    /// <summary>Commits once.</summary>
    /// <returns>The number of the transaction; null if the connection was lost and nothing was committed.</returns>
    private async Task<ulong?> TryCommitAsync(Changes changes, long began, CancellationToken cancellationToken)
    {
        var connection = await RentAsync(cancellationToken).ConfigureAwait(false);
        var id = Guid.NewGuid().ToString("N");
        var commit = new ZeoCommit(connection, changes, id);
        var isClean = false;
        try
        {
            await commit.VoteAsync(cancellationToken).ConfigureAwait(false);
            var tid = await commit.FinishAsync().ConfigureAwait(false);
            isClean = true;
            return tid;
        }
        catch (ConflictException)
        {
            isClean = true;
            throw;
        }
        catch (ConnectionLostException) when (!commit.IsFinishing && Stopwatch.GetElapsedTime(began) < options.Timeout)
        {
            return null;
        }
        catch (ConnectionLostException lost) when (commit.IsFinishing)
        {
            return await FindLostAsync(id, changes.Writes[0], lost).ConfigureAwait(false);
        }
        finally
        {
            if (!isClean || !TryKeep(() => _idle.Add(connection)))
            {
                await connection.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private async Task<ulong?> FindLostAsync(string id, ObjectWrite write, ConnectionLostException lost)
    {
        try
        {
            return await new LostCommit(servers, options.Timeout, id, write).FindAsync().ConfigureAwait(false);
        }
        catch (ObjectStoreException e)
        {
            throw new OutcomeUnknownException(
                $"It is not known whether the transaction was committed. {lost.Message} {e.Message}", lost);
        }
    }

    private async ValueTask<ZeoConnection> RentAsync(CancellationToken cancellationToken)
    {
        while (_idle.TryTake(out var idle))
        {
            if (idle.IsOpen)
            {
                return idle;
            }
            await idle.DisposeAsync().ConfigureAwait(false);
        }
        return await servers.ConnectAsync(null, static _ => { }, cancellationToken).ConfigureAwait(false);
    }
}
