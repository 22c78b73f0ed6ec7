using Synod.Storage.Disks;

namespace Synod.Simulation.Disk;

/// <summary>What a crash does to the sectors of a write that was under way.</summary>
internal enum TornWrite
{
    /// <summary>Each sector at random: old, new, or garbage.</summary>
    Random,

    /// <summary>Nothing of it arrived.</summary>
    Nothing,

    /// <summary>All of it arrived.</summary>
    Everything,

    /// <summary>The first sectors arrived: <see cref="SimulatedMedium.TornAtSector"/> of them.</summary>
    Prefix,

    /// <summary>All arrived but sector <see cref="SimulatedMedium.TornAtSector"/>.</summary>
    AllButOne,

    /// <summary>
    /// Sector <see cref="SimulatedMedium.TornAtSector"/> is garbage, those before it arrived, those after did not.
    /// </summary>
    OneGarbage,
}

/// <summary>
/// What one node's disk holds, apart from who holds it: it outlives crashes. Every file has two images: what reads show
/// (the cache) and what a loss of power leaves (the medium). All chance comes from the draws handed in.
/// </summary>
/// <param name="draw">Random 64-bit draws from the world's seed.</param>
internal sealed partial class SimulatedMedium(Func<ulong> draw)
{
    /// <summary>What is written whole or not at all.</summary>
    public const int SectorBytes = 512;

    private readonly record struct Range(string Name, long Offset, byte[] Bytes, bool IsSettled = false);

    private sealed record Image(FileImage Cache, FileImage Medium);

    private readonly SortedList<string, Image> _files = new(StringComparer.Ordinal);
    private readonly List<SimulatedDisk> _disks = [];
    private readonly List<Range> _unsynced = [];
    private readonly List<Range> _forgotten = [];

    /// <summary>How many bytes all files may have together; a file that finds no room is refused.</summary>
    public long CapacityBytes { get; set; } = long.MaxValue;

    /// <summary>What a crash does to writes under way.</summary>
    public TornWrite Torn { get; set; } = TornWrite.Random;

    /// <summary>For the manners of tearing that name a sector.</summary>
    public int TornAtSector { get; set; }

    /// <summary>A planted bug: syncs do nothing, and say they did.</summary>
    public bool SyncsAreLies { get; set; }

    /// <summary>The file that the node writes without syncs.</summary>
    public SimulatedUnsyncedFile Unsynced { get; private init; } = new();

    /// <summary>Names of all files.</summary>
    public IReadOnlyList<string> Names => [.. _files.Keys];

    /// <summary>Bytes of all files together.</summary>
    public long UsedBytes =>
        _files.Values.Sum(static image => image.Cache.Length)
        + _unfinished.Values.Sum(static file => file.Length);

    /// <summary>Decides whether a request of any handle fails; null while the medium works.</summary>
    internal Func<DiskRequest, DiskFault>? WriteFaultOf { get; set; }

    /// <summary>Gives the error of a read of a file, or null.</summary>
    internal Func<string, IOException?>? ReadErrorOf { get; set; }

    /// <summary>Gets the name, offset and length of each write that a sync has brought to the medium.</summary>
    internal Action<string, long, long>? Synced { get; set; }

    /// <summary>A handle for one actor. Handles opened before a crash are dead after it.</summary>
    public SimulatedDisk Open()
    {
        var disk = new SimulatedDisk(this);
        _disks.Add(disk);
        return disk;
    }

    /// <summary>
    /// The machine loses power: what was not synced is lost, and the sectors of writes under way are torn.
    /// </summary>
    public void LosePower()
    {
        EndHandles();
        Unsynced.LosePower();
        foreach (var range in _unsynced)
        {
            Tear(_files[range.Name].Medium, range, garbage: true);
        }
        foreach (var range in _unsynced.Concat(_forgotten))
        {
            Copy(_files[range.Name].Medium, _files[range.Name].Cache, range);
        }
        _unsynced.Clear();
        _forgotten.Clear();
    }

    /// <summary>
    /// Only the process dies: its writes under way stop in the middle, and what reached the cache stays readable, but
    /// unsynced: a later loss of power can still take it.
    /// </summary>
    public void KillProcess()
    {
        EndHandles();
        Unsynced.KillProcess();
        foreach (var range in _unsynced)
        {
            Copy(_files[range.Name].Medium, _files[range.Name].Cache, range);
        }
        for (var i = 0; i < _unsynced.Count; i++)
        {
            var range = _unsynced[i];
            var image = _files[range.Name];
            if (range.IsSettled)
            {
                // An earlier process left this in the cache; the death of a later one does not touch it.
                image.Cache.Write(range.Offset, range.Bytes);
                continue;
            }
            Tear(image.Cache, range, garbage: false);
            var left = image.Cache.ToArray(range.Offset, range.Bytes.Length);
            _unsynced[i] = range with { Bytes = left, IsSettled = true };
        }
    }

    /// <summary>The present image of a file, for tests.</summary>
    public byte[] Snapshot(string name) => Cache(name).ToArray(0, Cache(name).Length);

    /// <summary>Rot: changes bits of one byte on the medium and in what reads show.</summary>
    public void Rot(string name, long offset, byte bits)
    {
        foreach (var image in (FileImage[])[_files[name].Cache, _files[name].Medium])
        {
            var rotten = image.ToArray(offset, 1);
            rotten[0] ^= bits;
            image.Write(offset, rotten);
        }
    }

