using Synod.Objects.Client.Channels;
using Synod.Objects.Client.Indexes;
using Synod.Objects.Client.Records;

namespace Synod.Objects.Client.Sessions;

/// <summary>
/// The objects of one transaction. Each is in memory once, and all are from the same moment. Several threads can load;
/// only one may change and commit.
/// </summary>
/// <param name="channel">The database.</param>
/// <param name="before">The session sees the transactions before this one.</param>
/// <param name="mayCommit">False for a transaction that only reads.</param>
internal sealed class Session(IObjectChannel channel, ulong before, bool mayCommit) : IDisposable
{
    private const ulong RootOid = 0;

    private readonly Lock _lock = new();
    private readonly Dictionary<ulong, Tracked> _numbered = [];

    /// <summary>All objects in memory. The list grows while references are followed.</summary>
    private readonly List<Tracked> _loaded = [];

    /// <summary>Whether nothing can be loaded any more.</summary>
    public bool IsEnded { get; private set; }

    /// <summary>Whether a commit can follow, which must know the keys that were read.</summary>
    public bool NotesReads => mayCommit && !IsEnded;

    /// <summary>Whether the changes were stored.</summary>
    public bool IsCommitted { get; private set; }

    /// <summary>Returns the root, which is new in an empty database.</summary>
    public async Task<TRoot> LoadRootAsync<TRoot>(CancellationToken cancellationToken)
        where TRoot : class, new()
    {
        var tracked = Find(RootOid);
        if (await tracked.TryLoadAsync(typeof(TRoot), cancellationToken).ConfigureAwait(false) is { } stored)
        {
            return (TRoot)stored;
        }
        var created = new TRoot();
        tracked.Take(created);
        _loaded.Add(tracked);
        return created;
    }

    /// <summary>Loads an object. Returns null if it does not exist.</summary>
    public async Task<object?> TryLoadAsync(Tracked tracked, Type type, CancellationToken cancellationToken)
    {
        if (IsEnded)
        {
            throw new InvalidOperationException(
                $"The {type.Name} cannot be loaded, because the transaction has ended. Load what you need within it.");
        }
        var stored = await channel.LoadAsync(tracked.Oid!.Value, before, cancellationToken).ConfigureAwait(false);
        if (stored is null)
        {
            return null;
        }
        var record = ObjectRecord.Read(stored.Data);
        lock (_lock)
        {
            if (tracked.Value is null)
            {
                (tracked.Stored, tracked.Tid, tracked.StoredReferences) = (record, stored.Tid, ReferencesOf(record));
                var value = ObjectJson.Read(record.Json, type, tracked.StoredReferences);
                var keys = record.Memberships.Count > 0 ? PropertyIndex.KeysOf(value) : [];
                tracked.Memberships.AddRange(
                    record.Memberships.Select(each => new Membership(Find(each.Set), each.Id, keys)));
                tracked.Take(value);
                _loaded.Add(tracked);
            }
            return tracked.Value;
        }
    }

    /// <summary>Takes a new object into the transaction.</summary>
    /// <exception cref="InvalidOperationException">The object is from another transaction.</exception>
    public Tracked Adopt(Tracked tracked)
    {
        var adopted = tracked.Session == this ? tracked : tracked.Current;
        if (adopted.Session == this)
        {
            return adopted;
        }
        if (adopted.Session is not null)
        {
            throw new InvalidOperationException(
                $"The {adopted.Value?.GetType().Name ?? "object"} was loaded or stored in another transaction. "
                + "Load it in this one.");
        }
        adopted.Session = this;
        lock (_lock)
        {
            _loaded.Add(adopted);
        }
        return adopted;
    }

    /// <summary>Brings the indexes up to date with the properties of all objects in memory.</summary>
    /// <returns>Whether an index has changed.</returns>
    public async Task<bool> RefreshIndexesAsync(CancellationToken cancellationToken)
    {
        var hasChanged = false;
        for (var i = 0; LoadedAt(i) is { } member; i++)
        {
            foreach (var membership in member.Memberships)
            {
                hasChanged |= await membership.RefreshAsync(member, cancellationToken).ConfigureAwait(false);
            }
        }
        return hasChanged;
    }

