using Synod.Engine.Requests;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Watches;

namespace Synod.KeyValue.Access;

/// <summary>
/// What one caller may do. This class makes the decisions for all APIs. An object never changes, so any thread can use
/// it. <see cref="AccessState.RightsOf"/> finds the rights of a caller.
/// </summary>
internal sealed class Rights
{
    private readonly KeySet _readable;
    private readonly KeySet _writable;

    /// <summary>By the number of the <see cref="GrantStore"/>.</summary>
    private readonly (KeySet Readable, KeySet Writable)[] _stores;

    internal Rights(IReadOnlyList<KeyGrant> grants)
    {
        _stores = Array.ConvertAll(Enum.GetValues<GrantStore>(), store => (
            new KeySet(grants.Where(grant => grant.Opens(store) && grant.Mode != AccessMode.Write)),
            new KeySet(grants.Where(grant => grant.Opens(store) && grant.Mode != AccessMode.Read))));
        (_readable, _writable) = _stores[(int)GrantStore.Keys];
        Subtrees =
        [
            .. from grant in grants
               let path = StoreNames.PathOf(grant)
               where path is not null
               select (path, grant.Mode),
        ];
    }

    /// <summary>The paths in ZooKeeper's tree that permissions open, each with all nodes below it.</summary>
    public IReadOnlyList<(string Path, AccessMode Mode)> Subtrees { get; }

    /// <summary>Whether everything is allowed: the caller has the role root, or authentication is off.</summary>
    public bool IsRoot { get; private init; }

    /// <summary>Whether the caller is a known user, or authentication is off.</summary>
    public bool IsUser { get; private init; } = true;

    /// <summary>The failure of a request that these rights do not allow.</summary>
    public Failure Refusal { get; private init; } = Failure.NotAllowed;

    /// <summary>The keys that permissions open for reading. Root needs none.</summary>
    public KeySet ReadableKeys => _readable;

    /// <summary>The keys that permissions open for changes. Root needs none.</summary>
    public KeySet WritableKeys => _writable;

    /// <summary>Whether the caller may read every key.</summary>
    public bool MayReadAll => IsRoot || _readable.IsEverything;

    /// <summary>Whether the caller may change every key.</summary>
    public bool MayWriteAll => IsRoot || _writable.IsEverything;

    /// <summary>Whether the caller may take a backup, which has all data of all stores.</summary>
    public bool MayBackUp { get => field || IsRoot; internal init; }

    internal static Rights OfRoot { get; } = new([]) { IsRoot = true };

    internal static Rights OfAnonymous { get; } = new([]) { IsUser = false, Refusal = Failure.NotAuthenticated };

    internal static Rights OfOldPassword { get; } = new([]) { IsUser = false, Refusal = Failure.BadCredentials };

    /// <summary>The caller may be a user, so its client must try again or elsewhere, as in an election.</summary>
    internal static Rights OfEarlyCaller { get; } = new([]) { IsUser = false, Refusal = Failure.NoLeader };

    internal static Rights OfUnknownName { get; } = new([]) { IsUser = false };

    /// <summary>Whether the caller may read a key, or all keys of an interval; see <see cref="KeyInterval"/>.</summary>
    public bool MayRead(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd = default) =>
        IsRoot || _readable.Covers(new KeyInterval(key, rangeEnd));

    /// <summary>Whether the caller may read and watch all keys of a range.</summary>
    public bool MayWatch(in WatchRange range) => MayRead(range.First.Span, range.IsOpen ? [0] : range.End.Span);

    /// <summary>Whether the caller may change a key, or all keys of an interval.</summary>
    public bool MayWrite(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd = default) =>
        IsRoot || _writable.Covers(new KeyInterval(key, rangeEnd));

    /// <summary>Whether the caller may read a name of a store, or all names of an interval.</summary>
    public bool MayRead(GrantStore store, ReadOnlySpan<byte> name, ReadOnlySpan<byte> rangeEnd = default) =>
        IsRoot || _stores[(int)store].Readable.Covers(new KeyInterval(name, rangeEnd));

