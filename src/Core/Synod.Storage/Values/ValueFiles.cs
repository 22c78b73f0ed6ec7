using Synod.Contracts;
using Synod.Paxos;
using Synod.Storage.Disks;

namespace Synod.Storage.Values;

/// <summary>
/// The files of values in a data directory, for all states of one node. One file is written at a time, in the
/// background. A file is deleted when neither a state nor a snapshot needs it. See decision 0049. Only
/// <see cref="NamedDamage"/> may be used outside the apply actor.
/// </summary>
internal sealed class ValueFiles
{
    /// <summary>A new file waits behind deletions, and each of them syncs the directory.</summary>
    private const int DeletionsMax = 4;

    /// <summary>Further damaged values replace older ones, which a later read finds again.</summary>
    public const int DamagedMax = 4096;

    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan SweepEvery = TimeSpan.FromSeconds(1);

    private readonly IDisk _disk;
    private readonly ValueReader _reader;
    private readonly ValueScrub _scrub;
    private readonly SortedList<uint, ValueFile> _files = [];
    private readonly Queue<string> _unneeded = new();
    private ValueFile? _writing;
    private byte[] _buffer = [];
    private uint _lastNumber;
    private ulong _requestId;
    private ulong _writeId;
    private int _requests;
    private Instant _sweepAt;
    private bool _isSwept;

    /// <summary>Finds the files. The caller then tells <see cref="Retention"/> of the snapshots.</summary>
    /// <param name="disk">A handle for this object only.</param>
    /// <param name="verifyEvery">The time between two checks of all files.</param>
    public ValueFiles(IDisk disk, TimeSpan verifyEvery)
    {
        (_disk, _reader, Retention) = (disk, new ValueReader(disk), new ValueRetention(disk));
        _scrub = new ValueScrub(_reader, verifyEvery);
        NamedDamage = new NamedDamage(_files, Retention);
        foreach (var name in disk.List())
        {
            if (ValueFile.TryParse(name, out var number, out var isMark))
            {
                var file = Enter(number);
                file.IsSuspect = file.IsMarked |= isMark;
            }
        }
    }

    public ValueRetention Retention { get; }

    public NamedDamage NamedDamage { get; }

    public ValueCache Cache { get; } = new();

    /// <summary>The numbers of all known files.</summary>
    public IEnumerable<uint> Numbers => _files.Keys;

    /// <summary>Whether a snapshot may name damaged values, because a start without them has failed.</summary>
    public bool AcceptsLoss { get; set; }

    /// <summary>Gets one line for the log about a problem that does not stop the node.</summary>
    public Action<string>? Report { get; set; }

    /// <summary>Why the last file could not be written, or null.</summary>
    public string? WriteError { get; private set; }

    /// <summary>The values that reads have found damaged, the newest first. Their repair removes them.</summary>
    public List<DamagedValue> Damaged { get; } = [];

    /// <summary>The bytes of the files that only snapshots need, as of the last second.</summary>
    public long RetainedBytes { get; private set; }

    /// <summary>Whether one of those files is suspect, so that a snapshot may be useless.</summary>
    public bool RetainsSuspect { get; private set; }

    public bool IsWriting => _writing is not null;

    /// <summary>Returns the entry of a file, which may be missing on the disk.</summary>
    public ValueFile Enter(uint number)
    {
        _lastNumber = Math.Max(_lastNumber, number);
        return _files.TryGetValue(number, out var file) ? file : _files[number] = new ValueFile(number);
    }

    /// <summary>Checks a value that a snapshot names. It is read only if its file is marked.</summary>
    /// <returns>The damage, or null.</returns>
    /// <exception cref="StateStorageException">The file cannot be read, and no peer can replace it.</exception>
    public string? Examine(in ValuePlace place, out ValueFile? file)
    {
        if (!_files.TryGetValue(place.File, out file)
            || place.Offset < 0 || place.Length <= 0 || place.Length > file.Length - place.Offset)
        {
            return $"{ValueFile.NameOf(place.File)} is unknown, or too short for its values";
        }

        var damage = file.IsMarked ? _reader.Read(place, new byte[place.Length])
            : file.Users == 0 ? _reader.Examine(file) : null;
        if (damage is null || !AcceptsLoss)
        {
            return damage;
        }

        if (_reader.Has(place) is null)
        {
            // Otherwise wrong permissions would give up all values of an intact file.
            throw new StateStorageException(
                $"{damage}. Make the file readable, or delete it to give up its values.", isTemporary: false);
        }

        file.IsSuspect = true;
        file.WasDamagedAtStart = true;
        return null;
    }

