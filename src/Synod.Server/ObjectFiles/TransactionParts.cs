using MessagePack;
using Synod.Objects.Client.Remote;
using Synod.Objects.FileStorage;
using Synod.Server.CommandLine;

namespace Synod.Server.ObjectFiles;

/// <summary>
/// Sends a transaction of a FileStorage record by record. A very large one is sent as several. The last one has its
/// number, and those before it have the numbers just below.
/// </summary>
/// <param name="client">The connection.</param>
/// <param name="transaction">The transaction.</param>
/// <param name="tid">The number of the first part.</param>
/// <param name="last">The newest transaction of the database. Parts up to it are skipped.</param>
/// <param name="bytesMax">The size of a part.</param>
internal sealed class TransactionParts(
    ZeoClient client, FileTransaction transaction, ulong tid, ulong last, long bytesMax)
{
    /// <summary>Every record counts this much more, so that 250 MiB are less than the servers' 2 million records.</summary>
    private const int RecordBytes = 132;

    /// <summary>The longest message that a server takes is 64 MiB.</summary>
    private const int DataBytesMax = (64 * 1024 * 1024) - 1024;

    private const int ChunkBytes = 256 * 1024;

    /// <summary>The client's number of the transaction. There is only one at a time.</summary>
    private const int Number = 1;

    private ulong _tid = tid;
    private ulong _last = last;
    private long _bytes;
    private bool _isOpen;

    /// <summary>The bytes of all records and blobs that were sent.</summary>
    public long SentBytes { get; private set; }

    /// <summary>The size of a record in a transaction.</summary>
    public static long BytesOf(in FileRecord record) => RecordBytes + record.Data.GetValueOrDefault().Length;

    /// <summary>How often the present transaction of a file is cut.</summary>
    public static ulong CutsOf(FileStorageReader reader, long bytesMax)
    {
        var (cuts, bytes) = (0UL, 0L);
        reader.RestartRecords();
        while (reader.TryReadRecord(out var record))
        {
            cuts += IsCut(ref bytes, record, bytesMax) ? 1UL : 0;
        }
        return cuts;
    }

    /// <summary>Adds a record.</summary>
    /// <param name="record">The record.</param>
    /// <param name="blob">The file of its blob, or null.</param>
    public void Add(in FileRecord record, string? blob)
    {
        if (record.Data.GetValueOrDefault().Length > DataBytesMax)
        {
            throw new UserErrorException(
                $"object {record.Oid:x} in transaction {transaction.Tid:x16} has more than 64 MiB; store it as a blob",
                SynodCommandLine.ExitCodeFailure);
        }
        if (IsCut(ref _bytes, record, bytesMax))
        {
            Commit();
            _tid++;
        }
        if (_tid <= _last)
        {
            return;
        }
        Begin();
        SentBytes += BytesOf(record);
        var restored = record;
        if (blob is not null)
        {
            SendChunks(blob);
        }
        client.Tell(blob is null ? "restorea" : "restoreBlobEnd", 5, (ref MessagePackWriter writer) =>
        {
            writer.WriteNumber(restored.Oid);
            writer.WriteNumber(_tid);
            WriteContent(ref writer, restored);
            writer.WriteInt64(Number);
        });
    }

    /// <summary>Commits the present part.</summary>
    /// <exception cref="TransferInterruptedException">Another client has written to the database.</exception>
    public void Commit()
    {
        if (_tid <= _last)
        {
            return;
        }
        Begin();
        var vote = new MessagePackReader(client.Ask("vote", 1, WriteTransaction));
        // After the vote no earlier attempt to send this transaction can succeed, because it needs the same locks.
        var newest = ZeoClient.IdIn(client.Ask("lastTransaction", 0, ZeoClient.NoArguments));
        if (vote.ReadArrayHeader() > 0 || newest != _last
            || ZeoClient.IdIn(client.Ask("tpc_finish", 1, WriteTransaction)) != _tid)
        {
            throw new TransferInterruptedException("another client has written to the database");
        }
        (_last, _isOpen) = (_tid, false);
    }

    /// <summary>Writes the content of a record, and the transaction whose content it is.</summary>
    public static void WriteContent(ref MessagePackWriter writer, in FileRecord record)
    {
        if (record.Data is { } data)
        {
            writer.WriteBinary(data.Span);
        }
        else
        {
            writer.WriteNil();
        }
        writer.WriteNumber(record.DataTid);
    }

    private static bool IsCut(ref long bytes, in FileRecord record, long bytesMax)
    {
        bytes += BytesOf(record);
        if (bytes <= bytesMax || bytes == BytesOf(record))
        {
            return false;
        }
        bytes = BytesOf(record);
        return true;
    }

    private void Begin()
    {
        if (_isOpen)
        {
            return;
        }
        _isOpen = true;
        client.Tell("tpc_begin", 6, (ref MessagePackWriter writer) =>
        {
            writer.WriteInt64(Number);
            writer.WriteBinary(transaction.User.Span);
            writer.WriteBinary(transaction.Description.Span);
            ExtensionMap.Write(ref writer, transaction.Extension);
            writer.WriteNumber(_tid);
            writer.WriteString(((char)transaction.Status).ToString());
        });
    }

    private void SendChunks(string blob)
    {
        using var stream = File.OpenRead(blob);
        client.Tell("storeBlobStart", 0, ZeoClient.NoArguments);
        var buffer = new byte[ChunkBytes];
        while (stream.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false) is var length and > 0)
        {
            SentBytes += length;
            client.Tell("storeBlobChunk", 1, (ref MessagePackWriter writer) => writer.WriteBinary(buffer.AsSpan(0, length)));
        }
    }

    private static void WriteTransaction(ref MessagePackWriter writer) => writer.WriteInt64(Number);
}
