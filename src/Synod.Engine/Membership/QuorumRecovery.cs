using Synod.Engine.Log;
using Synod.Paxos;
using Synod.Storage.Identity;

namespace Synod.Engine.Membership;

/// <summary>
/// Makes one surviving member a cluster of its own after the quorum is lost. This is not consensus: decrees that only
/// the lost members had are lost with them. An operator's command stores a forced member list in the directory. The
/// next start ends the log with it, and can repeat that after a crash.
/// </summary>
public static class QuorumRecovery
{
    /// <summary>The log can be ahead of the stored list, for example after a full disk.</summary>
    private const ulong NumbersSkipped = 8;

    /// <summary>Returns the record with a forced list, in which this node is the only member.</summary>
    /// <param name="record">The record of a directory that belongs to a cluster.</param>
    /// <param name="peerUrl">The node's address in the new cluster.</param>
    /// <param name="origin">A random number. Lists of the old cluster are ignored, because they have another.</param>
    public static DirectoryRecord Prepare(DirectoryRecord record, string peerUrl, ulong origin)
    {
        Check.That(record.Active);
        var old = MemberListCodec.Read(record.MemberList) ?? MemberList.Of(
            record.ClusterId, [.. record.Members.Select(m => new InitialMember(m.Node, record.Name, []))],
            [.. record.Members.Select(static m => m.Identity)]);
        var publicId = old.Find(record.Node)?.PublicId ?? Member.PublicIdOf(origin, record.Name);
        var self = new MemberEntry(record.Node, publicId, record.Name, peerUrl, MemberRole.Voter)
        {
            Incarnation = record.Incarnation,
            Identity = record.Identity,
        };
        var number = old.Number + NumbersSkipped;
        var forced = old with
        {
            Origin = origin,
            Number = number,
            Members = [self],
            Voters = MemberList.ConfigurationOf(number, [self], default),
            PreviousVoters = null,
            Followed = 0,
            IsForced = true,
        };
        return record with { MemberList = MemberListCodec.Write(forced) };
    }

    /// <summary>Forces one configuration in each turn, until the log has reached the list.</summary>
    internal static void Turn(Instant now, MemberList list, NodeId self, LogHost host, Slot durableUpTo)
    {
        var number = host.Configuration.Number + 1;
        if (list.IsForced && number <= list.Number && list.Members is [var only] && only.Id == self)
        {
            var next = number < list.Number ? MemberList.ConfigurationOf(number, [only], default) : list.ToConfiguration();
            host.ForceConfiguration(now, next, durableUpTo);
        }
    }
}
