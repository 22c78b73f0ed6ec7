using MessagePack;
using Synod.Objects.Client.Remote;
using Synod.Objects.FileStorage;
using Synod.Objects.FileStorage.Blobs;
using Synod.Objects.Storage;
using Synod.Primitives;
using Synod.Server.CommandLine;

namespace Synod.Server.ObjectFiles;

/// <summary>
/// Copies the transactions of a database into a FileStorage, with their numbers. It begins after the last complete
/// transaction of the file.
/// </summary>
/// <param name="file">The file.</param>
/// <param name="blobs">Where the blobs are written; null if there are none.</param>
/// <param name="copy">Connects, and counts what was copied.</param>
internal sealed class ObjectExport(Stream file, BlobDirectory? blobs, DatabaseCopy copy)
{
    private FileStorageWriter _writer = null!;

    /// <summary>The number of blobs that the database does not have.</summary>
    public int MissingBlobs { get; private set; }

    /// <summary>Copies all transactions up to the newest one at the beginning, or up to a later pack.</summary>
    public void Run() => copy.Run(CopyAll, Continue);

    /// <summary>Finds the end of the last complete transaction.</summary>
    private void Continue()
    {
        try
        {
            _writer = new FileStorageWriter(file);
        }
        catch (FileStorageException)
        {
            BeginAgain(); // A crash of the machine has damaged the incomplete file.
        }
    }

    private void BeginAgain()
    {
        file.SetLength(0);
        _writer = new FileStorageWriter(file);
    }

    private void CopyAll(ZeoClient client)
    {
        if (_writer.LastTid != 0 && FirstFrom(client, _writer.LastTid) != _writer.LastTid)
        {
            BeginAgain(); // The file belongs to another database.
        }
        var (tid, place) = (_writer.LastTid + 1, 0);
        while (CopySome(client, ref tid, ref place))
        {
            // More transactions follow.
        }
        _writer.Flush();
    }

    /// <summary>Copies the transactions of one answer.</summary>
    /// <returns>False if there are no more.</returns>
    private bool CopySome(ZeoClient client, ref ulong tid, ref int place)
    {
        var reader = new MessagePackReader(AskFrom(client, tid, place));
        var count = reader.ReadArrayHeader();
        var before = _writer.Length;
        var complete = 0;
        var blobBytes = 0L;
        for (var i = 0; i < count; i++)
        {
            reader.ReadArrayHeader();
            var transaction = ReadInfo(ref reader);
            if (place == 0)
            {
                // A packed transaction has replaced revisions that may be gone, so the file needs it too.
                if (transaction.Tid > client.LastTid && transaction.Status != TransactionInfo.Packed)
                {
                    copy.Add(complete, _writer.Length - before + blobBytes);
                    return false;
                }
                _writer.Begin(transaction);
            }
            else if (transaction.Tid != tid)
            {
                throw new TransferInterruptedException("the database was packed");
            }
            for (var left = reader.ReadArrayHeader(); left > 0; left--)
            {
                reader.ReadArrayHeader();
                var oid = reader.ReadOptionalNumber();
                var data = reader.TryReadNil() ? default(ReadOnlyMemory<byte>?) : reader.ReadBinary();
                _writer.Add(new FileRecord(oid, data, reader.ReadOptionalNumber()));
                blobBytes += reader.ReadBoolean() ? CopyBlob(client, oid, transaction.Tid) : 0;
            }
            (tid, place) = (transaction.Tid, reader.ReadInt32());
            if (place == 0)
            {
                _writer.End();
                tid++;
                complete++;
            }
        }
        copy.Add(complete, _writer.Length - before + blobBytes);
        return count == 0 && place != 0 ? throw new TransferInterruptedException("the database was packed") : count > 0;
    }

    private long CopyBlob(ZeoClient client, ulong oid, ulong tid)
    {
        if (blobs is null)
        {
            throw new UserErrorException(
                "the database has blobs; name a directory for them with --blob-dir", SynodCommandLine.ExitCodeFailure);
        }
        var path = blobs.PathOf(oid, tid);
        PrivateFiles.CreateDirectory(Path.GetDirectoryName(path)!);

        // A file of an earlier run is replaced only by a complete one.
        var unfinished = path + ".part";
        if (Download(client, oid, tid, unfinished) is not { } bytes)
        {
            MissingBlobs++; // It was packed since.
            File.Delete(unfinished);
            return 0;
        }
        HeldFiles.Move(unfinished, path);
        return bytes;
    }

    /// <summary>Returns the size, or null if the database lacks the blob.</summary>
    private static long? Download(ZeoClient client, ulong oid, ulong tid, string path)
    {
        using var stream = PrivateFiles.Open(path, FileMode.Create);
        try
        {
            client.Ask(
                "sendBlob", 2,
                (ref MessagePackWriter writer) =>
                {
                    writer.WriteNumber(oid);
                    writer.WriteNumber(tid);
                },
                (name, arguments) =>
                {
                    if (name == "receiveBlobChunk")
                    {
                        var reader = new MessagePackReader(arguments);
                        reader.ReadArrayHeader();
                        reader.Skip();
                        reader.Skip();
                        stream.Write(reader.ReadBinary());
                    }
                });
        }
        catch (ZeoErrorException e) when (e.IsMissing)
        {
            return null;
        }
        return stream.Length;
    }

    private static FileTransaction ReadInfo(ref MessagePackReader reader)
    {
        var tid = reader.ReadOptionalNumber();
        var status = (byte)(reader.ReadString() is [var one] ? one : ' ');
        var (user, description) = (reader.ReadBinary(), reader.ReadBinary());
        return new FileTransaction(tid, status, user, description, ExtensionMap.Read(ref reader));
    }

    private static ulong FirstFrom(ZeoClient client, ulong tid)
    {
        var reader = new MessagePackReader(AskFrom(client, tid, 0));
        return reader.ReadArrayHeader() > 0 && reader.ReadArrayHeader() > 0 ? reader.ReadOptionalNumber() : 0;
    }

    private static ReadOnlyMemory<byte> AskFrom(ZeoClient client, ulong tid, int place) =>
        client.Ask("copyTransactions", 2, (ref MessagePackWriter writer) =>
        {
            writer.WriteNumber(tid);
            writer.WriteInt64(place);
        });
}
