using Synod.Engine.Lifecycle;
using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>
/// Tells the status what is normal during a change of members, and what takes long. No change depends on it.
/// </summary>
internal sealed class ChangeWatch(MemberBoard board, TimeSpan electionTimeout)
{
    /// <summary>A small store is written under new voters within so many election timeouts.</summary>
    private const int RewriteTimeoutsMax = 5;

    private (ulong List, ulong Log) _numbers;
    private Instant _calmAt;
    private (ulong Voters, Instant Since) _rewrite;

    /// <summary>A change ends the leadership and all heartbeats. Call this before the status shows that.</summary>
    /// <param name="configuration">The number of the replica's configuration.</param>
    public void Notice(ulong configuration)
    {
        var numbers = (board.List?.Number ?? 0, configuration);
        if (numbers != _numbers)
        {
            (_numbers, _calmAt) = (numbers, Instant.Never);
            board.BeforeChange = board.RecentView?.KeepingUp.Union(board.BeforeChange ?? []).ToList();
        }
    }

    public void LinkDown(NodeId peer) =>
        board.BeforeChange = board.BeforeChange?.Where(member => member != peer).ToList();

    /// <param name="now">The time of the turn.</param>
    /// <param name="view">See <see cref="MemberBoard.RecentView"/>.</param>
    public void Turn(Instant now, MembershipView? view)
    {
        _calmAt = Instant.Min(_calmAt, now + electionTimeout);
        board.BeforeChange = now < _calmAt ? board.BeforeChange : null;

        var voters = view is { AreRegistersChanging: true } ? view.List.Voters.Number : 0;
        _rewrite = voters == _rewrite.Voters ? _rewrite : (voters, now);
        board.DelaysChanges = voters == 0 || now - _rewrite.Since < electionTimeout * RewriteTimeoutsMax ? null
            : view!.Stores.NeedsPreviousVoters(view.List, StoreName.Objects) ? StoreName.Registers
            : StoreName.Objects;
    }
}
