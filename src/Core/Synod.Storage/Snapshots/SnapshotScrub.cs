using Synod.Paxos;
using Synod.Storage.Disks;

namespace Synod.Storage.Snapshots;

/// <summary>
/// Verifies the kept snapshots regularly and slowly, so that damage is detected before a snapshot is needed. A start
/// reads only the newest one, and the older one only if the newest is damaged.
/// </summary>
/// <param name="disk">The disk with the files.</param>
/// <param name="lastKind">
/// The kind of the last chunk of a snapshot. A file that is truncated between two chunks lacks it.
/// </param>
/// <param name="every">The time from the end of one pass over all files to the next.</param>
internal sealed class SnapshotScrub(IDisk disk, byte lastKind, TimeSpan every)
{
    /// <summary>The number of bytes of one read.</summary>
    public const int SliceBytes = 128 << 10;

    /// <summary>
    /// The time from the start of the node to the first pass, which would otherwise slow down the start.
    /// </summary>
    public static readonly TimeSpan FirstAfter = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The time between two reads. The result is 2.5 megabytes per second, which does not delay syncs of the journal.
    /// </summary>
    public static readonly TimeSpan SliceEvery = TimeSpan.FromMilliseconds(50);

    private byte[]? _slice;
    private Instant _next;
    private bool _hasBegun;
    private SnapshotFile _current;
    private Slot _doneUpTo;
    private long _at;
    private uint _chain;
    private uint _sum;
    private uint _expected;
    private int _left;
    private byte _kind;

    /// <summary>The approximate number of files verified without damage. Any thread may read it.</summary>
    public long Verified { get; private set; }

    /// <summary>Is told of each damaged file; null for none.</summary>
    public Journals.IJournalObserver? Observer { get; init; }

    /// <summary>Reads and verifies the next slice, if it is time.</summary>
    /// <param name="now">The current instant.</param>
    /// <param name="kept">The complete files, in the order of their slots.</param>
    /// <param name="damaged">The damaged file, if the result is not null.</param>
    /// <returns>The damage, or null.</returns>
    internal string? Turn(Instant now, List<SnapshotFile> kept, out SnapshotFile damaged)
    {
        damaged = default;
        if (!_hasBegun)
        {
            _hasBegun = true;
            _next = now + FirstAfter;
        }
        if (now < _next)
        {
            return null;
        }
        if (!kept.Contains(_current) && !Begin(kept))
        {
            _doneUpTo = Slot.Zero;
            _next = now + every;
            return null;
        }
        _next = now + SliceEvery;
        var error = Read();
        if (error is not null)
        {
            damaged = _current;
            Observer?.SnapshotDamaged();
        }
        if (error is not null || _at == _current.Bytes)
        {
            Verified += error is null ? 1 : 0;
            _doneUpTo = _current.Slot;
            _current = default;
        }
        return error;
    }

    /// <summary>The instant of the next turn.</summary>
    internal Instant Next => _hasBegun ? _next : default;

    /// <summary>A file was written. It can replace the one that is being verified, and have the same length.</summary>
    internal void Written(Slot slot)
    {
        if (_current.Slot == slot)
        {
            _current = default;
        }
    }

    private bool Begin(List<SnapshotFile> kept)
    {
        _current = kept.Find(file => file.Slot > _doneUpTo);
        _at = 0;
        _left = 0;
        _kind = 0;
        _chain = SnapshotChunk.FirstChain;
        return _current.Slot != Slot.Zero;
    }

    private string? Read()
    {
        _slice ??= new byte[SliceBytes];
        int count;
        try
        {
            if (_at == 0)
            {
                disk.DropCache(SnapshotName.Of(_current.Slot)); // The cache would hide damage of the medium.
            }
            count = disk.Read(SnapshotName.Of(_current.Slot), _at, _slice);
        }
        catch (IOException e) when (DiskErrors.IsOutOfDescriptors(e))
        {
            return null; // The file is not damaged. The next turn reads the same slice.
        }
        catch (IOException e)
        {
            return e.Message;
        }
        var bytes = _slice.AsSpan(0, count);
        while (bytes.Length > 0)
        {
            if (_left == 0)
            {
                if (bytes.Length < SnapshotChunk.HeaderBytes)
                {
                    break; // The next slice starts with this header.
                }
                if (!BeginChunk(bytes[..SnapshotChunk.HeaderBytes]))
                {
                    return Damaged;
                }
                bytes = bytes[SnapshotChunk.HeaderBytes..];
                _at += SnapshotChunk.HeaderBytes;
            }
            var part = bytes[..Math.Min(_left, bytes.Length)];
            _sum = Crc32C.Of(part, _sum);
            _left -= part.Length;
            _at += part.Length;
            bytes = bytes[part.Length..];
            if (_left == 0 && _sum != _expected)
            {
                return Damaged;
            }
            _chain = _left == 0 ? _sum : _chain;
        }
        var isOver = _at == _current.Bytes || count < _slice.Length;
        return isOver && (_at != _current.Bytes || _left > 0 || _kind != lastKind) ? "it is truncated" : null;
    }

    private bool BeginChunk(ReadOnlySpan<byte> header)
    {
        var length = SnapshotChunk.LengthOf(header);
        _kind = header[4];
        _left = length - SnapshotChunk.HeaderBytes;
        _sum = SnapshotChunk.BeginSum(header, _chain, out _expected);
        return length > 0;
    }

    private string Damaged => $"the content before byte {_at} does not match its checksum";
}