    /// <summary>Whether the caller may change a name of a store, or all names of an interval.</summary>
    public bool MayWrite(GrantStore store, ReadOnlySpan<byte> name, ReadOnlySpan<byte> rangeEnd = default) =>
        IsRoot || _stores[(int)store].Writable.Covers(new KeyInterval(name, rangeEnd));

    /// <summary>Whether the caller may read or change at least one name of a store that begins with a prefix.</summary>
    public bool MayUseAnyWith(GrantStore store, byte[] prefix) =>
        IsRoot || _stores[(int)store].Readable.HasAnyWith(prefix) || _stores[(int)store].Writable.HasAnyWith(prefix);

    /// <summary>The names of a store that begin with a prefix and that the caller may read, in their order.</summary>
    public IEnumerable<NameRange> ReadableWith(GrantStore store, byte[] prefix) =>
        IsRoot ? [NameRange.Of(prefix)] : _stores[(int)store].Readable.With(prefix);

    /// <summary>Whether the caller may see a lease with its keys: it may read all of them.</summary>
    public bool MayReadLease(long id, OrderedStore store) =>
        MayReadAll || (IsUser && store.AreKeysOfLeaseIn(id, _readable));

    /// <summary>
    /// Whether a list of leases shows this one. A lease without keys is hidden, because any user that knows its id can
    /// revoke it.
    /// </summary>
    public bool MayListLease(long id, OrderedStore store) =>
        MayReadAll || (MayReadLease(id, store) && !store.AreKeysOfLeaseIn(id, KeySet.Empty));

    /// <summary>Whether the caller may renew or revoke a lease, or attach a key: it may change all its keys.</summary>
    public bool MayUseLease(long id, OrderedStore store) =>
        MayWriteAll || (IsUser && store.AreKeysOfLeaseIn(id, _writable));

    /// <summary>
    /// Whether the caller may run a valid command. A transaction needs the rights for all branches at all levels.
    /// </summary>
    public bool MayRun(ReadOnlySpan<byte> command, OrderedStore store)
    {
        if (IsRoot)
        {
            return true;
        }
        var reader = new CommandReader(command);
        var kind = reader.Begin();
        SortedSet<long>? leases = null;
        // Only leaders propose these commands. No API creates them.
        return kind is CommandKind.LeaseLeader or CommandKind.LeaseCheckpoint or CommandKind.LeaseExpire
            || (IsUser && MayRun(kind, ref reader, store, ref leases));
    }

    /// <summary>Checks each lease once, because that visits all its keys.</summary>
    private bool MayRun(CommandKind kind, ref CommandReader reader, OrderedStore store, ref SortedSet<long>? leases)
    {
        switch (kind)
        {
            case CommandKind.Range:
                var range = reader.Range();
                return MayRead(range.Key, range.RangeEnd);
            case CommandKind.Put:
                var put = reader.Put();
                return MayWrite(put.Key) && (!put.WantPrevious || MayRead(put.Key))
                    && (put.Lease == 0 || MayWriteAll || !(leases ??= []).Add(put.Lease)
                        || MayUseLease(put.Lease, store));
            case CommandKind.DeleteRange:
                var delete = reader.DeleteRange();
                return MayWrite(delete.Key, delete.RangeEnd)
                    && (!delete.WantPrevious || MayRead(delete.Key, delete.RangeEnd));
            case CommandKind.Txn:
                return MayRunTransaction(ref reader, store, ref leases);
            case CommandKind.LeaseRevoke:
                return MayUseLease(reader.LeaseRevoke(), store);
            default:
                return kind == CommandKind.LeaseGrant;
        }
    }

    private bool MayRunTransaction(ref CommandReader reader, OrderedStore store, ref SortedSet<long>? leases)
    {
        var shape = reader.Txn();
        var isAllowed = true;
        for (var index = 0; isAllowed && index < shape.Comparisons; index++)
        {
            var comparison = reader.Compare();
            isAllowed = MayRead(comparison.Key, comparison.RangeEnd);
        }
        for (var index = 0; isAllowed && index < shape.Success + shape.Failure; index++)
        {
            isAllowed = MayRun(reader.Kind(), ref reader, store, ref leases);
        }
        return isAllowed;
    }
}
