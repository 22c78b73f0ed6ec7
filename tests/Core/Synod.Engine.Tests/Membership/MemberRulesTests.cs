using Synod.Contracts;
using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Engine.Tests.Membership;

/// <summary>The pure decisions on members.</summary>
public sealed class MemberRulesTests
{
    private static readonly MemberList Three = MemberList.Of(
        7, [.. new uint[] { 1, 2, 3 }.Select(n => new InitialMember(new NodeId(n), $"n{n}", [$"http://n{n}:1"]))],
        [new(1), new(2), new(3)]);

    private static readonly MemberEntry Third = Three.Members[2];
    private static readonly Applicant WipedThird = new(Third.Id, new DataIdentity(33), "n3");

    [Fact]
    public void An_added_member_is_in_no_quorum_before_it_has_started_and_caught_up()
    {
        var added = MemberChangeRules.Judge(View(Three, 1, 2), new AddMember("http://n4:1", false)).Next!;
        Assert.Equal(3, added.ToConfiguration().Members.Count);
        var admitted = LeaderSteps.Next(View(added, 1, 2) with { Applicants = [new(new(4), new(4), "n4")] })!;
        Assert.Equal("n1, n2, n3, n4 (joining)", admitted.ToString());
        Assert.Null(LeaderSteps.Next(View(admitted, 1, 2)));
        Assert.Null(LeaderSteps.Next(View(admitted, 1, 2, 4) with { Groups = [View(admitted, 1, 2)] }));
        Assert.Equal("n1, n2, n3, n4", LeaderSteps.Next(View(admitted, 1, 2, 4))!.ToString());
    }

    [Fact]
    public void A_voter_that_the_quorum_needs_is_neither_removed_nor_moved()
    {
        ChangeVerdict refused = MemberRefusal.QuorumNeedsMember;
        Assert.Equal(refused, MemberChangeRules.Judge(View(Three, 1, 3), new RemoveMember(Third.PublicId)));
        Assert.Equal(refused, MemberChangeRules.Judge(View(Three, 1, 3), new MoveMember(Third.PublicId, "http://x:1")));
        Assert.NotNull(MemberChangeRules.Judge(View(Three, 1, 2), new RemoveMember(Third.PublicId)).Next);
    }

    [Checklist("12")]
    [Fact]
    public void A_wiped_voter_loses_its_vote_with_the_decree_that_assigns_its_new_incarnation()
    {
        var next = LeaderSteps.Next(View(Three, 1, 2) with { Applicants = [WipedThird] })!.ToConfiguration();
        Assert.Equal((2u, false), (next.IncarnationOf(Third.Id), next.IsVoter(Third.Id)));
    }

    [Checklist("38")]
    [Fact]
    public void The_voters_do_not_change_while_the_registers_need_the_previous_ones()
    {
        var view = View(Three, 1, 2) with { AreRegistersChanging = true, Applicants = [WipedThird] };
        Assert.Null(LeaderSteps.Next(view));
        Assert.Equal(MemberRefusal.ChangeInProgress, MemberChangeRules.Judge(view, new RemoveMember(Third.PublicId)));
        var joining = View(Three.With(Third with { Role = MemberRole.Joining }), 1, 2, 3);
        Assert.Null(LeaderSteps.Next(joining with { AreRegistersChanging = true }));
    }

    [Fact]
    public void A_removed_member_stays_until_every_group_has_dropped_it()
    {
        var leaving = Three.With(Third with { Role = MemberRole.Leaving });
        var view = View(leaving, 1, 2, 3);
        Assert.Null(LeaderSteps.Next(view with { GroupLists = [Three] }));
        Assert.Null(LeaderSteps.Next(view with { GroupLists = [null] }));
        Assert.Equal("n1, n2", $"{LeaderSteps.Next(view with { GroupLists = [leaving.Without(Third)] })}");
    }

