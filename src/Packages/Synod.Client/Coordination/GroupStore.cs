using Synod.Client.Keys;

namespace Synod.Client.Coordination;

/// <summary>Groups: a key for each member, under the name of the group.</summary>
internal sealed class GroupStore(KeyStore keys, Places places) : IGroups
{
    public async Task<IHeldLock> JoinAsync(
        string group, string member, StoredValue value, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(member);
        if (member.Contains('/', StringComparison.Ordinal))
        {
            throw new ArgumentException($"The name of the member {member} contains a slash.", nameof(member));
        }
        var place = await places.ReplaceAsync(group, member, value, cancellationToken).ConfigureAwait(false);
        return Ownership.Begin(keys, place, place.Revision);
    }

    public async Task<IReadOnlyList<KeyEntry>> ListAsync(string group, CancellationToken cancellationToken = default) =>
        MembersOf(group, await keys.ListAsync(Places.RangeOf(group), cancellationToken).ConfigureAwait(false));

    public IAsyncEnumerable<IReadOnlyList<KeyEntry>> ObserveAsync(
        string group, CancellationToken cancellationToken = default) =>
        keys.FollowAsync(Places.RangeOf(group), showsEachRevision: true, cancellationToken)
            .Expand<KeySnapshot, IReadOnlyList<KeyEntry>>(snapshot => [MembersOf(group, snapshot)], cancellationToken);

    private static List<KeyEntry> MembersOf(string group, KeySnapshot snapshot) =>
    [
        .. snapshot.Entries.Where(entry => Places.IsMemberOf(group, entry))
            .Select(entry => entry with { Key = entry.Key[(group.Length + 1)..] }),
    ];
}
