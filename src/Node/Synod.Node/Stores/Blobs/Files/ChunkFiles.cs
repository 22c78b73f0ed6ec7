using System.Buffers.Binary;
using Microsoft.Extensions.Logging;
using Synod.Blobs.Chunks;
using Synod.Blobs.Placement;
using Synod.Contracts.Memory;
using Synod.Node.Machines;
using Synod.Storage.Disks;

namespace Synod.Node.Stores.Blobs.Files;

/// <summary>
/// One file for each chunk: the content, followed by a CRC-32C of address and content. Short chunks that arrive
/// together share a pack instead. Each directory belongs to one thread, so a deletion never overtakes a later write.
/// </summary>
internal sealed class ChunkFiles : IChunkDisk, IDisposable
{
    private const int Threads = 16;
    private const int Directories = 64;
    private const string PacksName = "packs";

    private readonly IFileSystem _files;
    private readonly string _root;
    private readonly Func<long> _metadataBytes;
    private readonly ILogger _log;
    private readonly List<FileWorker> _workers = [];
    private readonly ChunkPacks _packs;
    private readonly PackWriter? _packWriter;
    private readonly long? _bytesMax;
    private readonly List<DirectoryProbe> _probes;
    private readonly RecentReads _reads = new();

    /// <summary>The directory of the packs is the last one.</summary>
    private readonly ChunkUsage _usage = new(Directories + 1);

    /// <summary>For each directory. A killed process may have renamed without a sync, so it begins false.</summary>
    private readonly bool[] _areNamesDurable = new bool[Directories];

    /// <summary>After one unreadable chunk, the name of a file no longer proves a copy.</summary>
    private volatile bool _hasShownDamage;

    /// <param name="machine">Has the files and the threads.</param>
    /// <param name="root">The directory.</param>
    /// <param name="metadataBytes">See <see cref="ChunkReserve"/>.</param>
    /// <param name="log">Gets the errors.</param>
    /// <param name="failed">Gets an exception that does not come from the disk.</param>
    /// <param name="writesPacks">Whether short chunks that arrive together share a file.</param>
    /// <param name="bytesMax">The most bytes of chunks; null for all that the disk takes.</param>
    public ChunkFiles(
        Machine machine, string root, Func<long> metadataBytes, ILogger log, Action<IActor, Exception> failed,
        bool writesPacks = false, long? bytesMax = null)
    {
        (_files, _root, _metadataBytes, _log, _bytesMax) = (machine.Files, root, metadataBytes, log, bytesMax);
        for (var number = 0; number < Directories; number++)
        {
            _files.CreateDirectory(DirectoryOf(number));
            _files.Delete(Path.Combine(DirectoryOf(number), ChunkFile.Unfinished));
        }
        _packs = new ChunkPacks(_files, DirectoryOf(Directories), log, bytes => _usage.Add(Directories, bytes));
        _probes =
            [.. Enumerable.Range(0, Directories + 1).Select(at => new DirectoryProbe(_files, DirectoryOf(at), log))];
        _probes.ForEach(static probe => probe.DeleteLeftover());
        _files.SyncDirectory(root);
        for (var i = 0; i < Threads; i++)
        {
            _workers.Add(new FileWorker(machine, failed));
            _workers[i].TryAdd(_packs.Load);
        }
        var singles = new SingleChunks(Exists, KeepSingle, HasRoomFor);
        _packWriter = writesPacks ? new PackWriter(machine, _packs, singles, log, failed) : null;
        if (bytesMax is not null)
        {
            BeginMeasurement();
        }
    }

    /// <summary>The free bytes that <see cref="HasRoom"/> needs.</summary>
    public long FreeBytesMin => ChunkReserve.FreeBytesMin(_metadataBytes(), ChunkId.ContentBytesMax);

    /// <summary>Whether the disk takes a further chunk of any length. Any thread may read it.</summary>
    public bool HasRoom
    {
        get
        {
            try
            {
                return HasRoomFor(ChunkId.ContentBytesMax);
            }
            catch (Exception e) when (DiskErrors.IsFailure(e))
            {
                return false; // Each write fails in the same way, and logs the reason.
            }
        }
    }

    /// <summary>See <see cref="Synod.Blobs.BlobEnvironment.WasListingComplete"/>.</summary>
    public bool WasListingComplete { get; private set; }

