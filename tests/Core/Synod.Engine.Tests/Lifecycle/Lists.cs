using Synod.Contracts;
using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Engine.Tests.Lifecycle;

internal static class Lists
{
    /// <summary>The first list of a cluster. Member n has the directory <paramref name="disks"/> + n.</summary>
    public static MemberList Founded(int founders, uint disks = 0) => MemberList.Of(
        7, [.. Numbers(founders).Select(n => new InitialMember(new NodeId(n), $"n{n}", [$"http://n{n}:1"]))],
        [.. Numbers(founders).Select(n => new DataIdentity(disks + n))]);

    public static MemberList Grown(this MemberList list, MemberRole role = MemberRole.Voter)
    {
        var n = list.HighestId.Number + 1;
        return list.With(new MemberEntry(new NodeId(n), n, $"n{n}", $"http://n{n}:1", role)
        {
            Incarnation = (uint)list.Number + 1,
            Identity = new DataIdentity(n),
        });
    }

    private static IEnumerable<uint> Numbers(int count) => Enumerable.Range(1, count).Select(n => (uint)n);
}
