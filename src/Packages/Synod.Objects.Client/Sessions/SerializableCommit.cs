using Synod.Objects.Client.Channels;
using Synod.Objects.Client.Collections;
using Synod.Objects.Client.Records;

namespace Synod.Objects.Client.Sessions;

/// <summary>
/// Commits a transaction if all that it has read is still so. The servers compare whole records, and a leaf of a
/// collection has many keys. So after a conflict, this class accepts the changes of keys that the transaction has not
/// used, and tries again.
/// </summary>
internal sealed class SerializableCommit
{
    /// <summary>If others are faster so often, the transaction runs again.</summary>
    private const int MergesMax = 10;

    private const int LoadsAtOnce = 32;

    private readonly IObjectChannel _channel;
    private readonly Session _session;
    private readonly List<Entry> _entries;

    /// <param name="channel">The database.</param>
    /// <param name="session">The transaction.</param>
    /// <param name="loaded">All its objects.</param>
    /// <param name="records">The new records of those that have changed.</param>
    public SerializableCommit(
        IObjectChannel channel, Session session, IEnumerable<Tracked> loaded, Dictionary<Tracked, byte[]> records)
    {
        _channel = channel;
        _session = session;
        _entries =
        [
            .. loaded.Select(each => new Entry(each) { Seen = each.Tid, Record = records.GetValueOrDefault(each) })
                .Where(static entry => entry.Record is not null || entry.Part is not { OnlyLeadsToOthers: true }),
        ];
    }

    /// <exception cref="ConflictException">The transaction must run again.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        for (var merges = 0; ; merges++)
        {
            var changes = new Changes(
                [.. from entry in _entries
                    where entry.Record is not null
                    select new ObjectWrite(entry.Oid, entry.Seen, entry.Record)],
                [.. from entry in _entries where entry.Record is null select new ObjectRead(entry.Oid, entry.Seen)]);
            try
            {
                await _channel.CommitAsync(changes, cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (ConflictException conflict) when (merges < MergesMax)
            {
                var overwritten = conflict.Oids.ToHashSet();
                if (_entries.Find(entry => overwritten.Contains(entry.Oid) && entry.Part is null) is { } whole)
                {
                    throw ConflictAt(whole);
                }
                if (!await CatchUpAsync(cancellationToken).ConfigureAwait(false))
                {
                    throw; // A pack has removed an object to which the transaction refers.
                }
            }
        }
    }

    private static ConflictException ConflictAt(Entry entry) => new(entry.Part is null
        ? $"Other transactions keep changing a {entry.Object.Value!.GetType().Name} that this one has loaded, so "
            + "nothing was stored. Move what changes often into an object of its own, or raise AttemptsMax."
        : "Other transactions keep changing entries of a collection that this one has used, so nothing was stored. "
            + "Read fewer entries in it, or raise AttemptsMax.");

    /// <summary>Moves the transaction to the newest state. Unchanged records mostly come from the cache.</summary>
    /// <returns>Whether any record has changed.</returns>
    /// <exception cref="ConflictException">A change affects the transaction.</exception>
    private async Task<bool> CatchUpAsync(CancellationToken cancellationToken)
    {
        var newest = await _channel.GetSnapshotAsync(isNewest: true, cancellationToken).ConfigureAwait(false);
        var hasChanged = false;
        foreach (var some in _entries.Where(static entry => entry.Object.Stored is not null).Chunk(LoadsAtOnce))
        {
            var present = await Task.WhenAll(
                some.Select(entry => _channel.LoadAsync(entry.Oid, newest, cancellationToken))).ConfigureAwait(false);
            foreach (var (entry, theirs) in some.Zip(present).Where(static pair => pair.First.Seen != pair.Second?.Tid))
            {
                if (theirs is null || entry.Part is not { } part || !TryAccept(entry, part, theirs))
                {
                    throw ConflictAt(entry);
                }
                entry.Seen = theirs.Tid;
                hasChanged = true;
            }
        }
        return hasChanged;
    }

    private bool TryAccept(Entry entry, IMergeable part, StoredObject theirs)
    {
        var mine = entry.Object;
        var (old, _) = _session.ReadLike(mine, mine.Stored!);
        var theirRecord = ObjectRecord.Read(theirs.Data);
        var (other, read) = _session.ReadLike(mine, theirRecord);
        if (part.IsAffected(old, other))
        {
            return false;
        }
        if (entry.Record is null)
        {
            return true;
        }
        // With unknown or shadowed values the transaction runs again, so that it keeps them or is refused.
        var ownRecord = ObjectRecord.Read(entry.Record);
        if (read.Unknown.Any() || CalculatedStructs.AreShadowedIn(mine, theirRecord, read)
            || CalculatedStructs.AreShadowedIn(mine, ownRecord, _session.ReadLike(mine, ownRecord).References))
        {
            return false;
        }
        var references = new ReferenceList([], _session.Adopt);
        var json = ObjectJson.Write(part.Merge(other), references);
        entry.Record = Session.RecordOf(mine, json, references.All).ToBytes();
        return true;
    }

    private sealed class Entry(Tracked tracked)
    {
        public Tracked Object => tracked;

        public ulong Oid => tracked.Oid!.Value;

        /// <summary>Null unless the object is a stored part of a collection.</summary>
        public IMergeable? Part => tracked.Stored is null ? null : tracked.Value as IMergeable;

        /// <summary>The transaction whose record must still be the newest one.</summary>
        public ulong Seen { get; set; }

        /// <summary>Null if the object was only read.</summary>
        public byte[]? Record { get; set; }
    }
}
