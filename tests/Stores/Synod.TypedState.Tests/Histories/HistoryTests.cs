
namespace Synod.TypedState.Tests.Histories;

/// <summary>What the manual allows works, and what it forbids is refused before a command fails.</summary>
public sealed class HistoryTests
{
    [Fact]
    public void A_history_follows_the_page() => Play(first: 1, count: 1);

    [Fact]
    [Trait("Category", "Slow")]
    public void Further_histories_follow_the_page() => Play(first: 2, count: 10);

    [Fact]
    [Trait("Category", "Long")]
    public void Many_histories_follow_the_page_and_meet_each_rule() => Assert.Empty(
        Enum.GetNames<Fault>()[1..].Concat(
        [
            "an agreed upgrade is missing", "a row has a new kind of value", "the rows have duplicates",
            "something recorded is missing", "a name is reused too early", "a converted value is indexed",
            "StateFormatException", "UniqueIndexException",
        ]).Except(Play(first: 100, count: 80)).Except(Play(first: 287, count: 1)));

    /// <returns>The kinds of the steps.</returns>
    private static HashSet<string> Play(int first, int count)
    {
        HashSet<string> kinds = [];
        for (var seed = first; seed < first + count; seed++)
        {
            List<string> trace = [];
            if (Record.Exception(() => new History(seed, trace).Play()) is { } error)
            {
                Assert.Fail($"Seed {seed}:\n{string.Join('\n', trace)}\nFailure: {error}");
            }
            kinds.UnionWith(trace.Select(static step => step.Split(':')[0]));
        }
        return kinds;
    }
}
