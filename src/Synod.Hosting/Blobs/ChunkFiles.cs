using System.Buffers.Binary;
using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Synod.Blobs.Chunks;
using Synod.Storage.Disks;

namespace Synod.Hosting.Blobs;

/// <summary>
/// One file for each chunk: the content, followed by a CRC-32C of address and content. Short chunks that arrive
/// together share a pack instead. Each directory belongs to one thread, so a deletion never overtakes a later write.
/// The limits of the callers bound the queues.
/// </summary>
internal sealed class ChunkFiles : IChunkDisk, IDisposable
{
    private const int Threads = 16;
    private const int Directories = 64;
    private const string PacksName = "packs";

    private readonly string _root;
    private readonly Func<long> _metadataBytes;
    private readonly ILogger _log;
    private readonly List<(BlockingCollection<Action> Queue, Thread Thread)> _workers = [];
    private readonly ChunkPacks _packs;
    private readonly PackWriter? _packWriter;
    private bool _isDisposed;

    /// <param name="root">The directory.</param>
    /// <param name="metadataBytes">See <see cref="ChunkReserve"/>.</param>
    /// <param name="log">Gets the errors.</param>
    /// <param name="allowsPacks">Whether the data directory may have packs by now; null if none are written.</param>
    public ChunkFiles(string root, Func<long> metadataBytes, ILogger log, Func<bool>? allowsPacks = null)
    {
        (_root, _metadataBytes, _log) = (root, metadataBytes, log);
        for (var number = 0; number < Directories; number++)
        {
            Directory.CreateDirectory(DirectoryOf(number));
            File.Delete(Path.Combine(DirectoryOf(number), ChunkFile.Unfinished));
        }
        _packs = new ChunkPacks(Path.Combine(root, PacksName), log);
        DirectorySync.Run(root);
        for (var i = 0; i < Threads; i++)
        {
            var queue = new BlockingCollection<Action> { _packs.Load };
            _workers.Add((queue, new Thread(() => Work(queue)) { Name = "chunk-files", IsBackground = true }));
            _workers[i].Thread.Start();
        }
        _packWriter = allowsPacks is null ? null : new PackWriter(_packs, new SingleChunks(
            id => _packs.Contains(id) || File.Exists(PathOf(id)), KeepSingleAsync,
            bytes => HasRoomFor(bytes) && allowsPacks()), log);
    }

    public Task<ReadOnlyMemory<byte>?> ReadAsync(ChunkId id) => ReadAsync(id, default);

    public Task<ReadOnlyMemory<byte>?> ReadAsync(ChunkId id, Memory<byte> buffer) =>
        RunAsync(NumberOf(id), () => Read(id, buffer));

    public Task<ChunkStatus> KeepAsync(ChunkId id, ReadOnlyMemory<byte> content)
    {
        lock (_workers)
        {
            return _packWriter is not null && !_isDisposed && content.Length is > 0 and <= ChunkPack.ChunkBytesMax
                ? _packWriter.KeepAsync(id, content)
                : KeepSingleAsync(id, content);
        }
    }

    public Task<ChunkStatus> DeleteAsync(ChunkId id)
    {
        _packs.Remove(id); // Not on the directory's thread, where it could remove the copy of a later write.
        return RunAsync(NumberOf(id), () =>
        {
            File.Delete(PathOf(id));
            return ChunkStatus.Done;
        });
    }

    public async Task<IReadOnlyList<ChunkId>> ListAsync()
    {
        var all = await RunAsync(0, _packs.List).ConfigureAwait(false) ?? [];
        for (var number = 0; number < Directories; number++)
        {
            var directory = DirectoryOf(number);
            all.AddRange(await RunAsync(number, () => List(directory)).ConfigureAwait(false) ?? []);
        }
        return all;
    }

