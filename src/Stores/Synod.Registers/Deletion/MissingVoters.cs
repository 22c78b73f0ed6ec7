using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Core;

namespace Synod.Registers.Deletion;

/// <summary>
/// Decides which voters a removal skips. While one is missing and tombstones take too much memory, it keeps the
/// <see cref="Horizons"/> of the others above them.
/// </summary>
internal sealed class MissingVoters(RegisterContext context)
{
    /// <summary>So a tombstone is below the horizons when its removal is due.</summary>
    private const int PassesPerRemoval = 4;

    private readonly Instant?[] _askedSince = new Instant?[context.Configuration.Voters.Count];
    private Instant _askedLast;
    private Instant _due;
    private ulong _nextHorizon;

    /// <summary>Whether removals go on without the missing voters.</summary>
    public bool AreSkipped { get; private set; }

    /// <summary>The time between two horizons.</summary>
    public TimeSpan RaiseEvery => context.Options.RemoveAfter / PassesPerRemoval;

    /// <summary>When the next turn is due.</summary>
    public Instant Next => AreSkipped ? _due : Instant.Never;

    private bool NeedsSpace => context.Acceptor.Tombstones.Count > 0
        && (context.Acceptor.Tombstones.Count >= context.Options.WaitingTombstonesMax
            || context.Acceptor.Bytes >= context.Memory.BytesMax / 2);

    /// <summary>A removal has asked all voters for their report.</summary>
    public void Asked()
    {
        _askedLast = context.Now;
        foreach (ref var since in _askedSince.AsSpan())
        {
            since ??= context.Now;
        }
    }

    public void Answered(NodeId voter) => _askedSince[context.Configuration.PlaceOf(voter)] = null;

    public void Turn()
    {
        AreSkipped = context.IsMember && !context.IsChanging && context.Options.CatchUpEvery is not null
            && NeedsSpace && IsAnyMissing();
        if (!AreSkipped)
        {
            _nextHorizon = 0;
        }
        else if (context.Now >= _due)
        {
            // The round was drawn one period ago. The present one would refuse every ballot that is in use.
            context.Horizons.Want(_nextHorizon);
            _nextHorizon = context.Acceptor.HighestRound + 1;
            _due = context.Now + RaiseEvery;
        }
    }

    /// <summary>The voters that the removal of a tombstone need not ask; null if it must wait.</summary>
    public MemberSet? SkippedFor(Ballot tombstone)
    {
        var (voters, horizons) = (context.Configuration, context.Horizons);
        var above = MemberSet.Empty;
        for (var place = 0; AreSkipped && place < _askedSince.Length; place++)
        {
            var voter = voters.Voters[place];
            var horizon = voter == context.Self ? horizons.State.Own : horizons.Of(voter, voters.IncarnationOf(voter));
            above = HorizonRule.Covers(horizon, tombstone) && !IsMissing(place) ? above.With(place) : above;
        }
        return HorizonRule.SkippedBeside(voters, above) ?? (context.Peers.AreAllUp ? MemberSet.Empty : null);
    }

    private bool IsAnyMissing()
    {
        for (var place = 0; place < _askedSince.Length; place++)
        {
            if (IsMissing(place))
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>A voter whose disk is full or stalls is connected, and answers none of several questions.</summary>
    private bool IsMissing(int place) =>
        !context.Peers.Reachable.Contains(place) || _askedLast - _askedSince[place] >= context.Options.RequestTimeout;
}
