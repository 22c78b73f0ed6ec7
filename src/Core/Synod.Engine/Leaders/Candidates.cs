using Synod.Engine.Log;
using Synod.Engine.Proofs;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Engine.Leaders;

/// <summary>Collects what this node knows of the voters of one log, from heartbeats, standings and verdicts.</summary>
internal sealed class Candidates(NodeContext node, LogHost host)
{
    /// <summary>A stall counts against a follower for so many election timeouts.</summary>
    private const int RememberedTimeouts = 5;

    private readonly NodeId _self = node.Options.Self;
    private readonly TimeSpan _remembered = node.Options.Replica.ElectionTimeout * RememberedTimeouts;

    /// <summary>For each voter that has had a stall, this node included: until when that counts.</summary>
    private readonly SortedList<NodeId, Instant> _stalledUntil = [];

    /// <summary>One for each voter of <see cref="_configuration"/>, at its place.</summary>
    private Candidate[] _voters = [];
    private Configuration? _configuration;

    public ReadOnlySpan<Candidate> Voters => _voters;

    /// <summary>The verdict at the last <see cref="Look"/>; null if none held.</summary>
    public MemberVerdict? Verdict { get; private set; }

    public bool DoWritesWait => Verdict is { Waiting.Count: > 0 };

    /// <summary>Null without a whole node.</summary>
    public IProofSource? Proofs => (node.Members.Followed ?? node.Members).Proofs;

    /// <summary>Returns null for a member that had no vote at the last <see cref="Look"/>.</summary>
    public Candidate? Find(NodeId member) =>
        _configuration?.PlaceOf(member) is { } place and >= 0 ? _voters[place] : null;

    /// <param name="now">The time of the turn.</param>
    /// <param name="isStalled">Whether this node has a stall.</param>
    public void Look(Instant now, bool isStalled)
    {
        var voters = host.Configuration.Voters;
        var verdict = Proofs?.Last is { } last && last.HoldsAt(now) ? last : null;
        if (!ReferenceEquals(verdict, Verdict) || !ReferenceEquals(host.Configuration, _configuration))
        {
            Verdict = verdict;
            _configuration = host.Configuration;
            _voters = WithReach(voters, verdict, node.Members.Group);
        }
        Check.That(_voters.Length == voters.Count);
        foreach (ref var voter in _voters.AsSpan())
        {
            var id = voter.Id;
            var heartbeat = host.LastHeartbeatOf(id);
            // A voter without a leader is also unelectable while it leaves the first attempt to others.
            var stalls = id == _self ? isStalled : heartbeat is { Electable: false, Leader.IsNone: false };
            if (stalls && voters.Count > 1)
            {
                _stalledUntil[id] = now + _remembered;
            }
            voter = voter with
            {
                HasStalled = id == host.Leader ? stalls : _stalledUntil.TryGetValue(id, out var until) && now < until,
                Standing = Proofs?.StandingOf(id) ?? default,
                IsFit = id == _self ? !isStalled && !IsFarBehind()
                    : heartbeat is { } heard && host.KeepsUp(id) && CanAct(heard),
                CanPromise = id == _self ? !DoesDiskLag(now) : heartbeat is { Electable: true, QuorumConnected: true },
            };
        }
    }

    private static Candidate[] WithReach(IReadOnlyList<NodeId> voters, MemberVerdict? verdict, uint store) =>
        [.. voters.Select(voter => new Candidate { Id = voter, Reach = Reach.Of(voter, verdict, voters, store) })];

    /// <summary>
    /// A peer that does not hear the leader cannot challenge it. One that campaigns already still counts, because the
    /// next best voter would otherwise outbid it.
    /// </summary>
    private bool CanAct(in Heartbeat peer) => peer.QuorumConnected
        && (!peer.Leader.IsNone || host.Leader == NodeId.None || peer.Promised > host.LeaderBallot);

    /// <summary>A promise needs only the disk. It is one of the two syncs that must fit into a timeout.</summary>
    private bool DoesDiskLag(Instant now) =>
        host.OldestUnsynced <= now && now - host.OldestUnsynced >= node.Options.Replica.ElectionTimeout / 2;

    private bool IsFarBehind() => host.LastHeartbeatOf(host.Leader) is { } leader
        && leader.ChosenUpTo.Number > host.ChosenUpTo.Number + (ulong)node.Options.Replica.CampaignLagSlotsMax;
}
