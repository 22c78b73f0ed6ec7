using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Synod.Contracts.Memory;
using Synod.KeyValue.Versions;
using Synod.Paxos;
using Synod.Storage.Values;

namespace Synod.KeyValue.Values;

/// <summary>A file, and how much of it one store still needs.</summary>
internal sealed class FileUse(ValueFile file)
{
    public ValueFile File => file;

    public long LiveBytes { get; set; }

    /// <summary>Whether the <see cref="ValueCollector"/> empties the file.</summary>
    public bool IsCollected { get; set; }
}

/// <summary>
/// The values of all versions. Each begins in memory, and a long one moves to a file later. The version then keeps its
/// <see cref="ValuePlace"/> in the slabs instead. Where a value is has no effect that replicas compare.
/// </summary>
internal sealed class ValueTable(ByteSlabs bytes, VersionTable versions)
{
    private readonly SortedList<uint, FileUse> _uses = [];

    /// <summary>By the number of the version, which is also the offset of its place.</summary>
    private readonly SortedDictionary<uint, DamagedValue> _lost = [];
    private int _filedMin = int.MaxValue;
    private ValueWriter? _writer;
    private ValueCollector? _collector;

    /// <summary>The files; null if all values stay in memory.</summary>
    public ValueFiles? Files { get; private set; }

    /// <summary>The files that have values of this store, in the order of their numbers.</summary>
    public IList<FileUse> Uses => _uses.Values;

    /// <summary>The values of which only length and checksum are left.</summary>
    public IReadOnlyCollection<DamagedValue> Lost => _lost.Values;

    /// <summary>The bytes of the values that are in files.</summary>
    public long FiledBytes { get; private set; }

    /// <summary>The length of the files that have these values.</summary>
    public long FileBytes { get; private set; }

    /// <summary>The bytes that have moved to files since the last snapshot.</summary>
    public long BytesFiledSinceSnapshot { get; set; }

    public static ValuePlace PlaceIn(ReadOnlySpan<byte> block) => MemoryMarshal.Read<ValuePlace>(block);

    /// <summary>Lets an empty store use files.</summary>
    public void Use(ValueFiles files, ValueOptions options)
    {
        Check.That(Files is null && versions.UsedBytes == 0);
        (Files, _filedMin) = (files, Math.Max(options.ValueBytesMin, 1));
        files.Cache.BytesMax = options.CacheBytes;
        files.AcceptsLoss = options.AcceptsLoss;
        bytes.SpareSlabsMax = options.MemoryBytes / ByteSlabs.SlabBytesMax;
        _writer = new ValueWriter(this, versions, files, options);
        _collector = new ValueCollector(this, versions, _writer, options);
    }

    /// <summary>The value of a version. It is valid until the store changes.</summary>
    /// <exception cref="Contracts.StateStorageException">Its file cannot be read.</exception>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlySpan<byte> Of(in VersionRecord record) =>
        record.IsInFile ? Read(in record) : bytes[record.Value];

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int LengthOf(in VersionRecord record) => record.IsInFile ? PlaceOf(in record).Length : record.Value.Length;

    public ValuePlace PlaceOf(in VersionRecord record) => PlaceIn(bytes[record.Value]);

    /// <summary>Returns null for a lost value.</summary>
    public FileUse? UseOf(in VersionRecord record) => _uses.GetValueOrDefault(PlaceOf(in record).File);

    /// <inheritdoc cref="ValueFiles.Read"/>
    public byte[] Read(in ValuePlace place, scoped ReadOnlySpan<byte> key, long revision) =>
        place.IsLost ? throw new DamagedValueException(_lost[(uint)place.Offset]) : Files!.Read(place, key, revision);

    /// <summary>Whether a value is in memory, and long enough for a file.</summary>
    public bool AwaitsFile(in VersionRecord record) => record.Value.Length >= _filedMin && !record.IsInFile;

