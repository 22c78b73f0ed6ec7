using System.Runtime.InteropServices;

namespace Synod.TypedState.RequestIds;

/// <summary>
/// The request ids of a replica, the oldest one first. Each id has a number, and a link to the previous id of its hash
/// bucket. So the oldest id is forgotten by counting on, and a search ends at the first forgotten number.
/// </summary>
/// <remarks>
/// Only the apply actor changes it. Any thread may search meanwhile, and can then miss an id. So a transaction lists
/// the ids that its writer has not found, and the replicas search for them again.
/// </remarks>
internal sealed class IdTable
{
    /// <summary>An <see cref="Entry"/>, and at most one bucket.</summary>
    public const int BytesPerId = 32 + sizeof(long);

    private const int IdsPerChunk = 1024;
    private const int IdsPerBucketMax = 2;

    private volatile Chunks _chunks = new(0, []);

    /// <summary>For each bucket, the number of its newest id, or 0. The length is a power of two.</summary>
    private volatile long[] _buckets = new long[64];

    public long Count => End - First;

    /// <summary>The checksum of the ids.</summary>
    public ulong Sum { get; private set; }

    /// <summary>The number of the oldest id. Other replicas have other numbers.</summary>
    private long First { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = 1;

    private long End { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = 1;

    public RememberedId? Find(Digest id)
    {
        var buckets = _buckets;
        var number = Volatile.Read(ref buckets[BucketOf(id, buckets)]);
        var chunks = _chunks; // After the bucket, and before First. It then has each number that the loop visits.
        var first = First;
        while (number >= first)
        {
            ref var entry = ref chunks[number];
            if (entry.Id == id)
            {
                return entry.Value;
            }
            number -= entry.Back;
        }
        return null;
    }

    /// <summary>The tick of the id that has so many newer ones; null if there are not enough.</summary>
    public int? TickBefore(long newer)
    {
        var number = End - 1 - newer;
        var chunks = _chunks;
        return number >= First ? chunks[number].Value.Tick : null;
    }

    /// <summary>The number of ids since a tick. Ticks never fall, so it is a binary search.</summary>
    public long CountSince(long tick)
    {
        var low = 0L;
        var high = Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (TickBefore(middle) >= tick)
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

    public void Add(RememberedId id)
    {
        var number = End;
        if (number >= _chunks.End)
        {
            _chunks = _chunks with { All = [.. _chunks.All, new Entry[IdsPerChunk]] };
        }
        _chunks[number] = new Entry(id);
        End = number + 1;
        Link(number, _buckets);
        Sum = unchecked(Sum + id.Sum);
        if (Count > IdsPerBucketMax * (long)_buckets.Length)
        {
            DoubleBuckets();
        }
    }

    public void ForgetOldest()
    {
        var chunks = _chunks;
        Sum = unchecked(Sum - chunks[First].Value.Sum);
        First++;
        if (First == chunks.Start + IdsPerChunk)
        {
            _chunks = new(First, chunks.All[1..]);
        }
    }

    /// <summary>The ids as they are now, the oldest one first. Only the apply actor may call it.</summary>
    public IEnumerable<RememberedId> Copy() => Between(_chunks, First, End);

    private static IEnumerable<RememberedId> Between(Chunks chunks, long first, long end)
    {
        for (var number = first; number < end; number++)
        {
            yield return chunks[number].Value;
        }
    }

    private static int BucketOf(Digest id, long[] buckets) => (int)(id.Low & (ulong)(buckets.Length - 1));

    private void Link(long number, long[] buckets)
    {
        ref var entry = ref _chunks[number];
        ref var newest = ref buckets[BucketOf(entry.Id, buckets)];
        entry.Back = uint.CreateSaturating(number - newest);
        Volatile.Write(ref newest, number);
    }

    private void DoubleBuckets()
    {
        var buckets = new long[2 * _buckets.Length];
        for (var number = First; number < End; number++)
        {
            Link(number, buckets);
        }
        _buckets = buckets;
    }

    /// <summary>It has no reference, so the garbage collector does not visit the ids.</summary>
    [StructLayout(LayoutKind.Auto)]
    private struct Entry(RememberedId id)
    {
        private readonly ulong _command = id.Command;
        private readonly uint _tickAndRefusal = id.TickAndRefusal;

        public Digest Id { get; } = id.Id;

        /// <summary>The distance to the previous id of its bucket. It is positive, so each search ends.</summary>
        public uint Back { get; set; }

        public readonly RememberedId Value => RememberedId.Of(Id, _command, _tickAndRefusal);
    }

    /// <param name="Start">The number of the first entry.</param>
    /// <param name="All">The entries.</param>
    private sealed record Chunks(long Start, Entry[][] All)
    {
        public long End => Start + (All.LongLength * IdsPerChunk);

        public ref Entry this[long number] => ref All[(number - Start) / IdsPerChunk][(number - Start) % IdsPerChunk];
    }
}