    /// <summary>Returns null until the files are measured, and while the disk fails. Any thread may call it.</summary>
    public ChunkSpace? MeasureSpace()
    {
        BeginMeasurement();
        return _usage.Bytes is not { } used ? null : ChunkFile.Guarded<ChunkSpace?>(_log, () => new(used, Math.Min(
            _files.SpaceOf(_root).FreeBytes - ChunkReserve.FreeBytesMin(_metadataBytes(), 0),
            _bytesMax - used ?? long.MaxValue)));
    }

    public Task<ReadOnlyMemory<byte>?> ReadAsync(ChunkId id) => RunAsync(NumberOf(id), () => Read(id));

    public Task<ChunkStatus> KeepAsync(ChunkId id, ReadOnlyMemory<byte> content)
    {
        // Callers do not continue on these threads, because other chunks wait for them.
        var end = new TaskCompletionSource<ChunkStatus>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (content.Length is 0 or > ChunkPack.ChunkBytesMax
            || _packWriter?.TryKeep(id, content, Finish) != true)
        {
            KeepSingle(id, content, Finish);
        }
        return end.Task;

        void Finish(ChunkStatus status)
        {
            if (status == ChunkStatus.Failed)
            {
                _probes[NumberOf(id)].Doubt();
                _probes[Directories].Doubt();
            }
            end.SetResult(status);
        }
    }

    public Task<ChunkStatus> FindAsync(ChunkId id) => RunAsync(NumberOf(id), () =>
    {
        SyncNames(NumberOf(id));
        var isFound = _hasShownDamage ? IsIntact(id) : Exists(id);
        return isFound ? ChunkStatus.Done : ChunkStatus.Missing;
    });

    public Task<ChunkStatus> DeleteAsync(ChunkId id)
    {
        _packs.Remove(id); // Not on the directory's thread, where it could remove the copy of a later write.
        return RunAsync(NumberOf(id), () =>
        {
            var length = _usage.IsWanted ? ChunkFile.LengthOf(_files, PathOf(id)) : 0;
            _files.Delete(PathOf(id));
            _usage.Add(NumberOf(id), -length);
            return ChunkStatus.Done;
        });
    }

    /// <summary>See <see cref="Synod.Blobs.BlobEnvironment.FreeDeletedSpace"/>.</summary>
    public Task FreeDeletedSpaceAsync() => _packWriter?.RewriteOutdatedAsync() ?? Task.CompletedTask;

    public async Task<IReadOnlyList<ChunkId>> ListAsync()
    {
        var packed = await RunAsync(0, _packs.List);
        var (all, isComplete) = (packed ?? [], packed is not null && _packs.AreAllLoaded);
        for (var number = 0; number < Directories; number++)
        {
            var directory = DirectoryOf(number);
            var singles = await RunAsync(number, () => List(directory));
            all.AddRange(singles ?? []);
            isComplete &= singles is not null;
        }
        WasListingComplete = isComplete;
        await (_usage.IsWanted ? MeasureAsync() : Task.CompletedTask);
        return all;
    }

    /// <summary>Passes the queue of each thread, and syncs at least one file. A full disk has its own report.</summary>
    public async Task<bool> ProbeAsync()
    {
        _probes[0].Doubt();
        var probes = HasRoom ? _probes : [];
        var steps = Enumerable.Range(0, Threads).Select(thread => RunAsync(
            thread, () => probes.Where((_, at) => at % Threads == thread).All(static probe => probe.Run()))).ToList();
        if (_packWriter is not null)
        {
            steps.Add(_packWriter.AwaitTurnAsync());
        }
        var haveSucceeded = true;
        foreach (var step in steps)
        {
            haveSucceeded &= await step;
        }
        return haveSucceeded;
    }

    /// <summary>Waits for the threads, so that no deletion runs after the directory is unlocked.</summary>
    public void Dispose()
    {
        _packWriter?.Dispose();
        _workers.ForEach(static worker => worker.Dispose());
    }

    private void BeginMeasurement()
    {
        if (_usage.Want())
        {
            _ = MeasureAsync();
        }
    }

    /// <summary>Each directory is measured on its own thread, so no write of a single chunk counts twice.</summary>
    private async Task MeasureAsync()
    {
        await Task.WhenAll(Enumerable.Range(0, Directories + 1).Select(async number => await RunAsync(number, () =>
        {
            _usage.Set(number, _files.BytesBelow(DirectoryOf(number)));
            return true;
        })));
        _usage.IsMeasured = true;
    }

