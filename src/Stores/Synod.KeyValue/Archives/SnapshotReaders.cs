using Synod.Engine;
using Synod.Engine.Requests;
using Synod.KeyValue.Requests;
using Synod.Paxos;
using Synod.Storage.Values;

namespace Synod.KeyValue.Archives;

/// <summary>Serves snapshots to their readers in slices. It runs on the apply actor.</summary>
internal sealed class SnapshotReaders(NodeOptions options, IServiceHost host)
{
    /// <summary>The most readers at the same time.</summary>
    private const int ReadersMax = 4;

    /// <summary>
    /// A reader that accepts no data for this time is cancelled, because the store cannot reclaim the versions that it
    /// needs.
    /// </summary>
    private static readonly TimeSpan StallMax = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan RoomTick = TimeSpan.FromMilliseconds(2);

    private sealed class Reader(SnapshotStream stream, EtcdSnapshotCursor cursor, Instant now)
    {
        public readonly SnapshotStream Stream = stream;
        public readonly EtcdSnapshotCursor Cursor = cursor;
        public Instant LastRoom = now;
    }

    private readonly List<Reader> _readers = [];
    private Instant _now;

    /// <summary>Adds a reader. It reads the state as it is now.</summary>
    public void Add(SnapshotStream stream, OrderedStore store)
    {
        if (_readers.Count >= ReadersMax)
        {
            stream.Fail(Failure.LimitExceeded);
            return;
        }
        stream.Begin(store.CurrentRevision);
        _readers.Add(new Reader(stream, new EtcdSnapshotCursor(store, host.AppliedUpTo), _now));
    }

    /// <summary>Gives one slice to each reader that can accept it.</summary>
    /// <returns>When the next turn is due.</returns>
    public Instant Turn(Instant now)
    {
        _now = now;
        var next = Instant.Never;
        for (var i = _readers.Count - 1; i >= 0; i--)
        {
            var reader = _readers[i];
            if (reader.Stream.IsAbandoned)
            {
                End(i);
            }
            else if (reader.Stream.HasRoom)
            {
                reader.LastRoom = now;
                if (!TryGiveSlice(reader) || reader.Cursor.IsAtEnd)
                {
                    End(i);
                }
                next = now;
            }
            else if (now - reader.LastRoom >= StallMax)
            {
                End(i);
                reader.Stream.Fail(Failure.LimitExceeded);
            }
            else
            {
                next = Instant.Min(next, now + RoomTick);
            }
        }
        return next;
    }

    /// <summary>Cancels the readers that keep compacted versions, because writes need their space.</summary>
    public void GiveWay()
    {
        for (var i = _readers.Count - 1; i >= 0; i--)
        {
            if (_readers[i] is { Cursor.KeepsCompacted: true } reader)
            {
                End(i);
                reader.Stream.Fail(Failure.NoSpace);
            }
        }
    }

    /// <summary>Cancels all readers.</summary>
    public void Stop(Failure failure)
    {
        foreach (var reader in _readers)
        {
            reader.Cursor.Close();
            reader.Stream.Fail(failure);
        }
        _readers.Clear();
    }

    private bool TryGiveSlice(Reader reader)
    {
        try
        {
            var bytes = reader.Cursor.Next(options.Snapshots.SliceBytes);
            if (bytes.Length > 0)
            {
                reader.Stream.Take(bytes, reader.Cursor.Remaining);
            }
            return true;
        }
        catch (DamagedValueException damage)
        {
            reader.Stream.Fail(damage.Value.IsLost ? Failure.ValueLost : Failure.ValueDamaged);
            return false;
        }
    }

    private void End(int at)
    {
        _readers[at].Cursor.Close();
        _readers.RemoveAt(at);
    }
}
