using Synod.KeyValue.Commands;
using Synod.KeyValue.Reads;

namespace Synod.Api.Etcd.Protocol;

/// <summary>
/// Parses the frequent requests without allocation. The parsed requests point into the bytes of the message.
/// </summary>
internal static class KvRequests
{
    /// <summary>Replaces an enum value that the store does not have. Validation refuses it.</summary>
    private const byte UnknownChoice = byte.MaxValue;

    /// <summary>Parses a <c>PutRequest</c>. Returns false if the bytes are malformed.</summary>
    public static bool TryReadPut(ReadOnlySpan<byte> message, out PutOperation put)
    {
        var isValid = RequestFields.TryRead(message, out var fields);
        put = new PutOperation
        {
            Key = fields.Key,
            Value = fields.Second,
            Lease = fields[3],
            WantPrevious = fields[4] != 0,
            KeepValue = fields[5] != 0,
            KeepLease = fields[6] != 0,
        };
        return isValid;
    }

    /// <summary>Parses a <c>DeleteRangeRequest</c>. Returns false if the bytes are malformed.</summary>
    public static bool TryReadDelete(ReadOnlySpan<byte> message, out DeleteOperation delete)
    {
        var isValid = RequestFields.TryRead(message, out var fields);
        delete = new DeleteOperation { Key = fields.Key, RangeEnd = fields.Second, WantPrevious = fields[3] != 0 };
        return isValid;
    }

    /// <summary>Parses a <c>RangeRequest</c>. Returns false if the bytes are malformed.</summary>
    public static bool TryReadRange(ReadOnlySpan<byte> message, out RangeQuery query, out bool serializable)
    {
        var isValid = RequestFields.TryRead(message, out var fields);
        serializable = fields[7] != 0;
        query = new RangeQuery
        {
            Key = fields.Key,
            RangeEnd = fields.Second,
            Limit = fields[3],
            Revision = fields[4],
            SortOrder = SortOrderOf((int)fields[5]),
            SortTarget = SortTargetOf((int)fields[6]),
            KeysOnly = fields[8] != 0,
            CountOnly = fields[9] != 0,
            MinModRevision = fields[10],
            MaxModRevision = fields[11],
            MinCreateRevision = fields[12],
            MaxCreateRevision = fields[13],
        };
        return isValid;
    }

    /// <summary>Converts a protobuf sort order. The store uses the same numbers.</summary>
    public static SortOrder SortOrderOf(int choice) =>
        (uint)choice <= (uint)SortOrder.Descending ? (SortOrder)choice : (SortOrder)UnknownChoice;

    /// <summary>Converts a protobuf sort target. The store uses the same numbers.</summary>
    public static SortTarget SortTargetOf(int choice) =>
        (uint)choice <= (uint)SortTarget.Value ? (SortTarget)choice : (SortTarget)UnknownChoice;
}
