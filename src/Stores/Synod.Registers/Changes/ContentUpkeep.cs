using Synod.Paxos;
using Synod.Registers.Contents;
using Synod.Registers.Deletion;
using Synod.Registers.Expiry;

namespace Synod.Registers.Changes;

/// <summary>
/// The writes that a round adds without a request: it renews tombstones, and removes expired content. Each method
/// returns whether it has changed the content.
/// </summary>
internal sealed class ContentUpkeep(
    RegisterContent content, Horizons horizons, WatchedKeys watches, ExpiryClock expiries)
{
    /// <summary>
    /// Replaces a tombstone that a majority can have removed without this node or another voter. It hides the dead
    /// value of that voter, and its version shows a watch that the register can have changed.
    /// </summary>
    public bool RenewTombstone(KeyProposer key, ulong round)
    {
        if (horizons.IsDead(key.Proposer.ValueBallot, key.Horizon))
        {
            var version = content.NextVersion(round);
            Check.That(content.TryRead(null)); // The changes in a dead value may never have happened.
            content.Version = version;
            return true;
        }
        return RenewForWatches(key, round);
    }

    public bool RenewForWatches(KeyProposer key, ulong round)
    {
        // A lock has fixed the version of its write. That write would lower a renewed version.
        var isLocked = content.Transactions.Intent is not null;
        if (content.Version != 0 || isLocked || !watches.HasOlder(key.Hash, horizons.Rises))
        {
            return false;
        }
        content.Version = content.NextVersion(round);
        return true;
    }

    public bool RemoveIfExpired(Instant now, KeyProposer key, ulong round)
    {
        // A transaction relies on the content while its intent is there.
        if (!expiries.HasExpired(now, key.Key.Span, key.Hash, content.ExpiryStamp, content.TimeToLive, content.Date)
            || content.Transactions.Intent is not null)
        {
            return false;
        }
        content.Version = content.NextVersion(round);
        content.Delete();
        return true;
    }
}
