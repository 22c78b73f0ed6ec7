using Synod.Contracts;
using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.Paxos;

namespace Synod.Engine.Discovery;

/// <summary>What a greeting means for the host of a running node.</summary>
internal enum GreetingEffect
{
    /// <summary>Nothing is left to do.</summary>
    None,

    /// <summary>A member has another address, so the links must follow.</summary>
    Moved,

    /// <summary>The instance cannot join, because the cluster has the most members.</summary>
    Full,

    /// <summary>The node must stop, because another cluster has the same secret.</summary>
    GivesWay,

    /// <summary>The node must stop, because another instance runs with a copy of its data directory.</summary>
    IsCopy,
}

/// <summary>
/// Takes the greetings that a running node gets. It adds instances that ask to join, and finds members that have moved.
/// The latter needs no quorum, because a platform can move all members at once. It is not thread-safe.
/// </summary>
/// <param name="node">The node of group 0.</param>
/// <param name="self">This instance, with the identity of its directory.</param>
/// <param name="founding">The greeting with which it founds its cluster, or null.</param>
/// <param name="revision">Returns the revision of the node's keys.</param>
internal sealed class GreetingHandler(StateMachineNode node, Instance self, Greeting? founding, Func<long> revision)
{
    /// <summary>Half of what a restore or a recovery skips by default.</summary>
    private const long JumpMin = 500_000_000;

    /// <summary>The address that a member has named, and the one in the list at that time. A newer list wins.</summary>
    private readonly SortedList<UInt128, (string Named, string Listed)> _moved = [];
    private readonly List<Enrolment> _enrolments = [];

    /// <summary>What this node tells others; null while it is neither a member nor a founder.</summary>
    public Greeting? Greeting => node.Membership.List is not { } list ? founding : new(self, InstanceStage.Member)
    {
        List = list,
        HasLeader = node.Status is { Fault: null } status && status.Leader != NodeId.None,
        Revision = revision(),
    };

    /// <summary>A member with the address at which it is now.</summary>
    public MemberEntry Locate(MemberEntry member) =>
        _moved.TryGetValue(member.Identity.Bits, out var moved) && moved.Listed == member.PeerUrl
            ? member with { PeerUrl = moved.Named }
            : member;

    /// <summary>The addresses to greet: all that are known, except those of connected members.</summary>
    /// <param name="listed">What the source of addresses has returned.</param>
    /// <param name="isConnected">Whether the link to a member is up.</param>
    public IReadOnlyList<string> Strangers(IEnumerable<string> listed, Func<NodeId, bool> isConnected)
    {
        var members = (node.Membership.List?.Members ?? []).Where(m => m.Identity != self.Identity)
            .ToLookup(m => isConnected(m.Id), m => Locate(m).PeerUrl);
        return [.. listed.Union(members[false]).Except(members[true].Append(self.PeerUrl))];
    }

    /// <summary>Takes a greeting, or the answer to one.</summary>
    public GreetingEffect Take(Greeting greeting) => (node.Membership.List, greeting) switch
    {
        ({ }, { List: not null, From: var from }) when from.Identity == self.Identity =>
            IsBehind(greeting) ? GreetingEffect.IsCopy : GreetingEffect.None,
        ({ } own, { List: { } list }) when list.Origin == own.Origin => TakeMember(own, greeting.From, list),
        ({ } own, { List: { } list, HasLeader: true }) when Outranks(greeting.Revision, list, own) =>
            GreetingEffect.GivesWay,
        ({ } own, { Stage: InstanceStage.Empty, AsksToJoin: true })
            when own.Members.All(m => m.Identity != greeting.From.Identity) => Enrol(greeting.From),
        _ => GreetingEffect.None,
    };

    /// <summary>
    /// The cluster with fewer changes of voters was founded later, or by mistake. Other changes count last, because a
    /// node that has run alone changes its address as soon as it has discovery.
    /// </summary>
    private static (ulong, int, ulong, ulong) RankOf(MemberList list) =>
        (list.Voters.Number, list.Voters.Voters.Count, list.Number, list.Origin);

    /// <summary>A restored cluster outranks its predecessor, which would hand out lower fencing tokens.</summary>
    private bool Outranks(long otherRevision, MemberList other, MemberList own) =>
        otherRevision - revision() is var lead && lead is >= JumpMin or <= -JumpMin
            ? lead > 0
            : RankOf(other).CompareTo(RankOf(own)) > 0;

    /// <summary>Of two instances with one identity, the one that serves continues. The address breaks a tie.</summary>
    private bool IsBehind(Greeting twin) => twin.From.PeerUrl != self.PeerUrl && (twin.HasLeader != Greeting!.HasLeader
        ? twin.HasLeader
        : string.CompareOrdinal(twin.From.PeerUrl, self.PeerUrl) < 0);

    private GreetingEffect TakeMember(MemberList own, Instance from, MemberList list)
    {
        node.Membership.Offer(list);
        var newest = list.Number > own.Number ? list : own;
        if (newest.Members.FirstOrDefault(m => m.Identity == from.Identity) is not { } member
            || Locate(member).PeerUrl == from.PeerUrl)
        {
            return GreetingEffect.None;
        }
        _moved[from.Identity.Bits] = (from.PeerUrl, member.PeerUrl);
        foreach (var gone in _moved.Keys.Except(newest.Members.Select(static m => m.Identity.Bits)).ToList())
        {
            _moved.Remove(gone);
        }
        return GreetingEffect.Moved;
    }

    /// <summary>
    /// The instance asks again until a list names it. The queue of the node limits the open requests.
    /// </summary>
    private GreetingEffect Enrol(Instance instance)
    {
        var last = _enrolments.Find(enrolment => enrolment.Identity == instance.Identity);
        if (last is null or { HasEnded: true })
        {
            _enrolments.RemoveAll(static enrolment => enrolment.HasEnded);
            _enrolments.Add(new Enrolment(instance));
            node.Submit(_enrolments[^1]);
        }
        return last is { IsFull: true } ? GreetingEffect.Full : GreetingEffect.None;
    }

    private sealed class Enrolment(Instance instance)
        : MemberChangeRequest(new EnrolMember(instance.Name, instance.PeerUrl, instance.Identity))
    {
        public volatile bool HasEnded;
        public volatile bool IsFull;

        public DataIdentity Identity => instance.Identity;

        public override void Done(MemberList list) => HasEnded = true;

        public override void Refused(MemberRefusal refusal) =>
            (IsFull, HasEnded) = (refusal == MemberRefusal.TooManyMembers, true);

        public override void Fail(Failure failure) => HasEnded = true;
    }
}