    /// <summary>Returns a verified value. Its bytes never change.</summary>
    /// <param name="place">Where the value is.</param>
    /// <param name="key">Its key, by which peers find it if it is damaged.</param>
    /// <param name="revision">The revision of its put.</param>
    /// <exception cref="StateStorageException">The value is damaged, or no descriptor is free.</exception>
    public byte[] Read(in ValuePlace place, scoped ReadOnlySpan<byte> key, long revision)
    {
        if (Cache.Find(place) is { } cached)
        {
            return cached;
        }

        var value = GC.AllocateUninitializedArray<byte>(place.Length);
        if (_reader.Read(place, value) is { } damage)
        {
            throw new DamagedValueException(NoteDamage(place, key, revision, damage));
        }

        Cache.Add(place, value);
        return value;
    }

    /// <summary>Reads a part of a value. The caller must verify all parts together.</summary>
    /// <returns>False if the file cannot be read.</returns>
    public bool TryReadPart(in ValuePlace place, int offset, Span<byte> into)
    {
        if (Cache.Find(place) is { } cached)
        {
            cached.AsSpan(offset, into.Length).CopyTo(into);
            return true;
        }

        return _reader.Read(place.File, place.Offset + offset, into) is null;
    }

    /// <exception cref="IOException">The directory cannot be listed.</exception>
    public JournalSearch SearchJournal(IReadOnlyList<DamagedValue> values) => new(_disk, values);

    /// <summary>Whether the bytes of a value are wrong or missing. An error of the disk can pass.</summary>
    public bool IsGone(DamagedValue value) => _reader.Has(value.Place) == false;

    /// <summary>Stops a node without peers if its next start may find a damaged value again.</summary>
    /// <exception cref="StateStorageException">It may.</exception>
    public void StopIfStartMayRepair()
    {
        var recent = Damaged.FindAll(value => !value.IsLost && MayReturn(value.Place));
        if (recent.Count > 0)
        {
            // A start reads no values, so without a mark it would accept such a file again.
            foreach (var value in recent)
            {
                if (_files.TryGetValue(value.Place.File, out var file) && !file.IsMarked)
                {
                    file.IsMarked = true;
                    Submit(DiskOperation.ReplaceWhole, ValueFile.MarkOf(file.Number), default);
                }
            }

            throw new StateStorageException(
                $"A stored value is damaged: {recent[0].Damage}. The cluster has no other member. Start the node "
                + "again: it restores the value from its journal, or names it as lost.", isTemporary: false);
        }
    }

    /// <summary>Returns memory for the next file. No file may be in progress.</summary>
    /// <param name="bytes">The least length.</param>
    /// <param name="keptBytes">The length of the buffer that is used again.</param>
    public byte[] Buffer(int bytes, int keptBytes) =>
        bytes > keptBytes ? GC.AllocateUninitializedArray<byte>(bytes)
        : _buffer.Length >= bytes ? _buffer : _buffer = GC.AllocateUninitializedArray<byte>(keptBytes);

    /// <summary>Begins to write a file. The caller is its user, and sees the result in its state.</summary>
    public ValueFile Write(ReadOnlyMemory<byte> bytes)
    {
        Check.That(_writing is null && _lastNumber < uint.MaxValue - 1);
        if (!_isSwept)
        {
            Sweep(); // Not earlier, because a start that is refused must keep all files.
        }

        var file = _writing = Enter(_lastNumber + 1);
        (file.Length, file.Checksum) = (bytes.Length, Crc32C.Of(bytes.Span));
        (file.State, file.Users) = (ValueFileState.Appending, 1);
        _writeId = Submit(DiskOperation.AppendAside, ValueFile.NameOf(file.Number), bytes);
        return file;
    }

