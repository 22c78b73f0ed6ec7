using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;
using Synod.Hosting.Backup;
using Synod.KeyValue.Archives;
using Synod.Server.CommandLine;
using Synod.Storage.Bolt;

namespace Synod.Server.Archives;

/// <summary>Reads a saved snapshot of etcd or Synod, also in the format of earlier versions of Synod.</summary>
internal static class ArchiveFile
{
    private const int ReadBytes = 256 << 10;
    private const int StartBytes = 4096;

    /// <summary>In every format the length without the hash is a multiple of this.</summary>
    private const int UnitBytes = 512;

    private const string SkipHint = "; --skip-hash-check restores it anyway";

    /// <summary>Reads the whole file.</summary>
    /// <param name="file">The path.</param>
    /// <param name="hashRule">Whether the file must end with its hash.</param>
    /// <param name="restore">Called while the file is open, because only then the state can be restored.</param>
    /// <exception cref="UserErrorException">The file cannot be read, or is no intact snapshot.</exception>
    public static SavedSnapshot Read(string file, HashRule hashRule, Action<RestorableState>? restore = null)
    {
        try
        {
            if (Directory.Exists(file))
            {
                throw Refused(file,
                    "it is a directory; the database of etcd is the file member/snap/db in its data directory");
            }
            using var stream = File.OpenRead(file);
            if (!stream.CanSeek)
            {
                throw Refused(file, "it is a pipe; save its content to a file first");
            }
            var handle = stream.SafeFileHandle;
            var length = stream.Length;
            var start = new byte[Math.Min(StartBytes, length)];
            ReadExactly(handle, 0, start);
            var snapshot = BoltFile.IsOne(start) ? ReadEtcd(file, handle, length, hashRule)
                : SnapshotArchive.IsOne(start) ? ReadChunks(file, handle, length)
                : throw Refused(file, NameOf(start));
            restore?.Invoke(snapshot.State);
            return snapshot;
        }
        catch (BoltDamageException e)
        {
            throw Refused(file, e.Message);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new UserErrorException($"there is no file {file}", SynodCommandLine.ExitCodeFailure);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Refused(file, e.Message);
        }
    }

    private static SavedSnapshot ReadEtcd(string file, SafeFileHandle handle, long length, HashRule hashRule)
    {
        var hasHash = length % UnitBytes == SHA256.HashSizeInBytes;
        var database = hasHash ? length - SHA256.HashSizeInBytes : length;
        if (!hasHash && hashRule == HashRule.Required)
        {
            throw Refused(file,
                "it has no hash at its end: it is a copy of etcd's member/snap/db, or it is incomplete" + SkipHint);
        }
        if (hasHash && hashRule != HashRule.Ignored
            && !HashAtEnd(handle, database).SequenceEqual(HashOf(handle, database, null)))
        {
            throw Refused(file,
                "it does not match the hash at its end" + (hashRule == HashRule.Required ? SkipHint : ""));
        }
        var reader = new EtcdSnapshotReader(
            new BoltFile((offset, into) => ReadExactly(handle, offset, into), database), keepsValues: false);
        return new SavedSnapshot("etcd", reader.State, length, reader.Checksum(), hasHash);
    }

    private static SavedSnapshot ReadChunks(string file, SafeFileHandle handle, long length)
    {
        var rest = length - SHA256.HashSizeInBytes;
        if (rest <= 0 || rest % UnitBytes != 0)
        {
            throw Refused(file, "its length is wrong, so it is incomplete");
        }
        var archive = new SnapshotArchive();
        var hash = HashOf(handle, rest, archive);
        if (!HashAtEnd(handle, rest).SequenceEqual(hash))
        {
            throw Refused(file, "it does not match the hash at its end");
        }
        return archive.End() is { } error
            ? throw Refused(file, error)
            : new SavedSnapshot(
                "synod", archive.State(), length, System.Buffers.Binary.
                BinaryPrimitives.ReadUInt32BigEndian(hash),
                HasHash: true);
    }

    private static byte[] HashOf(SafeFileHandle handle, long length, SnapshotArchive? archive)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[ReadBytes];
        for (var at = 0L; at < length;)
        {
            var piece = buffer.AsSpan(0, (int)Math.Min(buffer.Length, length - at));
            ReadExactly(handle, at, piece);
            hash.AppendData(piece);
            archive?.Take(piece);
            at += piece.Length;
        }
        return hash.GetHashAndReset();
    }

    private static byte[] HashAtEnd(SafeFileHandle handle, long offset)
    {
        var hash = new byte[SHA256.HashSizeInBytes];
        ReadExactly(handle, offset, hash);
        return hash;
    }

    private static void ReadExactly(SafeFileHandle handle, long offset, Span<byte> into)
    {
        while (!into.IsEmpty)
        {
            var count = RandomAccess.Read(handle, into, offset);
            if (count == 0)
            {
                throw new EndOfStreamException("it ends too early");
            }
            into = into[count..];
            offset += count;
        }
    }

    private static string NameOf(ReadOnlySpan<byte> start) => start switch
    {
        [] => "it is empty",
        [0x1F, 0x8B, ..] => "it is compressed; unpack it with gunzip first",
        [0x28, 0xB5, 0x2F, 0xFD, ..] => "it is compressed; unpack it with unzstd first",
        _ when BackupFile.IsOne(start) => "it is a backup; use synod backup verify or synod restore",
        _ => "its format is unknown, or its first page is damaged",
    };

    private static UserErrorException Refused(string file, string why) =>
        new($"{file} is not a snapshot that can be used: {why}", SynodCommandLine.ExitCodeFailure);
}
