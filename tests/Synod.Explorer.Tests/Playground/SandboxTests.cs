using Synod.Explorer.Playground;

namespace Synod.Explorer.Tests.Playground;

public class SandboxTests
{
    public static TheoryData<string> Bugs => [.. PlantedBug.All.Select(bug => bug.Name)];

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("none", "no counter-example")]
    [InlineData("small-quorum", "has 10 steps")]
    [InlineData("counts-twice", "has 12 steps")]
    [InlineData("ignores-values", "has 14 steps")]
    [InlineData("forgets-promise", "has 15 steps")]
    public void The_search_finds_a_shortest_trace(string bug, string closing) =>
        Assert.Contains(closing, Find(bug).FindCounterExample().Closing, StringComparison.Ordinal);

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Bugs))]
    public void Random_moves_never_throw_and_choose_two_values_only_with_a_bug(string bug)
    {
        string[] ofProcesses = ["begin", "crash", "restart", "restart"];
        string[] ofMessages = ["deliver", "deliver", "deliver", "deliver", "drop", "duplicate", "delay"];
        for (var seed = 0; seed < 100; seed++)
        {
            var (run, random) = (new Sandbox(Find(bug)), new Random(seed));
            while (!run.IsOver)
            {
                run.TryMove(run.Network.Count == 0 || random.Next(3) == 0
                    ? $"{Any(ofProcesses)}:{Any(Sandbox.Lanes)}"
                    : $"{Any(ofMessages)}:{Any(run.Network).Name}");
            }
            var hasStopped = run.Lines.Any(each => each.Line.Text.EndsWith("stops", StringComparison.Ordinal));
            Assert.True(bug != "none" || (run.Chosen.Count() < 2 && !hasStopped), $"seed {seed}");
            T Any<T>(IReadOnlyList<T> items) => items[random.Next(items.Count)];
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("begin:a1")]
    [InlineData("restart:p1")]
    [InlineData("deliver:Accept-1.p1-a1")]
    public void An_impossible_move_changes_nothing(string move)
    {
        var run = new Sandbox(Find("none"));
        Assert.False(run.TryMove(move));
        Assert.Empty(run.Lines);
    }

    [Fact]
    public void Of_two_answers_to_one_prepare_the_selected_one_is_delivered()
    {
        var run = new Sandbox(Find("forgets-promise"));
        const string Moves = "begin:p1 deliver:Prepare-1.p1-a1 deliver:Prepare-1.p1-a2 deliver:Promise-1.p1-a1 "
            + "deliver:Promise-1.p1-a2 begin:p2 duplicate:Prepare-1.p2-a1 deliver:Prepare-1.p2-a1 crash:a1 restart:a1 "
            + "deliver:Accept-1.p1-a1";
        Assert.All(Moves.Split(' '), move => Assert.True(run.TryMove(move)));
        Assert.True(run.TryMove($"deliver:{run.Network.Last(message => message.Text == "Prepare 1.p2").Name}"));
        Assert.True(run.TryMove($"deliver:{run.Network[^1].Name}"));
        Assert.Equal("Promise 1.p2, accepted red at 1.p1", run.Lines[^1].Line.Text);
    }

    [Fact]
    public void A_proposer_adopts_a_reported_value_only_for_the_ballot_that_found_it()
    {
        var run = new Sandbox(Find("none"));
        const string Moves = "begin:p1 deliver:Prepare-1.p1-a1 deliver:Prepare-1.p1-a2 deliver:Promise-1.p1-a1 "
            + "deliver:Promise-1.p1-a2 deliver:Accept-1.p1-a1 begin:p2 deliver:Prepare-1.p2-a1 deliver:Promise-1.p2-a1";
        Assert.All(Moves.Split(' '), move => Assert.True(run.TryMove(move)));
        Assert.Equal("adopted red, promised by 1 of 3", run.StateOf(1));

        Assert.All(SandboxTask.Phase1("2.p2", "a2", "a3"), move => Assert.True(run.TryMove(move)));
        Assert.Equal("Promise 2.p2: a quorum, proposes blue", run.Lines[^1].Line.Text);
        Assert.Equal("wants red, promised by 2 of 3", run.StateOf(0));
        Assert.Equal("wants blue, promised by 2 of 3", run.StateOf(1));
    }

    private static PlantedBug Find(string name) => PlantedBug.All.Single(bug => bug.Name == name);
}