    /// <summary>Gives a value to a version that has none.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(uint number, ref VersionRecord record, ReadOnlySpan<byte> value)
    {
        record.Value = bytes.Store(value);
        if (value.Length >= _filedMin)
        {
            _writer!.Add(number, value.Length);
        }
    }

    /// <summary>Replaces the value of a version, if it has one, by the same bytes in a durable file.</summary>
    public void MoveToFile(uint number, ValueFile file, ValuePlace place)
    {
        if (!_uses.TryGetValue(file.Number, out var use))
        {
            _uses.Add(file.Number, use = new FileUse(file));
            file.Users++;
            FileBytes += file.Length;
        }

        use.LiveBytes += place.Length;
        FiledBytes += place.Length;
        SetPlace(number, place);
    }

    /// <summary>Keeps only the length and the checksum of a version's value. Each read of it throws.</summary>
    public void SetLost(uint number, int length, uint checksum)
    {
        var place = new ValuePlace(ValuePlace.NoFile, (int)number, length, checksum);
        SetPlace(number, place);
        ref var record = ref versions[number];
        var name = new ValueName(bytes[record.Key].ToArray(), record.ModRevision, length, checksum);
        _lost[number] = new DamagedValue(name, place, "a value is lost") { IsLost = true };
    }

    /// <summary>Reads a value back, so that it is written to a new file.</summary>
    public void MoveToMemory(uint number) => MoveToMemory(number, Read(in versions[number]));

    /// <summary>Replaces a value in a file by the same bytes in memory.</summary>
    public void MoveToMemory(uint number, byte[] value)
    {
        Free(number);
        Add(number, ref versions[number], value);
    }

    /// <summary>Removes the value of a version.</summary>
    public void Free(uint number)
    {
        ref var record = ref versions[number];
        if (record.IsInFile)
        {
            Leave(PlaceOf(in record));
            record.IsInFile = false;
        }
        else if (record.Value.Length >= _filedMin)
        {
            _writer!.Remove(number, record.Value.Length);
        }

        bytes.Free(record.Value);
        record.Value = default;
    }

    /// <inheritdoc cref="ValueWriter.Write"/>
    public void Write() => _writer?.Write();

    /// <summary>Does a bounded amount of work on the files.</summary>
    /// <param name="now">The instant of the turn.</param>
    /// <param name="isReclaiming">Whether a compaction is about to free further values.</param>
    /// <returns>When the next turn is due.</returns>
    public Instant Turn(Instant now, bool isReclaiming)
    {
        if (Files is null)
        {
            return Instant.Never;
        }

        var next = Files.Turn(now);
        var isCollecting = _uses.Count > 0 && _collector!.Turn(now, isReclaiming);
        var nextWrite = _writer!.Turn(now);
        return isCollecting ? now : Instant.Min(next, nextWrite);
    }

    /// <summary>Ends the use of the files. Their values cannot be read any more.</summary>
    public void ReleaseFiles()
    {
        foreach (var use in Uses)
        {
            use.File.Users--;
        }

        _uses.Clear();
        _writer?.EndFile();
    }

    private byte[] Read(in VersionRecord record) => Read(PlaceOf(in record), bytes[record.Key], record.ModRevision);

    private void SetPlace(uint number, ValuePlace place)
    {
        Free(number);
        ref var record = ref versions[number];
        record.Value = bytes.Store(MemoryMarshal.AsBytes(new ReadOnlySpan<ValuePlace>(in place)));
        record.IsInFile = true;
    }

    private void Leave(in ValuePlace place)
    {
        if (place.IsLost)
        {
            _lost.Remove((uint)place.Offset);
            return;
        }

        var use = _uses[place.File];
        use.LiveBytes -= place.Length;
        FiledBytes -= place.Length;
        if (use.LiveBytes == 0)
        {
            _uses.Remove(place.File);
            use.File.Users--;
            FileBytes -= use.File.Length;
        }
    }
}
