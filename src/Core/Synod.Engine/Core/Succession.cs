using Synod.Engine.Log;
using Synod.Paxos;

namespace Synod.Engine.Core;

/// <summary>
/// Decides whether this node may be elected, and when it asks another member to lead because of its
/// <see cref="Stall"/>. It affects only liveness. See docs/decisions/0090.
/// </summary>
internal sealed class Succession(NodeContext node, LogHost host, OwnStalls stalls)
{
    /// <summary>A stall, or a slow choice of a decree, is remembered for so many election timeouts.</summary>
    private const int RememberedTimeouts = 5;

    /// <summary>The longest patience is half an election timeout, doubled so many times.</summary>
    private const int DoublingsMax = 5;

    /// <summary>An election needs two syncs within its timeout. A decree needs one.</summary>
    private const double SlowChoicePart = 0.4;

    /// <summary>It is longer than a round in which five members step aside with the longest patience.</summary>
    private static readonly TimeSpan DoublingsLast = TimeSpan.FromMinutes(2);

    private readonly NodeId _self = node.Options.Self;
    private readonly TimeSpan _timeout = node.Options.Replica.ElectionTimeout;
    private readonly TimeSpan _heartbeat = node.Options.Replica.HeartbeatInterval;
    private readonly WaitGauge _stall = new(node.Options.Replica.HeartbeatInterval * 2);
    private readonly WaitGauge _choices = new(node.Options.Replica.HeartbeatInterval * 2);

    /// <summary>For each voter that has had a stall, this node included: until when that counts against it.</summary>
    private readonly SortedList<NodeId, Instant> _doubtedUntil = [];
    private Instant _choicesSlowUntil;
    private Instant _lookAt;
    private Instant _leaderSeenAt;
    private (Instant At, int Place, int Times) _asked;

    /// <summary>
    /// Whether this node may be elected. After a stall it leaves the first attempt to the others. It does not refuse
    /// for longer, because all members can have had that stall.
    /// </summary>
    public bool IsElectable(Instant now) => stalls.Current is Stall.None or Stall.Links
        && !(IsDoubted(now, _self) && host.Leader == NodeId.None && now - _leaderSeenAt < _timeout / 2);

    /// <summary>One turn. It needs no timer, because the core has a turn at every heartbeat.</summary>
    public void Turn(Instant now)
    {
        if (now < _lookAt)
        {
            return;
        }
        _lookAt = now + (_heartbeat / 2);
        stalls.Look(now);
        Remember(now);
        if (host.IsLeading && _stall.Wait >= Patience(now) && now - _asked.At >= _timeout && CanOthersElect(now))
        {
            AskNextVoter(now);
        }
    }

    private bool IsDoubted(Instant now, NodeId voter) =>
        _doubtedUntil.Count > 0 && _doubtedUntil.TryGetValue(voter, out var until) && now < until;

    private void Remember(Instant now)
    {
        var until = now + (_timeout * RememberedTimeouts);
        var (voters, isStalled) = (host.Configuration.Voters, stalls.Current != Stall.None);
        _stall.SampleCondition(now, isStalled);
        _choices.Sample(now, host.ChosenUpTo.Number, host.ChosenUpTo.Number + host.OpenSlots);
        if (_choices.Wait >= (_timeout * SlowChoicePart) + host.Delays.Progress)
        {
            _choicesSlowUntil = until;
        }
        if (isStalled && voters.Count > 1)
        {
            _doubtedUntil[_self] = until;
        }
        if (host.Leader == NodeId.None)
        {
            return; // A voter is not electable at the beginning of a configuration, which is no stall.
        }
        _leaderSeenAt = now;
        for (var place = 0; place < voters.Count; place++)
        {
            if (voters[place] != _self && host.LastHeartbeatOf(voters[place]) is { Electable: false })
            {
                _doubtedUntil[voters[place]] = until;
            }
        }
    }

    /// <summary>
    /// How long a stall must last. In the shortest time, the peers report a stall that they share with this node.
    /// The time doubles with each request, because a load can stall whichever member leads. It is longest while the
    /// other disks are slow too, because they may then be unable to elect any leader.
    /// </summary>
    private TimeSpan Patience(Instant now)
    {
        var areDisksSlow = now < _choicesSlowUntil && stalls.Current != Stall.Links;
        return _timeout / 2 * (1 << (areDisksSlow ? DoublingsMax : Math.Min(TimesAsked(now), DoublingsMax)));
    }

    private int TimesAsked(Instant now) => now - _asked.At < DoublingsLast ? _asked.Times : 0;

    /// <summary>A successor without a quorum of promises would end this leadership, and begin none.</summary>
    private bool CanOthersElect(Instant now)
    {
        var canPromise = stalls.Current != Stall.Links && !stalls.HasDiskWaited(now, _timeout / 2);
        var (voters, promising) = (host.Configuration.Voters, MemberSet.Empty);
        for (var place = 0; place < voters.Count; place++)
        {
            if (voters[place] == _self ? canPromise : host.KeepsUp(voters[place]))
            {
                promising = promising.With(place);
            }
        }
        return host.Configuration.Quorums.IsPhase1Quorum(promising);
    }

    /// <summary>Asks one voter after the other, because one can fail to campaign.</summary>
    private void AskNextVoter(Instant now)
    {
        var voters = host.Configuration.Voters;
        for (var step = 1; step <= voters.Count; step++)
        {
            var place = (_asked.Place + step) % voters.Count;
            if (!IsDoubted(now, voters[place]) && host.TryTransferLeadership(now, voters[place]))
            {
                _asked = (now, place, TimesAsked(now) + 1);
                node.Observer.SteppingAside(voters[place], Describe(stalls.Current));
                return;
            }
        }
    }

    private static string Describe(Stall stall) => stall switch
    {
        Stall.Disk => "its disk does not finish a write; check the disk and its free space",
        Stall.Apply => "its apply thread is blocked or far behind; check the disk, and the load of the machine",
        Stall.Value => "a command waits for a damaged value; replace the disk soon",
        _ => "its data connections to a majority deliver nothing; check the network",
    };
}
