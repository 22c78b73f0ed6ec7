using Synod.Contracts.Messages;

namespace Synod.Objects.Storage;

/// <summary>The typed content of the map: revisions, transactions and blobs.</summary>
/// <param name="map">The map, or a frozen view of it.</param>
internal readonly struct ObjectTables(IMapReader map)
{
    /// <summary>Limits the work of <see cref="WrittenSince"/>.</summary>
    private const int WritesPerObjectMax = 5;

    private const byte HasData = 1;

    /// <summary>The transaction that has written the newest revision; 0 if the object never existed.</summary>
    public ulong NewestOf(ulong oid, out bool hasData)
    {
        hasData = false;
        if (!map.TryGet(Keys.Current(oid), out var value))
        {
            return 0;
        }
        var reader = new ByteReader(value);
        var tid = reader.U64();
        hasData = reader.Flag();
        return tid;
    }

    /// <summary>Finds a revision.</summary>
    /// <returns>False if the transaction has not written the object, or if the revision was packed.</returns>
    public bool TryGet(ulong oid, ulong tid, out Revision revision)
    {
        var exists = map.TryGet(Keys.Revision(oid, tid), out var value);
        revision = exists ? Read(tid, value) : default;
        return exists;
    }

    /// <summary>Finds the newest revision that is older than a transaction.</summary>
    /// <param name="oid">The object.</param>
    /// <param name="before">The transaction.</param>
    /// <param name="revision">The revision.</param>
    /// <param name="end">The transaction that has replaced the revision; 0 if the revision is the newest one.</param>
    public bool TryGetBefore(ulong oid, ulong before, out Revision revision, out ulong end)
    {
        end = 0;
        if (NewestOf(oid, out _) is var newest && (newest == 0 || newest < before))
        {
            return TryGet(oid, newest, out revision);
        }
        revision = default;
        if (before == 0 || !map.TryFindLast(Keys.Revision(oid, before - 1), out var found) || !IsRevisionOf(oid, found))
        {
            return false;
        }
        revision = Read(Keys.TidOf(found.Key.Span), found.Value);
        end = map.TryFindFirst(Keys.Revision(oid, before), out var next) && IsRevisionOf(oid, next)
            ? Keys.TidOf(next.Key.Span) : 0;
        return true;
    }

    /// <summary>Whether a pack has removed an object. Its revisions can still be in the map.</summary>
    public bool IsRemoved(ulong oid)
    {
        if (!map.TryGet(Keys.Mark(oid), out var mark))
        {
            return false;
        }
        var reader = new ByteReader(mark);
        // An import can have written the object again.
        return map.TryGet(Keys.Sealed(reader.U64()), out _) && NewestOf(oid, out _) <= reader.U64();
    }

    /// <summary>
    /// Whether an object has no history: it never existed, a pack has removed it, or it was deleted before a pack.
    /// </summary>
    public bool IsForgotten(ulong oid) =>
        (NewestOf(oid, out var hasData) is var newest && !hasData && newest <= Progress.Read(map).PackedUpTo)
        || IsRemoved(oid);

    /// <summary>Finds a committed transaction.</summary>
    public bool TryGetTransaction(ulong tid, out CommittedTransaction transaction)
    {
        var exists = map.TryGet(Keys.Transaction(tid), out var value);
        transaction = exists ? ReadTransaction(tid, value) : null!;
        return exists;
    }

    /// <summary>Finds the first transaction that is not older than a number.</summary>
    public bool TryGetTransactionFrom(ulong from, out CommittedTransaction transaction)
    {
        transaction = null!;
        return map.TryFindFirst(Keys.Transaction(from), out var found) && TryRead(found, out transaction);
    }

    /// <summary>Finds the last transaction that is not newer than a number.</summary>
    public bool TryGetTransactionUpTo(ulong upTo, out CommittedTransaction transaction)
    {
        transaction = null!;
        return map.TryFindLast(Keys.Transaction(upTo), out var found) && TryRead(found, out transaction);
    }

    /// <summary>Lists the objects that were written after a transaction.</summary>
    /// <param name="tid">The transaction.</param>
    /// <param name="most">The most objects, and the most transactions.</param>
    /// <returns>
    /// Null if there are more, if packing may have removed some of the transactions, or if the transaction is unknown.
    /// </returns>
    public IReadOnlyCollection<ulong>? WrittenSince(ulong tid, int most)
    {
        // After a restore, the caller can know transactions that are lost. Their objects are not known here.
        if (tid < Progress.Read(map).PackedUpTo
            || (tid != 0 && (!TryGetTransaction(tid, out var known) || known.Info.IsPacked)))
        {
            return null;
        }
        var oids = new SortedSet<ulong>();
        var (transactions, writes) = (0, 0L);
        for (var next = tid + 1; TryGetTransactionFrom(next, out var found); next = found.Tid + 1)
        {
            // Many transactions can write the same objects.
            if ((writes += found.Oids.Count) > (long)WritesPerObjectMax * most)
            {
                return null;
            }
            oids.UnionWith(found.Oids);
            if (oids.Count > most || ++transactions > most)
            {
                return null;
            }
        }
        return oids;
    }

    /// <summary>Finds the first object with content whose number is not below another one.</summary>
    public bool TryGetObjectFrom(ulong from, out ulong oid, out Revision revision)
    {
        while (TryGetNewestFrom(from, out oid, out var tid, out var hasData))
        {
            if (hasData && TryGet(oid, tid, out revision))
            {
                return true;
            }
            if (oid == ulong.MaxValue)
            {
                break;
            }
            from = oid + 1;
        }
        (oid, revision) = (0, default);
        return false;
    }

    /// <summary>Whether a search for the next objects with content ends within a number of entries.</summary>
    internal bool HasObjectsNear(ulong from, int objects, int entriesMax)
    {
        for (; objects > 0 && TryGetNewestFrom(from, out var oid, out _, out var hasData); from = oid + 1)
        {
            objects -= hasData ? 1 : 0;
            if (--entriesMax < 0)
            {
                return false;
            }
        }
        return true;
    }

    /// <summary>Finds the newest revision of the first object whose number is not below another one.</summary>
    internal bool TryGetNewestFrom(ulong from, out ulong oid, out ulong tid, out bool hasData)
    {
        (oid, tid, hasData) = (0, 0, false);
        if (!map.TryFindFirst(Keys.Current(from), out var found) || found.Key.Span[0] != Keys.AllCurrent[0])
        {
            return false;
        }
        oid = Keys.OidOf(found.Key.Span);
        var reader = new ByteReader(found.Value);
        (tid, hasData) = (reader.U64(), reader.Flag());
        return true;
    }

    /// <summary>Returns the number of chunks of a revision's blob; null if it has none.</summary>
    public uint? BlobChunks(ulong oid, ulong tid) => TryGetBlob(oid, tid, out var blob) ? blob.Chunks : null;

    /// <summary>Returns a chunk of a revision's blob.</summary>
    public ReadOnlyMemory<byte> BlobChunk(ulong oid, ulong tid, uint chunk) =>
        TryGetBlob(oid, tid, out var blob) && map.TryGet(Keys.Chunk(blob, chunk), out var bytes) ? bytes : default;

    internal bool TryGetBlob(ulong oid, ulong tid, out BlobPlace blob)
    {
        var exists = map.TryGet(Keys.Blob(oid, tid), out var value);
        var reader = new ByteReader(value);
        blob = exists ? new BlobPlace(new TransactionKey(reader.U64(), reader.U64()), reader.U32(), reader.U32()) : default;
        return exists;
    }

    internal IEnumerable<ReadOnlyMemory<byte>> RevisionKeysOf(ulong oid, ulong newest)
    {
        for (var tid = 0UL; tid < newest && map.TryFindFirstKey(Keys.Revision(oid, tid + 1), out var revision)
            && revision.Span.StartsWith(Keys.AllRevisions(oid)); tid = Keys.TidOf(revision.Span))
        {
            yield return revision;
        }
    }

    /// <summary>Removes an object with all its revisions and blobs.</summary>
    internal void Delete(MapChanges changes, ulong oid)
    {
        changes.Delete(Keys.Current(oid));
        // One by one: each deleted range would slow down all later reads.
        foreach (var revision in RevisionKeysOf(oid, NewestOf(oid, out _)))
        {
            changes.Delete(revision.ToArray());
        }
        var next = Keys.Blob(oid, 0);
        while (map.TryFindFirstKey(next, out var key) && key.Span.StartsWith(next.AsSpan(0, 9)))
        {
            next = [.. key.Span, 0];
            TryGetBlob(oid, Keys.TidOf(key.Span), out var blob);
            changes.DeletePrefix(Keys.ChunksOf(blob));
            changes.Delete(key.ToArray());
        }
    }

    internal static void Put(MapChanges changes, ulong oid, in Revision revision)
    {
        var writer = new ByteWriter(32 + revision.Data.GetValueOrDefault().Length);
        writer.U8(revision.Data is null ? (byte)0 : HasData);
        writer.U64(revision.DataTid);
        revision.Data.GetValueOrDefault().Span.CopyTo(writer.Take(revision.Data.GetValueOrDefault().Length));
        changes.Put(Keys.Revision(oid, revision.Tid), writer.Memory);
    }

    internal static void PutNewest(MapChanges changes, ulong oid, ulong tid, bool hasData)
    {
        var current = new ByteWriter(16);
        current.U64(tid);
        current.U8(hasData ? HasData : (byte)0);
        changes.Put(Keys.Current(oid), current.Memory);
    }

    internal static void Put(MapChanges changes, ulong oid, ulong tid, in BlobPlace blob)
    {
        var writer = new ByteWriter(32);
        writer.U64(blob.Upload.Owner);
        writer.U64(blob.Upload.Number);
        writer.U32(blob.Number);
        writer.U32(blob.Chunks);
        changes.Put(Keys.Blob(oid, tid), writer.Memory);
    }

    internal static void Put(MapChanges changes, CommittedTransaction transaction)
    {
        var writer = new ByteWriter(64 + (transaction.Oids.Count * sizeof(ulong)));
        transaction.Info.Write(writer);
        writer.U32((uint)transaction.Oids.Count);
        foreach (var oid in transaction.Oids)
        {
            writer.U64(oid);
        }
        changes.Put(Keys.Transaction(transaction.Tid), writer.Memory);
    }

    private static bool TryRead(in MapEntry found, out CommittedTransaction transaction)
    {
        var isTransaction = found.Key.Span[0] == Keys.AllTransactions[0];
        transaction = isTransaction ? ReadTransaction(Keys.OidOf(found.Key.Span), found.Value) : null!;
        return isTransaction;
    }

    private static CommittedTransaction ReadTransaction(ulong tid, ReadOnlyMemory<byte> value)
    {
        var reader = new ByteReader(value);
        var info = TransactionInfo.Read(ref reader);
        var oids = new ulong[reader.U32()];
        for (var i = 0; i < oids.Length; i++)
        {
            oids[i] = reader.U64();
        }
        return new CommittedTransaction(tid, info, oids);
    }

    private static bool IsRevisionOf(ulong oid, in MapEntry entry) =>
        entry.Key.Span.StartsWith(Keys.Revision(oid, 0).AsSpan(0, 9));

    private static Revision Read(ulong tid, ReadOnlyMemory<byte> value)
    {
        var reader = new ByteReader(value);
        var hasData = reader.U8() == HasData;
        var dataTid = reader.U64();
        return new Revision(tid, hasData ? value[reader.Position..] : default(ReadOnlyMemory<byte>?), dataTid);
    }
}
