using Synod.KeyValue.Reads;

namespace Synod.KeyValue.Archives;

/// <summary>The two protobuf messages in the database file of etcd. Fields with the value 0 are omitted.</summary>
internal static class EtcdMessages
{
    // Each tag has the number of the field and its wire type. The fields of mvccpb.KeyValue:
    private const byte Key = (1 << 3) | LengthDelimited;
    private const byte CreateRevision = 2 << 3;
    private const byte ModRevision = 3 << 3;
    private const byte Version = 4 << 3;
    private const byte Value = (5 << 3) | LengthDelimited;
    private const byte Lease = 6 << 3;

    // The fields of leasepb.Lease:
    private const byte LeaseId = 1 << 3;
    private const byte LeaseTtl = 2 << 3;

    private const byte LengthDelimited = 2;

    /// <summary>The length of a key-value message. For a deletion the message has only the key.</summary>
    public static int Measure(in KeyValueView pair, bool isDelete) => isDelete
        ? ProtobufSpan.Measure(pair.Key)
        : ProtobufSpan.Measure(pair.Key) + ProtobufSpan.Measure(pair.CreateRevision)
            + ProtobufSpan.Measure(pair.ModRevision)
            + ProtobufSpan.Measure(pair.Version) + ProtobufSpan.MeasureBytes(pair.ValueLength)
            + ProtobufSpan.Measure(pair.Lease);

    /// <summary>Writes a key-value message. The span must have the length from <see cref="Measure"/>.</summary>
    public static void Write(in KeyValueView pair, bool isDelete, Span<byte> into)
    {
        into = ProtobufSpan.Write(into, Key, pair.Key);
        if (!isDelete)
        {
            into = ProtobufSpan.Write(into, CreateRevision, pair.CreateRevision);
            into = ProtobufSpan.Write(into, ModRevision, pair.ModRevision);
            into = ProtobufSpan.Write(into, Version, pair.Version);
            into = ProtobufSpan.Write(into, Value, pair.Value);
            ProtobufSpan.Write(into, Lease, pair.Lease);
        }
    }

    /// <summary>The length of a lease message.</summary>
    public static int MeasureLease(long id, long ttlSeconds) =>
        ProtobufSpan.Measure(id) + ProtobufSpan.Measure(ttlSeconds);

    /// <summary>Writes a lease message. The span must have the length from <see cref="MeasureLease"/>.</summary>
    public static void WriteLease(long id, long ttlSeconds, Span<byte> into) =>
        ProtobufSpan.Write(ProtobufSpan.Write(into, LeaseId, id), LeaseTtl, ttlSeconds);

    /// <summary>Reads a key-value message.</summary>
    /// <returns>False if the bytes are malformed.</returns>
    public static bool TryRead(ReadOnlySpan<byte> from, out EtcdKeyValue pair)
    {
        pair = default;
        while (ProtobufSpan.TryReadField(ref from, out var tag, out var number, out var bytes))
        {
            switch (tag)
            {
                case Key: pair.Key = bytes; break;
                case CreateRevision: pair.CreateRevision = number; break;
                case ModRevision: pair.ModRevision = number; break;
                case Version: pair.Version = number; break;
                case Value: pair.Value = bytes; break;
                case Lease: pair.Lease = number; break;
            }
        }
        return from.IsEmpty;
    }

    /// <summary>Reads a lease message.</summary>
    /// <returns>False if the bytes are malformed.</returns>
    public static bool TryReadLease(ReadOnlySpan<byte> from, out long id, out long ttlSeconds)
    {
        (id, ttlSeconds) = (0, 0);
        while (ProtobufSpan.TryReadField(ref from, out var tag, out var number, out _))
        {
            id = tag == LeaseId ? number : id;
            ttlSeconds = tag == LeaseTtl ? number : ttlSeconds;
        }
        return from.IsEmpty;
    }
}

/// <summary>A key-value message in the database file of etcd.</summary>
internal ref struct EtcdKeyValue
{
    public ReadOnlySpan<byte> Key;
    public long CreateRevision;
    public long ModRevision;
    public long Version;
    public ReadOnlySpan<byte> Value;
    public long Lease;
}