    [Fact]
    public void A_group_does_not_follow_an_older_list_than_it_has_followed_before()
    {
        var target = Three.With(Third with { Role = MemberRole.Leaving });
        var demoted = LeaderSteps.Next(View(Three, 1, 2) with { Target = target })!;
        var dropped = LeaderSteps.Next(View(demoted, 1, 2) with { Target = target })!;
        Assert.Equal("n1, n2", dropped.ToString());
        Assert.Null(LeaderSteps.Next(View(dropped, 1, 2) with { Target = Three }));
    }

    [Fact]
    public void Impossible_changes_are_refused_with_their_reason()
    {
        var view = View(Three.With(Third with { Role = MemberRole.Learner }), 1, 2);
        (MemberChange, MemberRefusal)[] cases =
        [
            (new AddMember(Third.PeerUrl, false), MemberRefusal.PeerUrlExists),
            (new AddMember("http://x:1", false, Third.Name), MemberRefusal.NameExists),
            (new MoveMember(Third.PublicId, "http://n1:1"), MemberRefusal.PeerUrlExists),
            (new PromoteMember(Three.Members[0].PublicId), MemberRefusal.NotLearner),
            (new PromoteMember(Third.PublicId), MemberRefusal.LearnerNotReady),
            (new RemoveMember(0), MemberRefusal.NotFound),
        ];
        foreach (var (change, refusal) in cases)
        {
            Assert.Equal(refusal, MemberChangeRules.Judge(view, change));
        }
    }

    [Fact]
    public void The_last_voter_is_not_removed()
    {
        var view = View(Three.Without(Three.Members[0]).Without(Three.Members[1]), 3);
        Assert.Equal(MemberRefusal.QuorumNeedsMember, MemberChangeRules.Judge(view, new RemoveMember(Third.PublicId)));
    }

    [Fact]
    public void The_number_of_a_removed_member_is_used_again_only_after_all_others()
    {
        var (removed, again) = (Three.Without(Third), new AddMember(Third.PeerUrl, false, Third.Name));
        Assert.Equal(new NodeId(4), MemberChangeRules.Judge(View(removed, 1, 2), again).Next!.Members[^1].Id);
        var usedUp = removed with { HighestId = new NodeId(MemberList.MemberNumberMax) };
        var added = MemberChangeRules.Judge(View(usedUp, 1, 2), again).Next!.Members[^1];
        Assert.Equal(new NodeId(4), added.Id); // The registers may still ask for number 3.
        Assert.NotEqual(Member.PublicIdOf(Three.Origin, added.Id.ToString()), added.PublicId);
    }

    [Fact]
    public void A_stored_announcement_without_a_level_is_read()
    {
        var older = MemberAnnouncement.Write(["http://n1:2"])[..^1];
        Assert.Equal(FeatureLevel.Initial, MemberAnnouncement.Read(new NodeId(1), older)!.Level);
    }

    [Checklist("44")]
    [Fact]
    public void A_changed_or_cut_list_is_refused_or_is_a_valid_configuration()
    {
        var bytes = MemberListCodec.Write(Three.With(Third with { Role = MemberRole.Joining })).ToArray();
        Assert.Equal(bytes, MemberListCodec.Write(MemberListCodec.Read(bytes)!).ToArray());
        for (var at = 0; at < bytes.Length; at++)
        {
            Assert.Null(MemberListCodec.Read(bytes.AsMemory(0, at)));
            foreach (var value in new byte[] { 0, 1, 2, 3, 127, 255 })
            {
                byte[] changed = [.. bytes[..at], value, .. bytes[(at + 1)..]];
                Assert.NotEqual(0, MemberListCodec.Read(changed)?.ToConfiguration().Voters.Count);
            }
        }
    }

    [Fact]
    public void Only_a_list_that_places_content_has_the_second_version_and_later_lists_keep_it()
    {
        var bytes = MemberListCodec.Write(Three.WithContentCopies(3).Without(Third));

        Assert.Equal((1, 2), (MemberListCodec.Write(Three).Span[0], bytes.Span[0]));
        Assert.Equal(3, MemberListCodec.Read(bytes)!.ContentCopies);
        Assert.Null(MemberListCodec.Read(bytes[..^1]));
    }

    private static MembershipView View(MemberList list, params uint[] keepingUp) =>
        new(list, [.. keepingUp.Select(number => new NodeId(number))]);
}
