using Synod.Registers;

namespace Synod.Blobs.Metadata;

/// <summary>
/// The buckets as this node has last read them. They only tell a request which register its key probably has, so that
/// it can use that register while it reads the bucket. Any thread may call the methods.
/// </summary>
internal sealed class KnownBuckets
{
    /// <summary>Above this, all buckets are forgotten. That costs one round trip for each.</summary>
    private const int BytesMax = 2 << 20;

    private const int EntryBytes = 256;

    /// <summary>Above this, a round trip takes much longer than a further write to the disks.</summary>
    private static readonly TimeSpan NearMax = TimeSpan.FromMilliseconds(10);

    private readonly Dictionary<string, (Bucket Bucket, ulong Version, bool IsDistant)> _entries =
        new(StringComparer.Ordinal);

    private long _bytes;

    /// <summary>Returns the bucket, or null, and whether all reads of its version were slow.</summary>
    public (Bucket? Bucket, bool IsDistant) Find(string name)
    {
        lock (_entries)
        {
            return _entries.TryGetValue(name, out var known) ? (known.Bucket, known.IsDistant) : default;
        }
    }

    /// <summary>
    /// Takes the result of a read. It returns the object of an earlier read only if the register was not written since.
    /// </summary>
    public Bucket? Take(string name, in RegisterView read, TimeSpan duration)
    {
        lock (_entries)
        {
            if (_entries.TryGetValue(name, out var known) && known.Version == CompareAndSet.VersionOf(read))
            {
                _entries[name] = known with { IsDistant = known.IsDistant && duration > NearMax };
                return known.Bucket;
            }
            if (RecordCodec.ReadBucket(read.Payload) is not { } bucket)
            {
                _entries.Remove(name);
                return null;
            }
            _bytes += EntryBytes + read.Payload!.Value.Length;
            if (_bytes > BytesMax)
            {
                _entries.Clear();
                _bytes = 0;
            }
            _entries[name] = (bucket, read.Version, duration > NearMax);
            return bucket;
        }
    }
}
