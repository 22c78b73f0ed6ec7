using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Synod.Blobs.Chunks;
using Synod.Storage.Disks;

namespace Synod.Node.Stores.Blobs.Files;

/// <summary>
/// The packs in a directory, and the index of their chunks. One thread writes; any thread may read and remove. A
/// removed chunk stays on the disk until its pack is written again. If a crash comes first, the next pass deletes it.
/// See decision 0019.
/// </summary>
internal sealed class ChunkPacks
{
    private readonly IFileSystem _files;
    private readonly string _directory;
    private readonly ILogger _log;
    private readonly Action<long>? _grown;
    private readonly Lock _gate = new();
    private readonly Dictionary<ChunkId, ChunkPack> _index = [];

    /// <summary>The packs with bytes that the index does not name.</summary>
    private readonly HashSet<ChunkPack> _outdated = [];
    private readonly ConcurrentQueue<ChunkPack> _unread;
    private readonly ConcurrentQueue<ChunkPack> _unreadable = new();
    private readonly TaskCompletionSource _loaded = new();
    private int _loading;
    private ulong _lastNumber;

    /// <summary>
    /// Lists the packs. Reads wait until <see cref="Load()"/> has run. The action gets each change of their bytes.
    /// </summary>
    public ChunkPacks(IFileSystem files, string directory, ILogger log, Action<long>? grown = null)
    {
        (_files, _directory, _log, _grown) = (files, directory, log, grown);
        files.CreateDirectory(directory);
        _files.Delete(Path.Combine(directory, ChunkFile.Unfinished));
        _files.SyncDirectory(directory); // A killed process may have renamed a pack without a sync.
        _unread = new(OnDisk());
        (_loading, _lastNumber) = (_unread.Count, _unread.Select(static pack => pack.Number).DefaultIfEmpty().Max());
        if (_loading == 0)
        {
            _loaded.SetResult();
        }
    }

    public bool AreAllLoaded => _unreadable.IsEmpty;

    public bool Contains(ChunkId id) => PackOf(id) is not null;

    /// <summary>Adds the chunks of all packs to the index. Several threads can share this work.</summary>
    public void Load()
    {
        while (_unread.TryDequeue(out var pack))
        {
            Load(pack);
            if (Interlocked.Decrement(ref _loading) == 0)
            {
                _loaded.SetResult();
            }
        }
    }

    /// <summary>
    /// Lists the chunks, after another attempt to load the packs that could not be read. It forgets those whose pack is
    /// gone, so that the pass copies them.
    /// </summary>
    public List<ChunkId> List()
    {
        AwaitIndex();
        for (var left = _unreadable.Count; left > 0 && _unreadable.TryDequeue(out var pack); left--)
        {
            Load(pack);
        }
        HashSet<ChunkPack> lost;
        lock (_gate)
        {
            lost = [.. _index.Values];
        }
        lost.ExceptWith(OnDisk()); // A rewrite deletes a pack only after its readable chunks have moved.
        lock (_gate)
        {
            foreach (var (id, _) in _index.Where(entry => lost.Count > 0 && lost.Contains(entry.Value)))
            {
                _index.Remove(id);
            }
            return [.. _index.Keys];
        }
    }

    /// <summary>Returns null if no pack has an intact copy.</summary>
    public ReadOnlyMemory<byte>? Read(ChunkId id)
    {
        while (PackOf(id) is { } pack)
        {
            using var file = TryOpen(pack);
            if (file is not null && pack.ReadTable(file).Find(entry => entry.Id == id) is { Length: > 0 } found
                && found.Read(file) is var chunk && chunk.Checksum == ChunkFile.ChecksumOf(id, chunk.Content))
            {
                return chunk.Content;
            }
            if (PackOf(id) == pack) // Otherwise the writer has replaced the pack meanwhile.
            {
                _log.ChunkDamaged($"{id} in {PathOf(pack)}");
                break;
            }
        }
        return null;
    }

    public void Remove(ChunkId id)
    {
        lock (_gate)
        {
            if (_index.Remove(id, out var pack))
            {
                _outdated.Add(pack);
            }
        }
    }

