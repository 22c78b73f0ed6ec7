using Synod.Paxos;

namespace Synod.KeyValue.Versions;

/// <summary>
/// The versions of all keys in the order of their creation, from the oldest that a watcher can still request. It is a
/// queue of version numbers, with four bytes for each event. Positions count from the first event of the store and are
/// never reused.
/// </summary>
internal sealed class EventLog(VersionTable versions)
{
    private const int ChunkLog = 12;
    private const int ChunkLength = 1 << ChunkLog;

    // Chunk number n is at n modulo the length of the directory.
    private uint[]?[] _directory = new uint[]?[4];
    private uint[]? _spare;

    /// <summary>The position of the oldest event in the log.</summary>
    public long First { get; private set; }

    /// <summary>The position of the next event.</summary>
    public long End { get; private set; }

    public int Arrays { get; private set; }

    public long AllocatedBytes => (long)Arrays * ChunkLength * sizeof(uint);

    public uint this[long position]
    {
        get
        {
            Check.That(position >= First && position < End);
            return Chunk(position)![(int)(position & (ChunkLength - 1))];
        }
    }

    /// <summary>Sets the first position of an empty log that continues the log of a snapshot.</summary>
    public void StartAt(long position)
    {
        Check.That(End == 0 && position >= 0);
        First = position;
        End = position;
        if ((position & (ChunkLength - 1)) != 0)
        {
            OpenChunk();
        }
    }

    public void Append(uint version)
    {
        var within = (int)(End & (ChunkLength - 1));
        if (within == 0)
        {
            OpenChunk();
        }
        Chunk(End)![within] = version;
        End++;
    }

    /// <summary>Removes the oldest event.</summary>
    public void DropFirst()
    {
        Check.That(First < End);
        ref var chunk = ref Chunk(First);
        First++;
        if ((First & (ChunkLength - 1)) != 0)
        {
            return;
        }
        // One empty chunk is kept. Otherwise a store that is compacted as fast as it is written would allocate a chunk
        // each time.
        if (_spare is null)
        {
            _spare = chunk;
        }
        else
        {
            Arrays--;
        }
        chunk = null;
    }

    /// <summary>The position of the first event at or after a revision.</summary>
    public long Find(long revision)
    {
        var low = First;
        var high = End;
        while (low < high)
        {
            var middle = low + ((high - low) / 2);
            if (versions[this[middle]].ModRevision < revision)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }
        return low;
    }

    private ref uint[]? Chunk(long position) => ref _directory[(position >> ChunkLog) & (_directory.Length - 1)];

    private void OpenChunk()
    {
        if (Chunk(End) is not null)
        {
            GrowDirectory();
        }
        if (_spare is null)
        {
            Arrays++;
        }
        Chunk(End) = _spare ?? GC.AllocateUninitializedArray<uint>(ChunkLength, pinned: Arrays > 1); // Decision 0025.
        _spare = null;
    }

    private void GrowDirectory()
    {
        var old = _directory;
        _directory = new uint[]?[old.Length * 2];
        var first = First >> ChunkLog;
        for (var number = first; number < End >> ChunkLog; number++)
        {
            _directory[number & (_directory.Length - 1)] = old[number & (old.Length - 1)];
        }
    }
}
