using System.Text;
using Synod.Client.Leases;
using Synod.Coordination;

namespace Synod.Client.Coordination;

/// <summary>Creates and recognizes the keys of locks, elections, barriers and groups.</summary>
internal sealed class Places(Requests requests, SharedLeases leases)
{
    private long _created;

    /// <summary>The range that contains the places of a name.</summary>
    public static KeyRange RangeOf(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return KeyRange.Prefix(name + "/").WithLocks();
    }

    /// <summary>Whether a key in the range of a name is a candidate or a participant.</summary>
    public static bool BelongsTo(string name, KeyEntry entry) =>
        QueueKeys.IsCandidate(EndingOf(name, entry), entry.LeaseId);

    /// <summary>Whether a key has the form in which clients create candidates and participants of any name.</summary>
    public static bool IsCandidate(KeyEntry entry) => entry.Key.LastIndexOf('/') is >= 0 and var end
        && QueueKeys.IsNamedAfterLease(EndingOf(entry.Key[..end], entry), entry.LeaseId);

    /// <summary>Whether a candidate of a name is a reader.</summary>
    public static bool IsShared(string name, KeyEntry entry) =>
        QueueKeys.IsShared(EndingOf(name, entry), entry.LeaseId, MarkOf(entry));

    /// <summary>The most holders that a candidate of a name accepts.</summary>
    public static int HoldersMaxOf(string name, KeyEntry entry) =>
        QueueKeys.HoldersMaxOf(EndingOf(name, entry), entry.LeaseId, MarkOf(entry));

    /// <summary>Whether a key in the range of a group is a member. A key of <see cref="AddAsync"/> is none.</summary>
    public static bool IsMemberOf(string group, KeyEntry entry) =>
        QueueKeys.IsMember(EndingOf(group, entry), entry.LeaseId);

    /// <summary>Creates a place with a new key.</summary>
    /// <exception cref="SynodException">No server answered in time.</exception>
    public Task<Place> AddAsync(string name, OwnershipMode mode, StoredValue value, CancellationToken cancellation) =>
        CreateAsync(
            name, lease => QueueKeys.EndingOf(lease, Interlocked.Increment(ref _created), mode.IsReader, mode.Holders),
            isAlone: false, value, cancellation);

    /// <summary>Creates a place with a given key. A lease of its own tells it from earlier and later ones.</summary>
    /// <exception cref="SynodException">No server answered in time.</exception>
    public Task<Place> ReplaceAsync(string name, string member, StoredValue value, CancellationToken cancellation) =>
        CreateAsync(name, _ => member, isAlone: true, value, cancellation);

    private static ReadOnlySpan<byte> MarkOf(KeyEntry entry) =>
        QueueKeys.MarkOf(entry.Value.Bytes.Span, entry.CreatedRevision, entry.Revision);

    private static byte[] EndingOf(string name, KeyEntry entry) =>
        Encoding.UTF8.GetBytes(entry.Key[(name.Length + 1)..]);

    private async Task<Place> CreateAsync(
        string name, Func<long, string> keyOf, bool isAlone, StoredValue value, CancellationToken cancellation)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        while (true)
        {
            var shared = await leases.UseAsync(isAlone, cancellation).ConfigureAwait(false);
            // UTF-8 replaces half of a surrogate pair. With the original text, the place would never find its key.
            var key = KeyRange.One($"{name}/{keyOf(shared.Lease.Id)}").Key.ToStringUtf8();
            var place = new Place(requests, shared, name, key, value);
            try
            {
                if (await place.Created.WaitAsync(cancellation).ConfigureAwait(false))
                {
                    return place;
                }
            }
            catch
            {
                place.Abandon();
                throw;
            }
            place.Abandon();
        }
    }
}
