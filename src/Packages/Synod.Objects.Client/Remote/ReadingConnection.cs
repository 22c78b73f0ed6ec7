using System.Buffers;
using MessagePack;
using Synod.Objects.Client.Channels;

namespace Synod.Objects.Client.Remote;

/// <summary>
/// A connection for reading. The server reports every transaction on it, and never answers a read with a record that is
/// older than its reports. So records stay in a cache until the server reports a change.
/// </summary>
internal sealed class ReadingConnection : IAsyncDisposable
{
    private readonly RecordCache _cache;
    private ZeoConnection _connection = null!;
    private ulong _lastTid;
    private TaskCompletionSource _progress = NewProgress();

    private ReadingConnection(long cacheBytesMax) => _cache = new RecordCache(cacheBytesMax);

    /// <summary>Whether reads are still possible.</summary>
    public bool IsOpen => _connection.IsOpen;

    /// <summary>The last transaction that the server has reported.</summary>
    public ulong LastTid => Volatile.Read(ref _lastTid);

    /// <summary>Connects to one of the servers.</summary>
    public static async Task<ReadingConnection> OpenAsync(
        ServerList servers, long cacheBytesMax, CancellationToken cancellationToken)
    {
        var reading = new ReadingConnection(cacheBytesMax);
        reading._connection = await servers.ConnectAsync(reading.Changed, reading.Reached, cancellationToken)
            .ConfigureAwait(false);
        reading._connection.SizeChanged = reading._cache.Clear; // The server does not say what a pack has removed.
        return reading;
    }

    /// <summary>Waits until the server has reported everything that was committed anywhere before this call.</summary>
    public Task SynchronizeAsync(CancellationToken cancellationToken) => _connection.CallAsync(
        new(), "ping", 0, static (ref MessagePackWriter _) => { }, static (ref MessagePackReader _) => true,
        cancellationToken);

    /// <summary>Waits until the server has reported a transaction, or the connection has ended.</summary>
    public async Task HearOfAsync(ulong tid)
    {
        while (true)
        {
            var progress = Volatile.Read(ref _progress);
            if (LastTid >= tid || !IsOpen)
            {
                return;
            }
            await Task.WhenAny(progress.Task, _connection.Ended).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the newest record of an object before a transaction; null if there is none.</summary>
    public async Task<StoredObject?> LoadAsync(ulong oid, ulong before, CancellationToken cancellationToken)
    {
        if (_cache.Find(oid) is { } known && known.Tid < before)
        {
            return known;
        }
        try
        {
            return await _connection.CallAsync(
                new(), "loadBefore", 2,
                (ref MessagePackWriter writer) =>
                {
                    writer.WriteNumber(oid);
                    writer.WriteNumber(before);
                },
                (ref MessagePackReader reader) => ReadRecord(oid, ref reader),
                cancellationToken).ConfigureAwait(false);
        }
        catch (ServerErrorException e) when (e.IsMissing)
        {
            return null;
        }
    }

    /// <summary>Returns numbers for new objects.</summary>
    public Task<ulong[]> ReserveOidsAsync(int count, CancellationToken cancellationToken) => _connection.CallAsync(
        new(), "new_oids", 1, (ref MessagePackWriter writer) => writer.WriteInt64(count),
        static (ref MessagePackReader reader) =>
        {
            var oids = new ulong[reader.ReadArrayHeader()];
            for (var i = 0; i < oids.Length; i++)
            {
                oids[i] = reader.ReadNumber();
            }
            return oids;
        },
        cancellationToken);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _connection.DisposeAsync();

    private static TaskCompletionSource NewProgress() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private StoredObject? ReadRecord(ulong oid, ref MessagePackReader reader)
    {
        if (reader.TryReadNil())
        {
            return null;
        }
        reader.ReadArrayHeader();
        var data = reader.ReadBinary();
        var stored = new StoredObject(reader.ReadNumber(), data);
        if (reader.NextMessagePackType == MessagePackType.Nil)
        {
            _cache.Add(oid, stored); // There is no newer record.
        }
        return stored;
    }

    private void Changed(ulong tid, IReadOnlyList<ulong> oids)
    {
        _cache.Remove(oids);
        Reached(tid);
    }

    private void Reached(ulong tid)
    {
        Volatile.Write(ref _lastTid, tid);
        Interlocked.Exchange(ref _progress, NewProgress()).SetResult();
    }
}