    /// <summary>Stores all changes.</summary>
    /// <exception cref="ConflictException">Another transaction has changed what this one has read.</exception>
    public async Task CommitAsync(OldCopies copies, CancellationToken cancellationToken)
    {
        // New objects are found while the changes are collected, and can have changed after they were put into a set.
        List<(Tracked Object, byte[] Json, IReadOnlyList<Tracked> References)> changes;
        do
        {
            changes = FindChanges();
        }
        while (await RefreshIndexesAsync(cancellationToken).ConfigureAwait(false)
            || await DropUnknownIndexesAsync(changes.Select(static change => change.Object), cancellationToken)
                .ConfigureAwait(false));

        copies.CheckUnchanged(changes.Select(static change => change.Object));
        if (changes.Count > 0)
        {
            var added = changes.Select(static change => change.Object).Where(static each => each.Oid is null).ToList();
            var dropped = changes.SelectMany(static change => change.Object.StoredReferences?.All ?? [])
                .Except(changes.SelectMany(static change => change.References));
            UnknownProperties.CheckNotCopied(
                dropped.Select(static each => each.Value).OfType<object>(), added.Select(static each => each.Value!));
            var oids = await channel.ReserveOidsAsync(added.Count, cancellationToken).ConfigureAwait(false);
            for (var i = 0; i < added.Count; i++)
            {
                added[i].Oid = oids[i];
            }
            var records = changes.ToDictionary(
                static change => change.Object,
                static change => RecordOf(change.Object, change.Json, change.References).ToBytes());
            await new SerializableCommit(channel, this, _loaded, records).RunAsync(cancellationToken)
                .ConfigureAwait(false);
        }
        IsCommitted = true;
    }

    /// <returns>Whether a set has changed.</returns>
    private static async Task<bool> DropUnknownIndexesAsync(
        IEnumerable<Tracked> changed, CancellationToken cancellationToken)
    {
        var hasChanged = false;
        foreach (var member in changed)
        {
            foreach (var membership in member.Memberships)
            {
                var set = await membership.Set.TryLoadAsync(typeof(SetContent), cancellationToken)
                    .ConfigureAwait(false);
                hasChanged |= set is SetContent content && content.DropIndexesUnknownTo(member);
            }
        }
        return hasChanged;
    }

    /// <summary>Reads another record of a loaded object.</summary>
    public (object Value, ReferenceList References) ReadLike(Tracked loaded, ObjectRecord record)
    {
        var references = ReferencesOf(record);
        return (ObjectJson.Read(record.Json, loaded.Value!.GetType(), references), references);
    }

    public static ObjectRecord RecordOf(Tracked tracked, byte[] json, IReadOnlyList<Tracked> references) => new(
        json,
        [.. references.Select(static reference => reference.Oid!.Value)],
        [.. from membership in tracked.Memberships
            let set = membership.Set.Current.Oid
            where set is not null
            select (set.Value, membership.Id)]);

    /// <summary>Ends the session. Its objects stay as they are.</summary>
    public void Dispose() => IsEnded = true;

    private Tracked? LoadedAt(int place)
    {
        lock (_lock)
        {
            return place < _loaded.Count ? _loaded[place] : null;
        }
    }

    private Tracked Find(ulong oid)
    {
        lock (_lock)
        {
            if (!_numbered.TryGetValue(oid, out var tracked))
            {
                _numbered.Add(oid, tracked = new Tracked(this, oid));
            }
            return tracked;
        }
    }

    private ReferenceList ReferencesOf(ObjectRecord record) => new(record.References.Select(Find), Adopt);

    /// <summary>
    /// Compares all objects in memory with their records. This includes objects that nothing refers to any more: if
    /// another transaction has changed one of them, there must be a conflict.
    /// </summary>
    private List<(Tracked, byte[], IReadOnlyList<Tracked>)> FindChanges()
    {
        var changes = new List<(Tracked, byte[], IReadOnlyList<Tracked>)>();
        for (var i = 0; LoadedAt(i) is { } tracked; i++)
        {
            var (json, references) = ObjectJson.Rewrite(tracked.Value!, tracked.StoredReferences, Adopt);
            if (tracked.Stored is not { } stored || IsChanged(stored, tracked, json, references.All))
            {
                UnknownProperties.CheckKept(tracked.StoredReferences, references);
                changes.Add((tracked, json, references.All));
            }
        }
        CalculatedStructs.KeepIn(changes);
        return changes;
    }

    private bool IsChanged(ObjectRecord stored, Tracked tracked, byte[] json, IReadOnlyList<Tracked> references)
    {
        if (references.Any(static reference => reference.Oid is null))
        {
            return true;
        }
        var record = RecordOf(tracked, json, references);
        if (record.IsSameAs(stored))
        {
            return false;
        }
        // An earlier version of the class, with other properties, can have written the record. That is no change.
        var (unchanged, read) = ReadLike(tracked, stored);
        var (rewrittenJson, rewritten) = ObjectJson.Rewrite(unchanged, read, static reference => reference);
        return !record.IsSameAs(stored with
        {
            Json = rewrittenJson,
            References = [.. rewritten.All.Select(static reference => reference.Oid ?? ulong.MaxValue)],
        });
    }
}