    /// <summary>Blocks until the file in progress has made a step.</summary>
    /// <returns>False if there is no such file, or if the disk cannot wait.</returns>
    public bool TryWait() => IsWriting && _disk.TryWait();

    /// <summary>Takes the completions of the disk.</summary>
    public void Poll()
    {
        while (_disk.TryTakeCompletion(out var completion))
        {
            _requests--;
            if (completion.Id == _writeId)
            {
                Take(_writing!, completion.Error);
            }
            else if (completion.Error is { } error)
            {
                Report?.Invoke(error); // The next start finds a file that was not deleted.
            }
        }

        while (_requests < DeletionsMax && _unneeded.TryDequeue(out var name))
        {
            Submit(DiskOperation.Delete, name, default);
        }
    }

    /// <summary>Deletes the files that nothing needs.</summary>
    private void Sweep()
    {
        (RetainedBytes, RetainsSuspect, _isSwept) = (0, false, true);
        foreach (var file in _files.Values.Where(file => file.Users == 0 && file != _writing).ToList())
        {
            if (Retention.IsNamed(file.Number))
            {
                RetainedBytes += file.Length;
                RetainsSuspect |= file.IsSuspect;
                continue;
            }

            _files.Remove(file.Number);
            _unneeded.Enqueue(ValueFile.NameOf(file.Number));
            if (file.IsMarked)
            {
                _unneeded.Enqueue(ValueFile.MarkOf(file.Number));
            }
        }

        Poll();
    }

    /// <summary>Does the regular work.</summary>
    /// <returns>When the next turn is due.</returns>
    public Instant Turn(Instant now)
    {
        if (_files.Count == 0 && _requests == 0)
        {
            return Instant.Never;
        }

        Poll();
        if (now >= _sweepAt)
        {
            _sweepAt = now + SweepEvery;
            NamedDamage.Update();
            UpdateRetention();
            Sweep();
        }

        if (_scrub.Turn(now, _files.Values) is { } damage)
        {
            Report?.Invoke($"{damage}; its values move to another file");
        }

        return _requests > 0 ? now + PollEvery : Instant.Min(_sweepAt, _scrub.Next);
    }

    /// <summary>Only wrong or missing bytes are lost for sure. An error of the disk can pass.</summary>
    private bool MayReturn(in ValuePlace place)
    {
        if (_reader.Has(place) != false)
        {
            return true;
        }

        // Another start would only repeat what this one has tried.
        return _files.GetValueOrDefault(place.File) is not { WasDamagedAtStart: true }
            && (Retention.MayStartWithout(place.File)
                || _reader.Read(place.File, place.Offset, new byte[place.Length]) is not null);
    }

    private void UpdateRetention()
    {
        try
        {
            if (!Retention.IsEmpty && _files.Values.Any(static file => file.Users == 0))
            {
                Retention.Update();
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Report?.Invoke($"unused files of values stay, because the directory cannot be listed: {e.Message}");
        }
    }

    private void Take(ValueFile file, string? error)
    {
        if (error is null && file.State == ValueFileState.Appending)
        {
            file.State = ValueFileState.Finishing;
            _writeId = Submit(DiskOperation.FinishAside, ValueFile.NameOf(file.Number), default);
            return;
        }

        if (error is not null && WriteError is null)
        {
            Report?.Invoke($"new values stay in memory until a file can be written: {error}");
        }

        file.State = error is null ? ValueFileState.Durable : ValueFileState.Failed;
        (_writing, WriteError) = (null, error);
    }

    private DamagedValue NoteDamage(ValuePlace place, ReadOnlySpan<byte> key, long revision, string damage)
    {
        _files[place.File].NoteDamagedValue();
        if (Damaged.Find(known => known.Place == place) is not { } value)
        {
            value = new(new ValueName(key.ToArray(), revision, place.Length, place.Checksum), place, damage);
            Damaged.Insert(0, value);
            if (Damaged.Count > DamagedMax)
            {
                Damaged.RemoveAt(DamagedMax);
            }
        }

        return value;
    }

    private ulong Submit(DiskOperation operation, string name, ReadOnlyMemory<byte> bytes)
    {
        _requests++;
        _disk.Submit(new DiskRequest(++_requestId, operation, name, 0, bytes, 0));
        return _requestId;
    }
}
