using MessagePack;
using Synod.Api.Zeo.Protocol;
using Synod.Objects;
using Synod.Objects.Storage;

namespace Synod.Api.Zeo.Connections;

/// <summary>Calls that go through all transactions, for copies of a database.</summary>
internal sealed class IteratorCalls(ZeoConnection connection)
{
    private const int IteratorsMax = 10_000;

    /// <summary>After so many packed revisions, the search for the next record continues in a further query.</summary>
    private const int SkippedInScanMax = 4096;

    private sealed class Iterator
    {
        public ulong Next;
        public ulong Stop;
        public bool IsForgotten;
        public CommittedTransaction? Transaction;

        /// <summary>The place of the next object of <see cref="Transaction"/>; -1 for an iterator of transactions.</summary>
        public int Place = -1;
    }

    /// <summary>Only the thread that answers queries uses the iterators.</summary>
    private readonly Dictionary<int, Iterator> _iterators = [];
    private int _last;

    public ZeoCall[] All =>
    [
        new("iterator_start", Start),
        new("iterator_next", Next),
        new("iterator_record_start", StartRecords),
        new("iterator_record_next", request => Record(request, isScan: false)),
        ZeoCall.OneWay("iterator_gc", Forget),
    ];

    private void Start(ZeoRequest request)
    {
        var reader = request.Read();
        var (start, hasStop) = (reader.ReadId(), !reader.TryReadNil());
        var stop = hasStop ? reader.ReadId() : ulong.MaxValue;
        connection.Query(request, linearizable: false, database => Add(request, new Iterator
        {
            Next = start,
            Stop = Math.Min(stop, database.Progress.LastTid),
        }));
    }

    private void Next(ZeoRequest request) => WithIterator(request, isScan: true, (database, iterator, id) =>
    {
        if (!database.Tables.TryGetTransactionFrom(iterator.Next, out var found) || found.Tid > iterator.Stop)
        {
            _iterators.Remove(id);
            return ZeoMessage.Nil(request.Id);
        }
        (iterator.Next, iterator.Transaction) = (found.Tid + 1, found);
        return ZeoMessage.Answer(request.Id, (ref MessagePackWriter writer) =>
        {
            writer.WriteArrayHeader(5);
            CopyCalls.WriteInfo(ref writer, found, database.Progress.PackedUpTo);
        });
    });

    private void StartRecords(ZeoRequest request) => WithIterator(request, isScan: false, (_, iterator, _) =>
    {
        var reader = request.Read();
        reader.Skip();
        return iterator.Transaction is { } transaction && transaction.Tid == reader.ReadId()
            ? Add(request, new Iterator { Transaction = transaction, Place = 0 })
            : UnknownIterator(request);
    });

    private void Record(ZeoRequest request, bool isScan) => WithIterator(request, isScan, (database, iterator, id) =>
    {
        var end = iterator.Place + (isScan ? SkippedInScanMax : QueryQueue.SkippedMax);
        while (iterator is { Place: >= 0, Transaction: { } transaction } && iterator.Place < transaction.Oids.Count)
        {
            if (iterator.Place == end)
            {
                Record(request, isScan: true);
                return null;
            }
            var oid = transaction.Oids[iterator.Place++];
            if (database.Tables.TryGet(oid, transaction.Tid, out var revision))
            {
                return ZeoMessage.Answer(request.Id, (ref MessagePackWriter writer) =>
                {
                    writer.WriteArrayHeader(4);
                    ZeoMessage.WriteId(ref writer, oid);
                    ZeoMessage.WriteId(ref writer, revision.Tid);
                    CopyCalls.WriteContent(ref writer, revision);
                });
            }
        }
        _iterators.Remove(id);
        return ZeoMessage.Nil(request.Id);
    });

    private void Forget(ZeoRequest request)
    {
        var reader = request.Read();
        var ids = new List<int>();
        // A client cannot have more iterators. If it names more, some stay until its connection ends.
        for (var left = Math.Min(reader.ReadArrayHeader(), IteratorsMax); left > 0; left--)
        {
            ids.Add(reader.ReadInt32());
        }
        connection.Node.Submit(new Databases.ObjectQuery(
            linearizable: false, database => ids.ForEach(id => Forget(database, id)), static _ => { }));
    }

    /// <summary>The removal waits for earlier queries. It is queued once, because it is no open request.</summary>
    private void Forget(ObjectDatabase database, int id)
    {
        if (_iterators.TryGetValue(id, out var iterator) && !iterator.IsForgotten)
        {
            iterator.IsForgotten = true;
            connection.Queries.Add(database, _ => _iterators.Remove(id));
        }
    }

    private byte[] Add(in ZeoRequest request, Iterator iterator)
    {
        if (_iterators.Count == IteratorsMax)
        {
            return ZeoErrors.WithText(
                request.Id, "ZODB.POSException.StorageError", $"the client has {IteratorsMax} open iterators");
        }
        var id = _last++;
        _iterators.Add(id, iterator);
        return ZeoMessage.Answer(request.Id, (ref MessagePackWriter writer) => writer.WriteInt64(id));
    }

    private void WithIterator(ZeoRequest request, bool isScan, Func<ObjectDatabase, Iterator, int, byte[]?> answer)
    {
        var reader = request.Read();
        var id = reader.ReadInt32();
        connection.Query(request, linearizable: false, isScan: isScan, answer: database =>
            _iterators.TryGetValue(id, out var iterator) ? answer(database, iterator, id) : UnknownIterator(request));
    }

    private static byte[] UnknownIterator(in ZeoRequest request) =>
        ZeoErrors.WithText(request.Id, "builtins.KeyError", "the iterator has ended");
}
