using System.Text.Json;
using Synod.Server.Actions;

namespace Synod.Server.Tests.Actions;

public sealed class ContentStateTests
{
    [Fact]
    public void A_page_without_content_has_no_state() =>
        Assert.Null(ContentState.Read(JsonSerializer.SerializeToElement(new { state = "ready" })));

    [Fact]
    public void The_status_has_a_row_for_each_member_and_the_disks_that_can_be_lost() => Assert.Equal(
        [
            "",
            "MEMBER  ZONE  SHARE  USED   FREE     S3 CONTENT",
            "n1      a     75 %   300 B  2.0 KiB  complete",
            "n2      -     75 %   -      -        silent for 9 s",
            "S3 content lies on up to three members, and can lose 1 disk now.",
        ],
        Read([new("n1", 2048) { Zone = "a" }, Silent("n2")]).Describe());

    [Fact]
    public void A_setting_that_has_no_effect_yet_shows_only_its_problem()
    {
        var state = Read([new("n1", 0)], "all", failuresTolerated: null, "the members disagree");
        Assert.False(state.IsPlaced);
        Assert.Equal(["S3 content: the members disagree."], state.Describe());
    }

    /// <summary>Four members have 300 of 400 bytes each, so each of the other three must take 100 more.</summary>
    [Theory]
    [InlineData(100, 100, 100, false)]
    [InlineData(100, 100, 99, true)]
    [InlineData(9000, 9000, 99, true)]
    public void A_removal_needs_room_on_three_members(long first, long second, long third, bool isRefused) =>
        Assert.Equal(
            isRefused, Read([new("n1", first), new("n2", second), new("n3", third), new("n4", 0)]).LacksRoomFor("n4"));

    [Theory]
    [InlineData(100, false)]
    [InlineData(99, true)]
    public void Further_members_make_up_for_a_full_one(long free, bool isRefused) => Assert.Equal(
        isRefused,
        Read([new("n1", 0), new("n2", 100), new("n3", 100), new("n4", free), new("n5", 0)]).LacksRoomFor("n5"));

    [Fact]
    public void A_removal_needs_no_room_if_the_member_is_dead_or_the_others_have_everything()
    {
        Holder[] full = [new("n1", 0), new("n2", 0), new("n3", 0)];
        Assert.False(Read(full).LacksRoomFor("n3"));
        Assert.False(Read([.. full, Silent("n4")]).LacksRoomFor("n4"));
        Assert.False(Read([.. full, new("n4", 0)], "all").LacksRoomFor("n4"));
    }

    [Fact]
    public void A_silent_member_does_not_count_as_a_full_one() =>
        Assert.False(Read([new("n1", 900), new("n2", 900), Silent("n3"), new("n4", 0)]).LacksRoomFor("n4"));

    [Theory]
    [InlineData("complete", "complete", "n4: the drain begins")]
    [InlineData("draining", "draining", "n4: draining")]
    [InlineData("silent", "silent for 9 s", "n4: silent, so the others copy from each other")]
    public void A_removed_member_is_never_shown_as_complete(string state, string text, string expected) =>
        Assert.Equal(expected, Read([new("n1", 0), new("n4", 0, state, text)]).DrainOf("n4"));

    [Fact]
    public void A_drain_names_the_members_that_delay_it_and_ends_with_the_row_of_its_member()
    {
        var state = Read(
        [
            new("n1", 0, "copying") { ToFetch = 8, Fetched = 2 }, new("n2", 0, "lacking", "lacks 3 chunks"),
            Silent("n3"), new("n4", 0, "draining", "draining, 5 chunks left") { ToGive = 5 },
        ]);
        Assert.Equal(
            "n4: draining, 5 chunks left; the others fetch 6 more; waiting for n2, which lacks 3 chunks; "
            + "waiting for n3, which does not answer",
            state.DrainOf("n4"));
        Assert.Null(state.DrainOf("n5"));
    }

    private static Holder Silent(string name) => new(name, null, "silent", "silent for 9 s", UsedBytes: null);

    private static ContentState Read(
        Holder[] shares, string copies = "3", int? failuresTolerated = 1, string problem = "") =>
        ContentState.Read(JsonSerializer.SerializeToElement(
            new { content = new { copies, failuresTolerated, problem, shares } }, JsonSerializerOptions.Web))!;

    private sealed record Holder(
        string Member, long? FreeBytes, string State = "complete", string Text = "complete", long? UsedBytes = 300,
        double Share = 0.75, string Zone = "", long ToFetch = 0, long Fetched = 0, long ToGive = 0);
}
