using System.Globalization;
using Synod.Client.Leases;

namespace Synod.Client.Coordination;

/// <summary>Creates and recognizes the keys of locks, elections, barriers and groups.</summary>
internal sealed class Places(Requests requests, SharedLeases leases)
{
    private long _created;

    /// <summary>The range that contains the places of a name.</summary>
    public static KeyRange RangeOf(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return KeyRange.Prefix(name + "/");
    }

    /// <summary>
    /// Whether a key in the range of a name is a candidate or a participant. Such a key is named after its lease, also
    /// by the clients of etcd. Other keys with a lease, such as members or cache entries, must not hold a lock.
    /// </summary>
    public static bool BelongsTo(string name, KeyEntry entry)
    {
        var (ending, lease) = (entry.Key[(name.Length + 1)..], entry.LeaseId);
        // Clients differ in how they write a negative lease. Ignoring a candidate would give the name two owners.
        return IsLeasedChild(name, entry) && (lease < 0
            || ending.Contains($"{lease:x}", StringComparison.OrdinalIgnoreCase)
            || ending.Contains(lease.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal));
    }

    /// <summary>Whether a key is a candidate or a participant of any name.</summary>
    public static bool IsCandidate(KeyEntry entry) =>
        entry.Key.LastIndexOf('/') is >= 0 and var end && BelongsTo(entry.Key[..end], entry);

    /// <summary>Whether a key in the range of a group is a member. A key of <see cref="AddAsync"/> is none.</summary>
    public static bool IsMemberOf(string group, KeyEntry entry) =>
        IsLeasedChild(group, entry) && !entry.Key.StartsWith($"{group}/{entry.LeaseId:x}-", StringComparison.Ordinal);

    /// <summary>Creates a place with a new key.</summary>
    /// <exception cref="SynodException">No server answered in time.</exception>
    public Task<Place> AddAsync(string name, string ending, StoredValue value, CancellationToken cancellation) =>
        CreateAsync(
            name, lease => $"{lease:x}-{Interlocked.Increment(ref _created)}{ending}", isAlone: false, value,
            cancellation);

    /// <summary>Creates a place with a given key. A lease of its own tells it from earlier and later ones.</summary>
    /// <exception cref="SynodException">No server answered in time.</exception>
    public Task<Place> ReplaceAsync(string name, string member, StoredValue value, CancellationToken cancellation) =>
        CreateAsync(name, _ => member, isAlone: true, value, cancellation);

    /// <summary>
    /// A key without a lease is data of the application. A key with a further slash belongs to another name:
    /// <c>orders/42</c> is below <c>orders</c>.
    /// </summary>
    private static bool IsLeasedChild(string name, KeyEntry entry) =>
        entry.LeaseId != 0 && !entry.Key.AsSpan(name.Length + 1).Contains('/');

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
