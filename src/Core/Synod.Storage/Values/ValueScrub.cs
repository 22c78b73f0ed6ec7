using Synod.Contracts;
using Synod.Paxos;
using Synod.Storage.Snapshots;

namespace Synod.Storage.Values;

/// <summary>Verifies the files of values at the pace of <see cref="SnapshotScrub"/>.</summary>
/// <param name="reader">Reads the files.</param>
/// <param name="every">The time from the end of one pass over all files to the next.</param>
internal sealed class ValueScrub(ValueReader reader, TimeSpan every)
{
    private byte[]? _slice;
    private ValueFile? _current;
    private uint _doneUpTo;
    private uint _lastOfPass;
    private int _at;
    private uint _sum;

    /// <summary>The instant of the next read.</summary>
    public Instant Next { get; private set; } = Instant.Never;

    /// <summary>Reads the next slice, if it is time. A damaged file becomes suspect.</summary>
    /// <param name="now">The current instant.</param>
    /// <param name="files">All files, in the order of their numbers.</param>
    /// <returns>The damage, or null.</returns>
    public string? Turn(Instant now, IList<ValueFile> files)
    {
        Next = Next == Instant.Never ? now + SnapshotScrub.FirstAfter : Next;
        if (now < Next)
        {
            return null;
        }

        if (_current is not { Users: > 0 } && !Begin(files))
        {
            (_doneUpTo, Next) = (0, now + every);
            return null;
        }

        Next = now + SnapshotScrub.SliceEvery;
        try
        {
            return Read(_current!);
        }
        catch (StateStorageException)
        {
            return null; // There is no free descriptor. The next turn reads the same slice.
        }
    }

    /// <summary>A pass leaves out the files that are newer than itself. Otherwise it might never end.</summary>
    private bool Begin(IList<ValueFile> files)
    {
        _lastOfPass = _doneUpTo == 0 && files.Count > 0 ? files[^1].Number : _lastOfPass;
        _current = files.FirstOrDefault(file => file.Number > _doneUpTo && file.Number <= _lastOfPass
            && file is { Users: > 0, State: ValueFileState.Durable, IsSuspect: false });
        (_doneUpTo, _at, _sum) = (_current?.Number ?? 0, 0, 0);
        return _current is not null;
    }

    private string? Read(ValueFile file)
    {
        _slice ??= new byte[SnapshotScrub.SliceBytes];
        var bytes = _slice.AsSpan(0, Math.Min(_slice.Length, file.Length - _at));
        var damage = reader.Read(file.Number, _at, bytes, dropsCache: _at == 0);
        (_at, _sum) = (_at + bytes.Length, Crc32C.Of(bytes, _sum));
        if (damage is null && _at < file.Length)
        {
            return null;
        }

        damage ??= _sum == file.Checksum ? null : $"{ValueFile.NameOf(file.Number)} does not match its checksum";
        file.IsSuspect |= damage is not null;
        _current = null;
        return damage;
    }
}