    /// <summary>A file loses its end without anybody having asked.</summary>
    public void Cut(string name, int length)
    {
        var image = _files[name];
        _files[name] = new Image(
            new FileImage(image.Cache.ToArray(0, length)), new FileImage(image.Medium.ToArray(0, length)));
        // Otherwise the next crash would replay these writes beyond the new end.
        foreach (var ranges in new[] { _unsynced, _forgotten })
        {
            ranges.RemoveAll(range => range.Name == name && range.Offset >= length);
            for (var i = 0; i < ranges.Count; i++)
            {
                var range = ranges[i];
                if (range.Name == name && range.Offset + range.Bytes.Length > length)
                {
                    ranges[i] = range with { Bytes = range.Bytes[..(int)(length - range.Offset)] };
                }
            }
        }
    }

    /// <summary>A file vanishes without anybody having asked.</summary>
    public void Lose(string name) => Remove(name);

    /// <summary>An independent copy with the same files, to try several fates from one point.</summary>
    public SimulatedMedium Clone()
    {
        var copy = new SimulatedMedium(draw)
        {
            CapacityBytes = CapacityBytes,
            Torn = Torn,
            TornAtSector = TornAtSector,
            Unsynced = Unsynced.Clone(),
        };
        foreach (var (name, image) in _files)
        {
            copy._files[name] = new Image(image.Cache.Clone(), image.Medium.Clone());
        }
        copy._unsynced.AddRange(_unsynced);
        copy._forgotten.AddRange(_forgotten);
        return copy;
    }

    internal bool HasRoomFor(long bytes) => CapacityBytes == long.MaxValue || UsedBytes + bytes <= CapacityBytes;

    internal bool Exists(string name) => _files.ContainsKey(name);

    internal FileImage Cache(string name) =>
        _files.TryGetValue(name, out var image) ? image.Cache : throw new FileNotFoundException($"No file {name}");

    internal bool HasUnsynced(string name) => _unsynced.Exists(range => range.Name == name);

    internal FileImage Durable(string name) => _files[name].Medium;

    internal void WriteCache(string name, long offset, ReadOnlySpan<byte> bytes)
    {
        var range = new Range(name, offset, bytes.ToArray());
        _files[name].Cache.Write(offset, range.Bytes);
        _unsynced.Add(range);
    }

    /// <summary>All that is dirty of a file reaches the medium.</summary>
    internal void Sync(string name)
    {
        if (SyncsAreLies)
        {
            return;
        }
        for (var i = _unsynced.Count - 1; i >= 0; i--)
        {
            if (_unsynced[i].Name == name && _files[name] is var image)
            {
                Copy(image.Cache, image.Medium, _unsynced[i]);
                Synced?.Invoke(name, _unsynced[i].Offset, _unsynced[i].Bytes.Length);
                _unsynced.RemoveAt(i);
            }
        }
    }

    /// <summary>The kernel forgets that a file's pages are dirty: they read back, and are never written.</summary>
    internal void ForgetDirty(string name)
    {
        _forgotten.AddRange(_unsynced.Where(range => range.Name == name));
        _unsynced.RemoveAll(range => range.Name == name);
    }

    internal void PutWhole(string name, FileImage image)
    {
        Remove(name);
        _files[name] = new Image(image, image.Clone());
    }

    internal void Remove(string name)
    {
        _unsynced.RemoveAll(range => range.Name == name);
        _forgotten.RemoveAll(range => range.Name == name);
        _files.Remove(name);
    }

    private void EndHandles()
    {
        foreach (var disk in _disks)
        {
            disk.Die();
        }
        _disks.Clear();
        _unfinished.Clear(); // who opens the directory next removes them
    }

    private static void Copy(FileImage from, FileImage to, in Range range) =>
        to.CopyFrom(from, range.Offset, range.Bytes.Length);

    private void Tear(FileImage image, in Range range, bool garbage)
    {
        var sector = 0;
        for (var at = 0; at < range.Bytes.Length; sector++)
        {
            var place = range.Offset + at;
            var length = (int)Math.Min(range.Bytes.Length - at, SectorBytes - place % SectorBytes);
            var fate = FateOf(sector);
            if (fate == 2 && garbage)
            {
                // The whole sector is being written: nothing that stands in it can be trusted.
                var begin = place / SectorBytes * SectorBytes;
                var noise = new byte[Math.Min(SectorBytes, image.Length - begin)];
                Array.Fill(noise, (byte)(draw() | 1));
                image.Write(begin, noise);
            }
            else if (fate > 0)
            {
                image.Write(place, range.Bytes.AsMemory(at, length));
            }
            at += length;
        }
    }

    /// <summary>0: the old content, 1: the new, 2: garbage.</summary>
    private int FateOf(int sector) => Torn switch
    {
        TornWrite.Nothing => 0,
        TornWrite.Everything => 1,
        TornWrite.Prefix => sector < TornAtSector ? 1 : 0,
        TornWrite.AllButOne => sector == TornAtSector ? 0 : 1,
        TornWrite.OneGarbage => sector < TornAtSector ? 1 : sector == TornAtSector ? 2 : 0,
        _ => (int)(draw() % 3),
    };
}
