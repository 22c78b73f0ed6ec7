using Synod.Paxos;
using Synod.Registers.Changes;
using Synod.Registers.Core;
using Synod.Registers.Scans;

namespace Synod.Registers.Repair;

/// <summary>
/// Gives this node's acceptor the changes that it has missed. This class decides when a <see cref="CatchUpPass"/>
/// runs: at once, after a request, for a wanted horizon, and otherwise at an interval.
/// </summary>
internal sealed class RegisterCatchUp(RegisterContext context, ChangeRounds rounds)
{
    /// <summary>Distinguishes the tickets of its lists from those of scans and of the rescan.</summary>
    public const ulong TicketFlag = 1UL << 61;

    private readonly Instant _createdAt = context.Now;

    /// <summary>Null between two passes.</summary>
    private CatchUpPass? _pass;

    /// <summary>Whether a request has come since the last pass began.</summary>
    private bool _isRequested;
    private Instant _intervalEndsAt;

    /// <summary>Until then, values of a rescan may still be on their way to this node.</summary>
    private Instant _drainedAt;

    /// <summary>Whether the disk is full. The rest of the journal is then needed for deletions.</summary>
    public bool IsPaused { get; set; }

    /// <summary>While the members change, the rescan writes the registers.</summary>
    public bool CanRun =>
        context.Options.CatchUpEvery is not null && context.IsMember && !context.IsChanging && !IsPaused;

    /// <summary>When the next turn is due.</summary>
    public Instant Next => CanRun ? _pass?.Next ?? NextPassAt() : Instant.Never;

    /// <summary>This node may have missed changes, for example because a link has come up.</summary>
    public void Request()
    {
        // The running pass may already have passed the missed keys, so another one follows it.
        _isRequested = true;
        if (_pass is { HasCompared: false })
        {
            _pass = null; // It has no work to lose, and its answers can be of any age.
        }
    }

    /// <summary>Takes the next registers of a peer.</summary>
    public void Take(NodeId from, ulong ticket, ScanPage page) => _pass?.Take(from, ticket, page);

    /// <summary>Takes the digests and registers of a peer. Returns false if no correct peer sends them.</summary>
    public bool TryTake(NodeId from, ulong ticket, RangeAnswer answer) => _pass?.TryTake(from, ticket, answer) ?? true;

    /// <summary>Does what is due.</summary>
    /// <param name="persistedUpTo">The last durable record.</param>
    public void Turn(ulong persistedUpTo)
    {
        if (!CanRun)
        {
            return;
        }
        if (_pass is null)
        {
            BeginIfDue();
        }
        else if (_pass.TryComplete(persistedUpTo))
        {
            context.Counters.CatchUps++;
            context.Counters.LastCompleteCatchUp = context.Counters.CatchUpsBegun;
            _intervalEndsAt = context.Now + context.Options.CatchUpEvery!.Value;
            _pass = null;
        }
    }

    private Instant NextPassAt()
    {
        if (_drainedAt > context.Now)
        {
            return _drainedAt;
        }
        return _isRequested || context.Horizons.Wanted != 0 ? context.Now : _intervalEndsAt;
    }

    private void BeginIfDue()
    {
        if (context.Now < NextPassAt())
        {
            return;
        }
        if (context.FollowsRescan)
        {
            _drainedAt = _createdAt + LongestQueue(); // A rescan ends without its slowest receiver.
        }
        if (context.Now >= _drainedAt)
        {
            context.Counters.CatchUpsBegun++;
            _isRequested = false;
            _pass = new CatchUpPass(context, rounds);
        }
    }

    /// <summary>How long a value can take that waits in the lane of repairs; zero if none waits.</summary>
    private TimeSpan LongestQueue() => context.Configuration.Voters
        .Select(peer => context.Links.DelayOf(peer, RepairRound.OwnLane))
        .Max(delay => delay.Queued > TimeSpan.Zero ? delay.BeforeReplace + context.Options.ResendAfter : default);
}
