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

    private readonly Dictionary<string, (Bucket Bucket, ulong Version)> _entries = new(StringComparer.Ordinal);
    private long _bytes;

    /// <summary>Returns the bucket, or null.</summary>
    public Bucket? Find(string name)
    {
        lock (_entries)
        {
            return _entries.GetValueOrDefault(name).Bucket;
        }
    }

    /// <summary>
    /// Takes the result of a read. It returns the object of an earlier read only if the register was not written since.
    /// </summary>
    public Bucket? Take(string name, in RegisterView read)
    {
        lock (_entries)
        {
            if (_entries.TryGetValue(name, out var known) && known.Version == CompareAndSet.VersionOf(read))
            {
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
            _entries[name] = (bucket, read.Version);
            return bucket;
        }
    }
}
