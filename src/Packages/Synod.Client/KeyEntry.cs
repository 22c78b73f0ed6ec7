using Synod.Protocol.Etcd;

namespace Synod.Client;

/// <summary>A key with its value.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The value.</param>
public sealed record KeyEntry(string Key, StoredValue Value)
{
    /// <summary>
    /// The revision of the store at which the value was written. Every change of the store has a higher one.
    /// </summary>
    public long Revision { get; init; }

    /// <summary>The revision at which the key was created.</summary>
    public long CreatedRevision { get; init; }

    /// <summary>The id of the lease that deletes the key when it ends; 0 without one.</summary>
    public long LeaseId { get; init; }

    internal static KeyEntry Of(KeyValue pair) => new(pair.Key.ToStringUtf8(), new StoredValue(pair.Value.Memory))
    {
        Revision = pair.ModRevision,
        CreatedRevision = pair.CreateRevision,
        LeaseId = pair.Lease,
    };
}

/// <summary>All keys of a range at one revision.</summary>
/// <param name="Revision">The revision. To see every later change, watch from the next one.</param>
/// <param name="Entries">The keys, in the order of their bytes.</param>
public sealed record KeySnapshot(long Revision, IReadOnlyList<KeyEntry> Entries);

/// <summary>A change of one key.</summary>
/// <param name="Key">The key.</param>
/// <param name="Entry">The key after the change; null if it was deleted.</param>
/// <param name="Revision">The revision of the change. The keys of one transaction have the same revision.</param>
public sealed record KeyChange(string Key, KeyEntry? Entry, long Revision)
{
    internal static KeyChange Of(Event change) => new(
        change.Kv.Key.ToStringUtf8(), change.Type == Event.Types.EventType.Delete ? null : KeyEntry.Of(change.Kv),
        change.Kv.ModRevision);
}
