using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>
/// One configuration of a log, with the names, addresses and data directories of its members. It is immutable. Nodes
/// pass on only chosen lists, so a node can adopt any list with a higher number before its log has caught up.
/// </summary>
internal sealed record MemberList
{
    /// <summary>The highest number of a member. The stamps of registers have one byte for it.</summary>
    public const uint MemberNumberMax = byte.MaxValue;

    /// <summary>Why a node stops whose number is no longer in the list.</summary>
    public const string RemovedText = "this member was removed from the cluster. To use the machine again, delete its "
        + "data directory, run synod member add, and start it with the settings that this command prints";

    /// <summary>Why a removed instance with discovery stops. Its next start joins as a new member.</summary>
    internal const string RetiredText = "the cluster has removed this member";

    private readonly MemberEntry[] _members = [];

    /// <summary>The id of the cluster.</summary>
    public required ulong ClusterId { get; init; }

    /// <summary>
    /// Derived from the data directories of the founders. Two clusters that were founded with the same settings have
    /// the same id, but different origins.
    /// </summary>
    public required ulong Origin { get; init; }

    /// <summary>The number of the configuration.</summary>
    public required ulong Number { get; init; }

    /// <summary>The members in order of their numbers.</summary>
    public required IReadOnlyList<MemberEntry> Members
    {
        get => _members;
        init => _members = value as MemberEntry[] ?? [.. value];
    }

    /// <summary>The highest number that a member has ever had.</summary>
    public required NodeId HighestId { get; init; }

    /// <summary>The configuration of slot 0.</summary>
    public required Configuration First { get; init; }

    /// <summary>The voters alone, under the number of the list that changed them last. Registers use it.</summary>
    public required Configuration Voters { get; init; }

    /// <summary>The <see cref="Voters"/> before that change; null if they have never changed.</summary>
    public Configuration? PreviousVoters { get; init; }

    /// <summary>The part of the origin that a recovery keeps. A founding or a restore begins a new one.</summary>
    internal uint Lineage => (uint)Origin;

    /// <summary>In a group other than 0: the number of the last list of group 0 that this group has followed.</summary>
    internal ulong Followed { get; init; }

    /// <summary>The random id of the operator's request that made this list; 0 if the leader made it.</summary>
    internal ulong RequestId { get; init; }

    /// <summary>No quorum has chosen this list: see <see cref="QuorumRecovery"/>.</summary>
    internal bool IsForced { get; init; }

    /// <summary>
    /// In group 0: how many members keep each chunk of the object store, which defines the values. It is 0 until the
    /// cluster first places chunks. From then on, a removed member stays until the object store releases it.
    /// </summary>
    internal byte ContentCopies { get; init; }

    /// <summary>The member with this number, or null.</summary>
    public MemberEntry? Find(NodeId id)
    {
        foreach (var member in _members)
        {
            if (member.Id == id)
            {
                return member;
            }
        }
        return null;
    }

    /// <summary>
    /// Whether this data directory is the one of this member. No other may speak for it, in any store.
    /// </summary>
    public bool Names(NodeId id, DataIdentity directory) => Find(id)?.Identity == directory;

    /// <summary>The members as a line for the log.</summary>
    public override string ToString() => string.Join(
        ", ", Members.Select(static m => m.IsVoter ? $"{m}" : $"{m} ({m.Role.ToString().ToLowerInvariant()})"));

    /// <summary>The first list of a cluster whose bootstrap is complete.</summary>
    internal static MemberList Of(
        ulong clusterId, IReadOnlyList<InitialMember> founders, IReadOnlyList<DataIdentity> identities)
    {
        MemberEntry[] members =
        [
            .. founders.Zip(identities, (founder, identity) => founder.ToEntry(clusterId) with
            {
                Incarnation = Configuration.FirstIncarnation,
                Identity = identity,
            }),
        ];
        var first = ConfigurationOf(1, members, default);
        return new MemberList
        {
            ClusterId = clusterId,
            Origin = identities.Aggregate(0UL, static (sum, identity) => SplitMix64.Mix(sum ^ (ulong)identity.Bits)),
            Number = 1,
            Members = members,
            HighestId = members[^1].Id,
            First = first,
            Voters = first,
        };
    }

    /// <summary>
    /// An entry for a new member. A number that is used again is as safe as a replaced disk, because the member gets a
    /// new incarnation. It is the next free one after the newest member that the list still has.
    /// </summary>
    internal MemberEntry NewMember(string name, string peerUrl, MemberRole role)
    {
        if (HighestId.Number < MemberNumberMax)
        {
            var unused = new NodeId(HighestId.Number + 1);
            return new MemberEntry(unused, Member.PublicIdOf(Origin, unused.ToString()), name, peerUrl, role);
        }
        var newest = Members.MaxBy(static m => m.Incarnation)!.Id.Number;
        var id = Enumerable.Range(0, (int)MemberNumberMax)
            .Select(step => new NodeId(((newest + (uint)step) % MemberNumberMax) + 1))
            .First(id => Find(id) is null && PreviousVoters?.IsVoter(id) != true);
        return new MemberEntry(id, Member.PublicIdOf(Origin + Number, id.ToString()), name, peerUrl, role);
    }

    /// <summary>The next list, in which this member is added or changed.</summary>
    internal MemberList With(MemberEntry member) =>
        Next([.. Members.Where(m => m.Id != member.Id).Append(member).OrderBy(static m => m.Id)]);

    /// <summary>The next list, with the same members.</summary>
    internal MemberList WithContentCopies(byte copies) => Next(_members) with { ContentCopies = copies };

    /// <summary>The next list, without this member.</summary>
    internal MemberList Without(MemberEntry member) => Next([.. Members.Where(m => m.Id != member.Id)]);

    /// <summary>The decree of this list. A member without a data directory is not part of the log yet.</summary>
    internal Configuration ToConfiguration() => ConfigurationOf(
        Number, [.. Members.Where(static m => m.Incarnation != 0)], new Value(MemberListCodec.Write(this)));

    internal static Configuration ConfigurationOf(ulong number, MemberEntry[] members, Value attachment) => new(
        number, members.Select(static m => new ConfigurationMember(m.Id, m.Incarnation, m.IsVoter)),
        QuorumSystem.Majority(members.Count(static m => m.IsVoter)), attachment);

    /// <summary>Whether each other member still waits for its data. It also holds without other members.</summary>
    internal bool HasOnlyJoinersBeside(NodeId self) =>
        Members.All(member => member.Id == self || member.Role == MemberRole.Joining);

    private MemberList Next(MemberEntry[] members)
    {
        var voters = ConfigurationOf(Number + 1, Array.FindAll(members, static m => m.IsVoter), default);
        var next = this with
        {
            Number = Number + 1,
            Members = members,
            HighestId = members[^1].Id > HighestId ? members[^1].Id : HighestId,
            RequestId = 0,
            IsForced = false,
        };
        return voters.Voters.SequenceEqual(Voters.Voters) ? next : next with { Voters = voters, PreviousVoters = Voters };
    }
}
