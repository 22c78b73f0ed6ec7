using System.Runtime.CompilerServices;

namespace Synod.Paxos.Drivers;

/// <summary>A driver's store: the member's identity, the number of its life, and the algorithm's records.</summary>
internal sealed class MemberStore
{
    /// <summary>The latest driver of each store. A file lock cannot tell two users of one object apart.</summary>
    private static readonly ConditionalWeakTable<IRecordStore, MemberStore> Owners = [];

    private readonly IRecordStore _store;
    private readonly int _snapshotAfterBytes;
    private List<object> _recovered;
    private long _snapshotBytes;
    private long _appendedBytes;
    private volatile bool _isWriting;

    /// <summary>Reads the store, and begins a new life in it.</summary>
    public MemberStore(IRecordStore store, DriverOptions options)
    {
        _store = store;
        _snapshotAfterBytes = options.SnapshotAfterBytes;
        Owners.AddOrUpdate(store, this);
        var frames = store.Load();
        if (frames.Count == 0)
        {
            throw new InvalidOperationException(
                "The store is empty. For a new cluster, call Driver.Format once for each member. If this member has "
                + "lost its store, it must stay down, because it has forgotten its promises.");
        }
        Identity = PaxosCodec.Decode<Identity>(frames[0]);
        Cluster = Configuration.FromValue(Identity.Configuration);
        _recovered = [.. frames.Skip(1).Select(static frame => PaxosCodec.Decode(frame))];
        _appendedBytes = LengthOf(frames);
        Life = _recovered.OfType<Started>().LastOrDefault().Life + 1;
        Writes = new WriteLedger(Identity.Self, Cluster, _recovered.OfType<WriteCounts>().LastOrDefault());
        _recovered.RemoveAll(static record => record is Started or WriteCounts);
        // A start counts as no write. Otherwise an outdated store would pass after enough restarts.
        AppendUncounted([new Started(Life)]);
    }

    public Identity Identity { get; }

    public Configuration Cluster { get; }

    /// <summary>No earlier process has had this number. So late messages of such a process are recognized.</summary>
    public ulong Life { get; }

    public WriteLedger Writes { get; }

    public bool IsWriting => _isWriting;

    /// <summary>The new records must outweigh the last snapshot, so that a large state is written rarely.</summary>
    public bool IsSnapshotDue => _appendedBytes >= Math.Max(_snapshotAfterBytes, _snapshotBytes);

    public static void Format(IRecordStore store, Identity identity)
    {
        if (store.Load().Count > 0)
        {
            throw new InvalidOperationException("The store already belongs to a member. Start it without Format.");
        }
        var frame = PaxosCodec.Encode(identity);
        store.Replace([frame]);
        store.Append([PaxosCodec.Encode(new Started(0))]);
        if (store.Load() is not [var loaded, _] || !loaded.AsSpan().SequenceEqual(frame))
        {
            throw new InvalidOperationException("The store does not return what Replace and Append have written.");
        }
    }

    public static InvalidOperationException OfOtherKind() =>
        new("Another kind of driver has written this store. A log and a register each need their own.");

    /// <summary>The algorithm's records from earlier lives. Only the first call returns them.</summary>
    public List<object> TakeRecovered()
    {
        var records = _recovered;
        _recovered = [];
        return records;
    }

    public void RequireOwnership()
    {
        if (Owners.TryGetValue(_store, out var owner) && owner != this)
        {
            throw new InvalidOperationException("Another driver has started on this store. Each needs its own store.");
        }
    }

    public void Append(IEnumerable<object> records) => AppendUncounted([Writes.CountWrite(), .. records]);

    public void Replace(IEnumerable<object> records)
    {
        object[] all = [Identity, new Started(Life), Writes.CountWrite(), .. records];
        byte[][] frames = [.. all.Select(PaxosCodec.Encode)];
        _isWriting = true;
        _store.Replace(frames);
        _isWriting = false;
        _snapshotBytes = LengthOf(frames);
        _appendedBytes = 0;
    }

    private void AppendUncounted(object[] records)
    {
        byte[][] frames = [.. records.Select(PaxosCodec.Encode)];
        _isWriting = true;
        _store.Append(frames);
        _isWriting = false;
        _appendedBytes += LengthOf(frames);
    }

    private static long LengthOf(IEnumerable<byte[]> frames) => frames.Sum(static frame => (long)frame.Length);
}
