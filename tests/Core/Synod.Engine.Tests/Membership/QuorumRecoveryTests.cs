using Synod.Contracts;
using Synod.Engine.Membership;
using Synod.Paxos;
using Synod.Storage.Identity;

namespace Synod.Engine.Tests.Membership;

public sealed class QuorumRecoveryTests
{
    private const ulong NewOrigin = 77;

    private static readonly MemberList Founded = MemberList.Of(
        1, [new InitialMember(new NodeId(1), "n1", []), new InitialMember(new NodeId(2), "n2", [])],
        [new DataIdentity(1), new DataIdentity(2)]);

    [Theory]
    [InlineData(MemberRole.Voter, false)]
    [InlineData(MemberRole.Joining, true)]
    [InlineData(MemberRole.Learner, true)]
    internal void Only_a_voter_is_known_to_have_the_old_data(MemberRole role, bool mayBeIncomplete) => Assert.Equal(
        mayBeIncomplete, QuorumRecovery.MayBeIncomplete(Stored(Founded.With(Founded.Members[0] with { Role = role }))));

    [Fact]
    public void The_vote_of_its_successor_does_not_make_a_replaced_directory_complete() => Assert.True(
        QuorumRecovery.MayBeIncomplete(
            Stored(Founded.With(Founded.Members[0] with { Identity = new DataIdentity(3) }))));

    [Fact]
    public void A_forced_list_moves_above_a_log_that_is_ahead_of_the_stored_list()
    {
        var forced = MemberListCodec.Read(QuorumRecovery.Prepare(Stored(Founded), "http://a:1", NewOrigin).MemberList)!;
        var inLog = Founded with { Number = forced.Number + 3, HighestId = new NodeId(9) };
        var moved = QuorumRecovery.ListAfter(inLog, forced);
        Assert.True(moved.IsForced && moved.Number > inLog.Number);
        Assert.Equal((NewOrigin, inLog.HighestId), (moved.Origin, moved.HighestId));
        Assert.Equal("n1", Assert.Single(moved.Members).Name);
        Assert.Same(moved, QuorumRecovery.ListAfter(moved, moved));
    }

    private static DirectoryRecord Stored(MemberList list) =>
        DirectoryRecord.Fresh(new DataIdentity(1), 1, new NodeId(1), "n1") with
        {
            Active = true,
            MemberList = MemberListCodec.Write(list),
        };
}
