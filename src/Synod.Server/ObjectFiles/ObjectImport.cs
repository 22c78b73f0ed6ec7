using MessagePack;
using Synod.Objects.Client.Remote;
using Synod.Objects.FileStorage;
using Synod.Objects.FileStorage.Blobs;
using Synod.Objects.Transactions;
using Synod.Server.CommandLine;

namespace Synod.Server.ObjectFiles;

/// <summary>
/// Copies the transactions of a FileStorage into a database, with their numbers. It begins after the newest transaction
/// that the database has.
/// </summary>
/// <param name="file">The file.</param>
/// <param name="blobs">The files of blobs; null if there are none.</param>
/// <param name="skipsMissingBlobs">Whether blobs without a file are no error.</param>
/// <param name="copy">Connects, and counts what was copied.</param>
/// <param name="transactionBytesMax">Larger transactions become several.</param>
internal sealed class ObjectImport(
    Stream file, BlobDirectory? blobs, bool skipsMissingBlobs, DatabaseCopy copy,
    long transactionBytesMax = ObjectImport.TransactionBytesMax)
{
    /// <summary>Servers refuse a transaction above 256 MiB, because they hold it in memory until its commit.</summary>
    private const long TransactionBytesMax = 250L * 1024 * 1024;

    /// <summary>Small transactions are sent together up to this size.</summary>
    private const int BatchBytes = 1024 * 1024;

    /// <summary>The servers store a batch while they receive the next ones.</summary>
    private const int UnansweredMax = 4;

    private readonly Queue<(ulong LastTid, int Transactions, long Bytes, double Share)> _unanswered = new();
    private readonly List<(FileTransaction Transaction, List<FileRecord> Records)> _batch = [];
    private long _batchBytes;
    private int _batchObjects;
    private ulong _last;

    /// <summary>Whether the end of the file is a part of a transaction, which was not copied.</summary>
    public bool HasUnfinishedEnd { get; private set; }

    /// <summary>The number of blobs that were skipped.</summary>
    public int MissingBlobs { get; private set; }

    /// <summary>Copies all transactions that the database does not have.</summary>
    public void Run() => copy.Run(client =>
    {
        (_last, _batchBytes, _batchObjects) = (client.LastTid, 0, 0);
        _batch.Clear();
        while (_unanswered.TryPeek(out var sent) && sent.LastTid <= _last)
        {
            CountOldest(); // The database has it. Only its answer was lost with the last connection.
        }
        _unanswered.Clear();
        var reader = new FileStorageReader(file);
        for (var next = FindFirst(client, reader); next is not null; reader.TryReadTransaction(out next))
        {
            if (TryReadSmall(reader, next) is { } records)
            {
                var objects = Math.Max(1, records.Count);
                if (_batchObjects + objects > LongTransactions.ObjectsMax)
                {
                    SendBatch(client, reader); // Otherwise a server that refuses long writes would refuse the batch.
                }
                _batch.Add((next, records));
                _batchObjects += objects;
                MissingBlobs += records.Count(static record => record.IsBlob);
                if (_batchBytes >= BatchBytes)
                {
                    SendBatch(client, reader);
                }
                continue;
            }
            SendBatch(client, reader);
            TakeAnswers(client, 0);
            SendAlone(client, reader, next);
        }
        SendBatch(client, reader);
        TakeAnswers(client, 0);
        HasUnfinishedEnd = reader.HasUnfinishedEnd;
    });

    /// <summary>Finds the first transaction that the database does not have; null if it has all.</summary>
    private FileTransaction? FindFirst(ZeoClient client, FileStorageReader reader)
    {
        FileTransaction? found;
        while (reader.TryReadTransaction(out found) && found.Tid < _last)
        {
            client.KeepAlive(); // The file can be long, and its disk slow.
        }
        // Numbers are times in units of 14 ns, so equal numbers mean the same transaction.
        if (found?.Tid == _last)
        {
            reader.TryReadTransaction(out found);
            return found;
        }
        var hasPart = _last != 0 && found is not null
            && found.Tid - TransactionParts.CutsOf(reader, transactionBytesMax) <= _last;
        return _last == 0 || hasPart
            ? found
            : throw new UserErrorException(
                $"the database has transactions that the file does not have, such as {_last:x16}. Import into an empty "
                + "database (--zeo-storages adds one, and 'synod dev --zodb --fresh' starts with one) before any client connects to it, and do not pack the file "
                + "between two imports",
                SynodCommandLine.ExitCodeFailure);
    }

    /// <summary>Reads a transaction that can be sent with others.</summary>
    /// <returns>Null if it is too large, or has blobs.</returns>
    private List<FileRecord>? TryReadSmall(FileStorageReader reader, FileTransaction transaction)
    {
        if (reader.TransactionBytes > BatchBytes)
        {
            return null;
        }
        var records = new List<FileRecord>();
        var bytes = 0L;
        reader.RestartRecords();
        while (reader.TryReadRecord(out var record))
        {
            records.Add(record);
            bytes += TransactionParts.BytesOf(record);
            if (bytes > BatchBytes || FindBlob(record, transaction.Tid) is not null)
            {
                return null;
            }
        }
        _batchBytes += Math.Max(bytes, reader.TransactionBytes);
        return records;
    }

    private void SendBatch(ZeoClient client, FileStorageReader reader)
    {
        if (_batch.Count == 0)
        {
            return;
        }
        client.Request("restoreTransactions", 2, (ref MessagePackWriter writer) =>
        {
            writer.WriteNumber(_last);
            writer.WriteArrayHeader(_batch.Count);
            foreach (var (transaction, records) in _batch)
            {
                writer.WriteArrayHeader(6);
                writer.WriteNumber(transaction.Tid);
                writer.WriteString(((char)transaction.Status).ToString());
                writer.WriteBinary(transaction.User.Span);
                writer.WriteBinary(transaction.Description.Span);
                ExtensionMap.Write(ref writer, transaction.Extension);
                writer.WriteArrayHeader(records.Count);
                foreach (var record in records)
                {
                    writer.WriteArrayHeader(3);
                    writer.WriteNumber(record.Oid);
                    TransactionParts.WriteContent(ref writer, record);
                }
            }
        });
        _last = _batch[^1].Transaction.Tid;
        _unanswered.Enqueue((_last, _batch.Count, _batchBytes, (double)reader.Position / reader.Length));
        (_batchBytes, _batchObjects) = (0, 0);
        _batch.Clear();
        TakeAnswers(client, UnansweredMax);
    }

    /// <summary>Waits until there are only some batches without an answer.</summary>
    private void TakeAnswers(ZeoClient client, int unansweredMax)
    {
        while (_unanswered.Count > unansweredMax)
        {
            var answer = new MessagePackReader(client.Answer());
            if (!answer.ReadBoolean())
            {
                throw new TransferInterruptedException("the database has another newest transaction than expected");
            }
            CountOldest();
        }
    }

    private void CountOldest()
    {
        var (_, transactions, bytes, share) = _unanswered.Dequeue();
        copy.Add(transactions, bytes, share);
    }

    /// <summary>Sends a transaction that is large or has blobs.</summary>
    private void SendAlone(ZeoClient client, FileStorageReader reader, FileTransaction transaction)
    {
        var first = transaction.Tid - TransactionParts.CutsOf(reader, transactionBytesMax);
        var part = new TransactionParts(client, transaction, first, _last, transactionBytesMax);
        reader.RestartRecords();
        while (reader.TryReadRecord(out var record))
        {
            var blob = FindBlob(record, transaction.Tid);
            MissingBlobs += record.IsBlob && blob is null ? 1 : 0;
            part.Add(record, blob);
        }
        _unanswered.Enqueue((transaction.Tid, 1, part.SentBytes, (double)reader.Position / reader.Length));
        part.Commit();
        _last = transaction.Tid;
        CountOldest();
    }

    /// <summary>Returns the file of a blob; null if the record has none.</summary>
    private string? FindBlob(in FileRecord record, ulong tid)
    {
        var isBlob = record.IsBlob;
        var path = isBlob || record.IsOpaque ? blobs?.PathOf(record.Oid, tid) : null;
        if (File.Exists(path))
        {
            return path;
        }
        return !isBlob || skipsMissingBlobs ? null : throw new UserErrorException(
            path is null ? "the database has blobs; name their directory with --blob-dir, or add --skip-missing-blobs"
            : $"the blob {path} is missing; --skip-missing-blobs imports the rest", SynodCommandLine.ExitCodeFailure);
    }
}
