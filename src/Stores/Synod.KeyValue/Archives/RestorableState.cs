using Synod.Engine;
using Synod.Engine.Snapshots;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Values;
using Synod.Paxos;
using Synod.Storage.Values;

namespace Synod.KeyValue.Archives;

/// <summary>
/// The state from a saved snapshot. It can become the initial state of a new cluster. Use it only once, and from one
/// thread.
/// </summary>
internal sealed class RestorableState
{
    private OrderedStore? _store;
    private readonly Func<(ValueFiles Files, ValueOptions Options)?, OrderedStore>? _readAgain;

    /// <summary>Takes a store that no node uses.</summary>
    /// <param name="slot">The slot after which the log of the new cluster continues.</param>
    /// <param name="store">The state.</param>
    public RestorableState(Slot slot, OrderedStore store)
        : this(slot, store, null)
    {
    }

    /// <param name="slot">The slot after which the log of the new cluster continues.</param>
    /// <param name="store">The state.</param>
    /// <param name="readAgain">If the store lacks its values: builds it again with them.</param>
    internal RestorableState(
        Slot slot, OrderedStore store, Func<(ValueFiles Files, ValueOptions Options)?, OrderedStore>? readAgain)
    {
        Slot = slot;
        (_store, _readAgain) = (readAgain is null ? store : null, readAgain);
        var ignored = default(Ignored);
        Keys = store.Range(new RangeQuery { Key = [0], RangeEnd = [0], CountOnly = true }, ref ignored).Count;
        Revision = store.CurrentRevision;
        Leases = store.LeaseCount;
        IsBehindGate = store.Access.IsBehindGate;
    }

    /// <summary>
    /// The last slot that the state includes. For a snapshot of etcd it is the index of the last entry.
    /// </summary>
    public Slot Slot { get; }

    /// <summary>The revision of the store.</summary>
    public long Revision { get; }

    /// <summary>The number of keys.</summary>
    public long Keys { get; }

    /// <summary>The number of leases.</summary>
    public long Leases { get; }

    /// <summary>Whether the state needs data format 9.</summary>
    internal bool IsBehindGate { get; }

    /// <summary>
    /// Writes the state as the first snapshot of a new cluster. The log of that cluster continues after the slot.
    /// </summary>
    /// <param name="options">
    /// The options of any node of the new cluster. The written bytes are the same for all nodes.
    /// </param>
    /// <param name="skippedRevisions">
    /// The number of revisions to skip, so that new revisions are higher than those that clients have seen.
    /// </param>
    /// <param name="write">Receives the bytes in order. The second argument is true in the last call.</param>
    public void Restore(NodeOptions options, long skippedRevisions, Action<ReadOnlyMemory<byte>, bool> write)
    {
        _store ??= _readAgain!(null);

        // The alarms name members of the old cluster, and ballots of its leaders have no meaning in the new one.
        _store.ForgetAlarms();
        _store.ForgetLeaseLeader();
        _store.SkipRevisions(skippedRevisions);
        FirstSnapshot.Write(options, Slot, _store, write);
    }

    /// <summary>Lets a state that lacks its values read them into the files of the new directory.</summary>
    internal void ReadValues(ValueFiles files, ValueOptions options) => _store ??= _readAgain!((files, options));

    private struct Ignored : IKeyValueSink
    {
        public readonly void Take(in KeyValueView pair)
        {
        }
    }
}
