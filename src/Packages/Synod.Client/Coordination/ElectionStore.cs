using System.Runtime.CompilerServices;
using Synod.Client.Keys;

namespace Synod.Client.Coordination;

/// <summary>Elections: an <see cref="OwnershipQueue"/> whose owner is the leader.</summary>
internal sealed class ElectionStore(KeyStore keys, OwnershipQueue queue) : IElections
{
    public async Task<ILeadership> CampaignAsync(
        string name, StoredValue value, CancellationToken cancellationToken = default) =>
        await queue.EnterAsync(name, value, cancellationToken).ConfigureAwait(false);

    public async Task<KeyEntry?> GetLeaderAsync(string name, CancellationToken cancellationToken = default) =>
        (await queue.FindOwnerAsync(name, cancellationToken).ConfigureAwait(false)).Owner;

    public async IAsyncEnumerable<KeyEntry> ObserveAsync(
        string name, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        KeyEntry? last = null;
        while (true)
        {
            var (leader, revision) = await queue.FindOwnerAsync(name, cancellationToken).ConfigureAwait(false);
            if (leader is not null && leader != last)
            {
                yield return last = leader;
            }
            // Without a leader any new key may be one. Otherwise only the leader's key matters.
            var watched = leader is null ? Places.RangeOf(name) : leader.Key;
            var changes = keys.WatchUntilCompactedAsync(watched, revision + 1, cancellationToken);
            await foreach (var change in changes.ConfigureAwait(false))
            {
                if (leader is null || change.Entry is null)
                {
                    break;
                }
                yield return last = change.Entry;
            }
        }
    }
}
