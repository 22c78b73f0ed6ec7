using Synod.Simulator.Growth;

namespace Synod.Simulator.Tests;

/// <summary>Holds the product against <c>growth.md</c>.</summary>
[Trait("Category", "Slow")]
public sealed class GrowthTests
{
    private static readonly string[] QuickSections = ["etcd", "Redis", "ZooKeeper", "ZeroMQ", "Typed state"];

    private static readonly Dictionary<string, Lazy<Dictionary<string, List<long[]>>>> Measured =
        Suite.All.Keys.ToDictionary(
            static suite => suite,
            static suite => new Lazy<Dictionary<string, List<long[]>>>(() => CountingProduct.Measure(suite)));

    public static TheoryData<string> Quick => [.. QuickSections];

    public static TheoryData<string> Others => [.. Suite.All.Keys.Except(QuickSections)];

    [Theory]
    [MemberData(nameof(Quick))]
    public void Requests_grow_as_the_table_says(string section) => AssertAgrees(section);

    [Theory]
    [MemberData(nameof(Others))]
    [Trait("Category", "System")]
    public void Requests_for_objects_grow_as_the_table_says(string section) => AssertAgrees(section);

    [Theory]
    [InlineData("Maintenance.HashKV", "flat", "is local in the keys and events, but its row says flat")]
    [InlineData("Maintenance.HashKV", "linear", "is local in the keys and events, but its row says linear")]
    [InlineData("KV.Put", "linear", "is flat in the keys and events, but its row says linear")]
    [InlineData("KV.Put", "unmeasured", "but its row says unmeasured")]
    [InlineData("KV.Put", "flta", "but its row says flta")]
    [InlineData("Maintenance.Downgrade", "flat", "no probe")]
    public void A_wrong_word_is_found(string row, string word, string verdict)
    {
        var table = TableOf("etcd");
        table.Rows[row][0] = word;

        Assert.Contains(verdict, VerdictOn(row, table), StringComparison.Ordinal);
    }

    [Fact]
    public void Growing_traffic_does_not_pass_as_local_work()
    {
        var table = TableOf("Redis");
        table.Rows["COPY"][1] = "local";

        Assert.Contains(
            GrowthJudge.Judge(table, Measured["Redis"].Value),
            static verdict => verdict.StartsWith("COPY is linear", StringComparison.Ordinal));
    }

    [Fact]
    public void An_operation_of_the_product_needs_a_row()
    {
        var table = TableOf("etcd");
        table.Rows.Remove("Maintenance.Downgrade");

        Assert.Contains("needs a probe", VerdictOn("Maintenance.Downgrade", table), StringComparison.Ordinal);
    }

    [Fact]
    public void A_row_needs_an_operation()
    {
        var table = TableOf("etcd");
        table.Rows.Add("KV.Move", ["flat", "flat"]);

        Assert.Contains("has a row, but", VerdictOn("KV.Move", table), StringComparison.Ordinal);
    }

    [Fact]
    public void Quadratic_growth_of_any_counter_is_found()
    {
        var table = new GrowthTable(["keys"], new() { ["list"] = ["linear"] });
        var counters = Enum.GetValues<Counter>();
        foreach (var growing in counters)
        {
            var small = Array.ConvertAll(counters, static _ => 100_000L);
            var large = Array.ConvertAll(counters, counter => counter == growing ? 10_000_000L : 100_000L);

            var verdict = Assert.Single(GrowthJudge.Judge(table, new() { ["list"] = [small, large] }));

            Assert.Contains("worse than linear", verdict, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Two_probes_with_one_name_do_not_look_flat()
    {
        var table = new GrowthTable(["keys"], new() { ["list"] = ["flat"] });
        var small = Array.ConvertAll(Enum.GetValues<Counter>(), static _ => 100_000L);
        var large = Array.ConvertAll(small, static cost => cost * GrowthRun.Factor);

        Assert.Single(GrowthJudge.Judge(table, new() { ["list"] = [small, small, large, large] }));
    }

    [Fact]
    public void Each_counter_counts()
    {
        var costs = Measured["etcd"].Value.Values.SelectMany(static row => row).ToList();

        Assert.All(Enum.GetValues<Counter>(), counter => Assert.Contains(costs, cost => cost[(int)counter] > 0));
    }

    private static void AssertAgrees(string section)
    {
        var verdicts = GrowthJudge.Judge(TableOf(section), Measured[section].Value).ToList();

        Assert.True(verdicts.Count == 0, $"growth.md, {section}:\n{string.Join('\n', verdicts)}");
    }

    private static string VerdictOn(string row, GrowthTable table) => Assert.Single(
        GrowthJudge.Judge(table, Measured["etcd"].Value),
        verdict => verdict.StartsWith($"{row} ", StringComparison.Ordinal));

    private static GrowthTable TableOf(string section)
    {
        using var page = new StreamReader(typeof(GrowthTests).Assembly.GetManifestResourceStream("growth.md")!);
        return GrowthTable.Read(page.ReadToEnd(), section);
    }
}
