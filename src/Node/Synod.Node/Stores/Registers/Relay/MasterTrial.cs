using Synod.Engine.Proofs;
using Synod.Paxos;

namespace Synod.Node.Stores.Registers.Relay;

/// <summary>
/// Decides whether load balancers should leave a node that Sentinel's clients have just left. A backlog can come from
/// an overload, which follows those clients. So the other members are tried first, and the node loses only if it still
/// needs reliefs afterwards.
/// </summary>
internal sealed class MasterTrial
{
    /// <summary>It bridges the time to the next verdict of a peer, and the way of its notice.</summary>
    public static readonly TimeSpan ReliefHoldsFor = TimeSpan.FromSeconds(10);

    /// <summary>An overload shows at the next member within this time.</summary>
    private static readonly TimeSpan TrialTime = TimeSpan.FromSeconds(5);

    /// <summary>A fault needs only a second round of verdicts. The reliefs of one arrive within this time.</summary>
    private static readonly TimeSpan RoundTime = Proof.StepTimeMax;

    /// <summary>A verdict takes longer only if it waits for a full line.</summary>
    private static readonly TimeSpan ResultWithin = TimeSpan.FromSeconds(1);

    /// <summary>Since when the others have served without a wait, and the last relief. Neither decreases.</summary>
    private (Instant TriedSince, Instant Last)? _reliefs;

    /// <summary>When the last verdict was asked for.</summary>
    private Instant? _judgedAt;

    /// <summary>Whether it shows a fault of this node that no load explains.</summary>
    private bool _isFaulty;

    /// <summary>A line that delays proofs lets some pass. So a verdict without them counts until this time.</summary>
    private Instant _missesProofsUntil;

    /// <summary>Whether the last relief still holds.</summary>
    public bool IsRunning => _reliefs is not null;

    /// <summary>Whether the trial has ended, and no verdict from after its end shows the result.</summary>
    public bool NeedsVerdict(Instant now) => EndAt(now) is { } end && end <= now && !(_judgedAt >= end);

    /// <summary>A relief from just before the end also stands, unless a verdict soon refutes it.</summary>
    public bool IsLost(Instant now) => EndAt(now) is { } end && _reliefs is { Last: var last }
        && (last >= end || (end - last < ResultWithin && now - end >= ResultWithin && NeedsVerdict(now)));

    public void TakeRelief(Instant now)
    {
        Check.That(!(_reliefs?.TriedSince > now || _reliefs?.Last > now));
        _reliefs = (_reliefs?.TriedSince ?? now, now);
    }

    public void TakeVerdict(Instant askedAt, bool isFaulty, bool missesProofs)
    {
        _judgedAt = askedAt;
        _isFaulty = isFaulty;
        _missesProofsUntil = missesProofs ? askedAt + ReliefHoldsFor : _missesProofsUntil;
    }

    /// <param name="now">The time of the look.</param>
    /// <param name="doOthersWait">Whether the commands of a member that has clients wait too.</param>
    public void Look(Instant now, bool doOthersWait)
    {
        if (now - _reliefs?.Last >= ReliefHoldsFor)
        {
            _reliefs = null;
        }
        // An overload can show late. It then refutes a lost trial too, unless this node has more than a backlog.
        if (_reliefs is { } reliefs && doOthersWait && !(IsMoreThanBacklog(now) && IsLost(now)))
        {
            _reliefs = reliefs with { TriedSince = now };
        }
    }

    private Instant? EndAt(Instant now) => _reliefs?.TriedSince + (IsMoreThanBacklog(now) ? RoundTime : TrialTime);

    /// <summary>The first verdict can take a line for blocked that has only begun to fill.</summary>
    private bool IsMoreThanBacklog(Instant now) =>
        (_isFaulty && _judgedAt >= _reliefs?.TriedSince) || now < _missesProofsUntil;
}