    /// <summary>Waits for the threads, so that no deletion runs after the directory is unlocked.</summary>
    public void Dispose()
    {
        lock (_workers)
        {
            _isDisposed = true;
        }
        _packWriter?.Dispose();
        foreach (var (queue, thread) in _workers)
        {
            queue.CompleteAdding();
            thread.Join();
            queue.Dispose();
        }
    }

    private static void Work(BlockingCollection<Action> queue)
    {
        foreach (var work in queue.GetConsumingEnumerable())
        {
            work();
        }
    }

    private static List<ChunkId> List(string directory)
    {
        DirectorySync.Run(directory);
        return
        [
            .. Directory.EnumerateFiles(directory).Select(static path => Path.GetFileName(path))
                .Where(static name => name.Length == 2 * ChunkId.Bytes && name.All(char.IsAsciiHexDigitLower))
                .Select(static name => ChunkId.Read(Convert.FromHexString(name))),
        ];
    }

    private static int NumberOf(ChunkId id) => (int)(id.Low % Directories);

    private static byte[] ChecksumOf(ChunkId id, ReadOnlyMemory<byte> content)
    {
        var checksum = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(checksum, ChunkFile.ChecksumOf(id, content));
        return checksum;
    }

    private string DirectoryOf(int number) => Path.Combine(_root, $"{number:x2}");

    private string PathOf(ChunkId id) => Path.Combine(DirectoryOf(NumberOf(id)), id.ToString());

    private Task<ChunkStatus> KeepSingleAsync(ChunkId id, ReadOnlyMemory<byte> content) => RunAsync(NumberOf(id), () =>
    {
        var status = Read(id, default) is not null ? ChunkStatus.Done
            : content.IsEmpty ? ChunkStatus.Missing
            : Write(id, content);
        // An existing file needs this too: a killed process may have renamed it without a sync.
        DirectorySync.Run(DirectoryOf(NumberOf(id)));
        return status;
    });

    /// <summary>
    /// An unreadable copy counts as missing, so that a good one can replace it. That one has its own file.
    /// </summary>
    private ReadOnlyMemory<byte>? Read(ChunkId id, Memory<byte> buffer) =>
        ChunkFile.Guarded(_log, () => ReadSingle(id, buffer)) ?? ChunkFile.Guarded(_log, () => _packs.Read(id, buffer));

    private ReadOnlyMemory<byte>? ReadSingle(ChunkId id, Memory<byte> buffer)
    {
        var file = new FileInfo(PathOf(id));
        if (!file.Exists)
        {
            return null;
        }
        if (file.Length is > sizeof(uint) and <= ChunkId.ContentBytesMax + sizeof(uint))
        {
            var (length, checksum) = ((int)file.Length - sizeof(uint), new byte[sizeof(uint)]);
            var content = length <= buffer.Length ? buffer[..length] : GC.AllocateUninitializedArray<byte>(length);
            using var stream = file.OpenRead();
            stream.ReadExactly(content.Span);
            stream.ReadExactly(checksum);
            if (checksum.AsSpan().SequenceEqual(ChecksumOf(id, content)))
            {
                return content;
            }
        }
        _log.ChunkDamaged(file.FullName);
        return null;
    }

    private bool HasRoomFor(int bytes) => ChunkReserve.Allows(DiskSpace.Of(_root), _metadataBytes(), bytes);

    private ChunkStatus Write(ChunkId id, ReadOnlyMemory<byte> content)
    {
        if (!HasRoomFor(content.Length))
        {
            return ChunkStatus.NoSpace;
        }
        ChunkFile.Create(PathOf(id), file => RandomAccess.Write(file, [content, ChecksumOf(id, content)], 0));
        return ChunkStatus.Done;
    }

    private Task<T?> RunAsync<T>(int directory, Func<T> work)
    {
        var end = new TaskCompletionSource<T?>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_workers)
        {
            if (_isDisposed)
            {
                return Task.FromResult<T?>(default);
            }
            _workers[directory % Threads].Queue.Add(() => end.SetResult(ChunkFile.Guarded(_log, work)));
        }
        return end.Task;
    }
}