    private List<ChunkId> List(string directory)
    {
        _files.SyncDirectory(directory);
        return
        [
            .. _files.FilesIn(directory)
                .Where(static name => name.Length == 2 * ChunkId.Bytes && name.All(char.IsAsciiHexDigitLower))
                .Select(static name => ChunkId.Read(Convert.FromHexString(name))),
        ];
    }

    /// <summary>The page cache costs more than the disk for such a chunk, unless it is read several times.</summary>
    private static bool IsLong(long bytes) => bytes > ChunkPack.ChunkBytesMax;

    private static int NumberOf(ChunkId id) => (int)(id.Low % Directories);

    private static byte[] ChecksumOf(ChunkId id, ReadOnlyMemory<byte> content)
    {
        var checksum = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(checksum, ChunkFile.ChecksumOf(id, content));
        return checksum;
    }

    private string DirectoryOf(int number) => Path.Combine(_root, number == Directories ? PacksName : $"{number:x2}");

    private string PathOf(ChunkId id) => Path.Combine(DirectoryOf(NumberOf(id)), id.ToString());

    private void KeepSingle(ChunkId id, ReadOnlyMemory<byte> content, Action<ChunkStatus> done) =>
        Run(NumberOf(id), done, () =>
        {
            var status = IsIntact(id) ? ChunkStatus.Done : content.IsEmpty ? ChunkStatus.Missing : Write(id, content);
            SyncNames(NumberOf(id));
            return status;
        });

    private void SyncNames(int directory)
    {
        if (!_areNamesDurable[directory])
        {
            _files.SyncDirectory(DirectoryOf(directory));
            _areNamesDurable[directory] = true;
        }
    }

    private bool Exists(ChunkId id) => _packs.Contains(id) || _files.FileExists(PathOf(id));

    private bool IsIntact(ChunkId id)
    {
        var content = Read(id);
        LentMemory.Release(content.GetValueOrDefault());
        return content is not null;
    }

    /// <summary>
    /// An unreadable copy counts as missing, so that a good one can replace it. That one has its own file.
    /// </summary>
    private ReadOnlyMemory<byte>? Read(ChunkId id)
    {
        if (!ChunkFile.Guarded(_log, () => Exists(id)))
        {
            return null;
        }
        var content = ChunkFile.Guarded(_log, () => ReadSingle(id)) ?? ChunkFile.Guarded(_log, () => _packs.Read(id));
        if (content is null)
        {
            _hasShownDamage = true;
        }
        return content;
    }

    private ReadOnlyMemory<byte>? ReadSingle(ChunkId id)
    {
        var path = PathOf(id);
        using var file = _files.FileExists(path) ? _files.TryOpen(path) : null;
        if (file is null)
        {
            return null;
        }
        if (file.Length - sizeof(uint) is var bytes and > 0 and <= ChunkId.ContentBytesMax)
        {
            var whole = file.ReadStart(
                (int)bytes + sizeof(uint), bypassesCache: IsLong(bytes) && _reads.NoteFirst(id));
            var content = whole[..^sizeof(uint)];
            if (whole.Span.EndsWith(ChecksumOf(id, content)))
            {
                return content;
            }
        }
        _log.ChunkDamaged(path);
        return null;
    }

    private bool HasRoomFor(int bytes) =>
        !(_bytesMax is { } limit && _usage.Bytes + bytes > limit)
            && ChunkReserve.Allows(_files.SpaceOf(_root), _metadataBytes(), bytes);

    private ChunkStatus Write(ChunkId id, ReadOnlyMemory<byte> content)
    {
        if (!HasRoomFor(content.Length))
        {
            return ChunkStatus.NoSpace;
        }
        _areNamesDurable[NumberOf(id)] = false;
        ChunkFile.Create(_files, PathOf(id), [content, ChecksumOf(id, content)], bypassesCache: IsLong(content.Length));
        _usage.Add(NumberOf(id), content.Length + sizeof(uint));
        return ChunkStatus.Done;
    }

    private Task<T?> RunAsync<T>(int directory, Func<T> work)
    {
        var end = new TaskCompletionSource<T?>(TaskCreationOptions.RunContinuationsAsynchronously);
        Run(directory, end.SetResult, work);
        return end.Task;
    }

    /// <summary>The result is the default value after an error, and after the disposal.</summary>
    private void Run<T>(int directory, Action<T?> done, Func<T> work)
    {
        if (!_workers[directory % Threads].TryAdd(() => done(ChunkFile.Guarded(_log, work))))
        {
            done(default);
        }
    }
}