    /// <summary>Stores chunks that no pack has.</summary>
    public void Add(IReadOnlyList<PackedChunk> chunks)
    {
        var pack = Write(chunks);
        Enter(pack, chunks.Select(static chunk => chunk.Id));
    }

    /// <summary>Returns the packs that need <see cref="Rewrite"/>, and forgets them.</summary>
    public List<ChunkPack> TakeOutdated()
    {
        lock (_gate)
        {
            List<ChunkPack> packs = [.. _outdated];
            _outdated.Clear();
            return packs;
        }
    }

    /// <summary>Replaces a pack with one that has only the chunks of the index. Damaged ones stay damaged.</summary>
    public void Rewrite(ChunkPack old)
    {
        List<PackedChunk> kept;
        long length;
        using (var file = TryOpen(old))
        {
            length = file?.Length ?? 0;
            kept = file is null ? [] : [.. old.ReadTable(file)
                .Where(entry => PackOf(entry.Id) == old).Select(entry => entry.Read(file))];
        }
        if (kept.Count > 0)
        {
            var pack = Write(kept);
            lock (_gate)
            {
                foreach (var chunk in kept)
                {
                    if (_index.GetValueOrDefault(chunk.Id) == old)
                    {
                        _index[chunk.Id] = pack;
                    }
                    else
                    {
                        _outdated.Add(pack);
                    }
                }
            }
        }
        _files.Delete(PathOf(old));
        _grown?.Invoke(-length);
    }

    private void Load(ChunkPack pack)
    {
        var entries = ChunkFile.Guarded(_log, () =>
        {
            using var file = TryOpen(pack);
            return file is null ? [] : pack.ReadTable(file);
        });
        if (entries is null)
        {
            _unreadable.Enqueue(pack);
            return;
        }
        if (entries.Count < pack.Count)
        {
            _log.PackDamaged(PathOf(pack), pack.Count - entries.Count);
        }
        Enter(pack, entries.Select(static entry => entry.Id));
    }

    /// <summary>
    /// A stop before the end of a rewrite can leave a chunk in two packs. The index keeps the newer one, because the
    /// older copy may be a damaged one that was deleted.
    /// </summary>
    private void Enter(ChunkPack pack, IEnumerable<ChunkId> ids)
    {
        lock (_gate)
        {
            var entered = 0;
            foreach (var id in ids)
            {
                if (_index.GetValueOrDefault(id) is { } other)
                {
                    if (other.Number >= pack.Number)
                    {
                        continue;
                    }
                    _outdated.Add(other);
                }
                _index[id] = pack;
                entered++;
            }
            if (entered < pack.Count)
            {
                _outdated.Add(pack);
            }
        }
    }

    private ChunkPack Write(IReadOnlyList<PackedChunk> chunks)
    {
        var pack = new ChunkPack(++_lastNumber, chunks.Count);
        var parts = ChunkPack.PartsOf(chunks);
        ChunkFile.Create(_files, PathOf(pack), parts);
        _grown?.Invoke(parts.Sum(static part => part.Length));
        try
        {
            _files.SyncDirectory(_directory);
        }
        catch (IOException)
        {
            Enter(pack, []); // Otherwise the file would keep its space until the next start.
            throw;
        }
        return pack;
    }

    private IEnumerable<ChunkPack> OnDisk() => _files.FilesIn(_directory).Select(ChunkPack.Parse).OfType<ChunkPack>();

    private ChunkPack? PackOf(ChunkId id)
    {
        AwaitIndex();
        lock (_gate)
        {
            return _index.GetValueOrDefault(id);
        }
    }

    private string PathOf(ChunkPack pack) => Path.Combine(_directory, pack.Name);

    private IOpenFile? TryOpen(ChunkPack pack) => _files.TryOpen(PathOf(pack));

    /// <summary>Helps to load the packs, and waits for those that other threads have taken.</summary>
    private void AwaitIndex()
    {
        Load();
        _loaded.Task.Wait();
    }
}
