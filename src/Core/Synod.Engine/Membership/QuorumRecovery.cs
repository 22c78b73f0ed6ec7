using Synod.Engine.Log;
using Synod.Engine.Snapshots;
using Synod.Paxos;
using Synod.Storage.Identity;

namespace Synod.Engine.Membership;

/// <summary>
/// Makes one surviving member a cluster of its own after the quorum is lost. This is not consensus: decrees that only
/// the lost members had are lost with them. An operator's command stores a forced member list in the directory. The
/// next start ends the log with it, and can repeat that after a crash.
/// </summary>
internal static class QuorumRecovery
{
    /// <summary>The registers can be ahead of the stored list, and must see a higher number of the voters.</summary>
    private const ulong NumbersSkipped = 8;

    /// <summary>
    /// Whether the directory may lack old data, because it is not known to have caught up. A voter always has.
    /// </summary>
    public static bool MayBeIncomplete(DirectoryRecord record) =>
        MemberListCodec.Read(record.MemberList) is { } list
        && !list.Members.Any(member => member.IsVoter && member.Identity == record.Identity);

    /// <summary>Returns the record with a forced list, in which this node is the only member.</summary>
    /// <param name="record">The record of a directory that belongs to a cluster.</param>
    /// <param name="peerUrl">The node's address in the new cluster.</param>
    /// <param name="origin">A random number. Lists of the old cluster are ignored, because they have another.</param>
    public static DirectoryRecord Prepare(DirectoryRecord record, string peerUrl, ulong origin)
    {
        Check.That(record.Active);
        var old = ListOf(record);
        var publicId = old.Find(record.Node)?.PublicId ?? Member.PublicIdOf(origin, record.Name);
        var self = new MemberEntry(record.Node, publicId, record.Name, peerUrl, MemberRole.Voter)
        {
            Incarnation = record.Incarnation,
            Identity = record.Identity,
        };
        return record with { MemberList = MemberListCodec.Write(Force(old, self, origin)) };
    }

    /// <summary>
    /// Writes the state of a recovered node as the snapshot of a later slot, after which its log continues. The node
    /// must be the only member, and its actors must have ended. So the caller can change the state without a command.
    /// </summary>
    /// <param name="node">The node.</param>
    /// <param name="slot">A slot above all that the node has used.</param>
    /// <param name="write">Receives the bytes in order. The flag is true for the last ones.</param>
    public static void WriteSnapshot(StateMachineNode node, Slot slot, Action<ReadOnlyMemory<byte>, bool> write)
    {
        var (state, list) = (node.State, node.Membership.List!);
        Check.That(list.Members.Count == 1 && slot > state.AppliedUpTo && state.Configuration?.Number == list.Number);
        var header = new SnapshotHeader(
            list.ClusterId, state.Group, list.Number, state.Configuration!.Voters, slot, state.Machine.EffectSum)
        {
            Changed = state.Configuration,
        };
        new StateCursor(state, header, isWhole: true, isLocal: true)
            .WriteAll(new SnapshotOptions().SliceBytes, write);
    }

    /// <summary>An origin for <see cref="Prepare"/> that keeps the <see cref="MemberList.Lineage"/>.</summary>
    internal static ulong OriginAfter(DirectoryRecord record, ulong random) =>
        ((random >> 1) & ~(ulong)uint.MaxValue) | ListOf(record).Lineage;

    /// <summary>
    /// The list that a node adopts when its log enters a configuration. The log can be ahead of the stored list, for
    /// example after a full disk. A forced list then moves above it; otherwise it would never take effect.
    /// </summary>
    internal static MemberList ListAfter(MemberList entered, MemberList? known) =>
        known is { IsForced: true } && entered.Origin != known.Origin && entered.Number + NumbersSkipped > known.Number
            ? Force(entered, known.Members[0], known.Origin)
            : entered;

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

    private static MemberList ListOf(DirectoryRecord record) =>
        MemberListCodec.Read(record.MemberList) ?? MemberList.Of(
            record.ClusterId, [.. record.Members.Select(m => new InitialMember(m.Node, record.Name, []))],
            [.. record.Members.Select(static m => m.Identity)]);

    private static MemberList Force(MemberList old, MemberEntry self, ulong origin) => old with
    {
        Origin = origin,
        Number = old.Number + NumbersSkipped,
        Members = [self],
        Voters = MemberList.ConfigurationOf(old.Number + NumbersSkipped, [self], default),
        PreviousVoters = null,
        Followed = 0,
        IsForced = true,
    };
}
