using Synod.Explorer.Stories;

namespace Synod.Explorer.Tests.Stories;

public class StoryTests
{
    public static TheoryData<string> Names => [.. StoryBook.All.Select(entry => entry.Name)];

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Names))]
    public void A_scenario_has_the_expected_result(string name)
    {
        var entry = StoryBook.Find(name)!;
        // The script checks its own result, and an alarm of the real classes would throw.
        var story = entry.Tell();
        Assert.Equal(entry.Title, story.Title);
        Assert.Matches("(is chosen|are chosen; .*|outcome is .*)$", story.Closing);
        Assert.All(story.Lines, line => Assert.Equal(line.Kind == StoryLineKind.Event, line.Happens is not null));
        Assert.All(story.Lines, line => Assert.NotEmpty(line.Text));
        Assert.True(story.Lines.Count(line => line.Kind == StoryLineKind.Event) >= 8);
        Assert.Equal(story.Lines, entry.Tell().Lines);
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Only_scenarios_about_bugs_have_violations_and_only_in_their_first_section(string name)
    {
        var lines = StoryBook.Find(name)!.Tell().Lines;
        var isBug = name is "forgotten-promise" or "register-lost-write"
            || name.StartsWith("bug-", StringComparison.Ordinal);
        Assert.Equal(isBug ? 2 : 0, lines.Count(line => line.Kind == StoryLineKind.Section));
        Assert.Equal(isBug, lines.Any(line => line.Kind == StoryLineKind.Violation));
        var second = lines.ToList().FindLastIndex(line => line.Kind == StoryLineKind.Section);
        Assert.DoesNotContain(lines.Skip(second + 1), line => line.Kind == StoryLineKind.Violation);
    }

    [Fact]
    public void There_are_at_least_twelve_scenarios_with_different_names()
    {
        Assert.True(StoryBook.All.Count >= 12);
        Assert.Equal(4, StoryBook.All.Count(entry => entry.Name.StartsWith("bug-", StringComparison.Ordinal)));
        Assert.Equal(StoryBook.All.Count, StoryBook.All.Select(entry => entry.Name).Distinct().Count());
        Assert.DoesNotContain(StoryBook.All, entry => entry.Name == StoryBook.Random);
        Assert.Null(StoryBook.Find("no such scenario"));
    }

    [Fact]
    public void The_scenario_of_rivals_has_two_proposers_a_refusal_a_crash_and_an_adopted_value()
    {
        var events = StoryBook.Find(StoryBook.Rivals)!.Tell().Lines
            .Where(line => line.Happens is not null).Select(line => line.Happens!.Value).ToList();
        Assert.Contains(events, what => what.Mark == EventMark.Crashes
            && what.Text.Contains("promised 1.p2", StringComparison.Ordinal));
        Assert.Contains(events, what => what.Text == "Accept 1.p1 red: no answer, it promised 1.p2");
        Assert.Contains(
            events, what => what.Text == "Promise 2.p1, accepted blue at 1.p2: a quorum, will propose blue");
    }

    [Fact]
    public void A_lost_message_is_drawn_at_its_sender_and_names_its_receiver()
    {
        Assert.Equal(
            new WorldEvent("lost: Prepare 1.p2 to a3", 1, EventMark.Loses), StoryBook.PlayRandom(1).Lines[5].Happens);

        var losses =
            from seed in Enumerable.Range(0, 100)
            let story = StoryBook.PlayRandom((ulong)seed)
            from line in story.Lines
            where line.Happens?.Mark == EventMark.Loses
            select (Words: line.Text.Split(' '), Lane: story.Lanes[line.Happens!.Value.Lane]);
        Assert.All(losses, loss => Assert.StartsWith(
            loss.Words[1] is "Prepare" or "Accept" ? loss.Words[2][^2..] : "a", loss.Lane, StringComparison.Ordinal));

        var log = StoryBook.Find("log-new-leader")!.Tell();
        Assert.Equal(0, log.Lines.First(line => line.Happens?.Mark == EventMark.Loses).Happens!.Value.Lane);
    }

    [Fact]
    public void The_same_seed_gives_the_same_scenario_and_another_seed_another_one()
    {
        Assert.Equal(StoryBook.PlayRandom(7).Lines, StoryBook.PlayRandom(7).Lines);
        Assert.NotEqual(StoryBook.PlayRandom(7).Lines, StoryBook.PlayRandom(8).Lines);
        var closings = Enumerable.Range(0, 50).Select(seed => StoryBook.PlayRandom((ulong)seed).Closing).ToList();
        Assert.Contains("a is chosen", closings);
        Assert.Contains("b is chosen", closings);
    }
}
