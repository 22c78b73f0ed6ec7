using Synod.Blobs.Placement;

namespace Synod.Blobs.Tests;

public sealed class TableBalanceTests(ITestOutputHelper output)
{
    private const int Partitions = 256;

    [Fact]
    [Trait("Category", "Slow")]
    public void Every_table_of_a_random_history_keeps_the_rules_and_the_quotas()
    {
        for (var seed = 0; seed < 60; seed++)
        {
            var (random, next) = (new Random(seed), 0u);
            var (zones, spread) = (random.Next(6), seed % 3 == 0 ? 1 : seed % 3 == 1 ? 4 : 1000);
            List<Holder> holders = [Draw()];
            ChunkTable? table = null;
            for (var step = 0; step < 12; step++)
            {
                holders.RemoveAll(_ => holders.Count > 1 && random.Next(8) == 0);
                holders = [.. holders.Select(h => random.Next(10) == 0 ? Draw() with { Id = h.Id } : h)];
                holders.AddRange(Enumerable.Range(0, random.Next(holders.Count == 0 ? 1 : 0, 4)).Select(_ => Draw()));
                table = TableBalance.Run(table, holders, Partitions);

                AssertRules(table, holders);
                var counts = holders.Select(holder => table.Slots.Count(owner => owner == holder.Id)).ToArray();
                Assert.Equal(Quotas.Of(holders, Partitions, table.Copies, counts), counts);
                Assert.Equal(0, Moved(table, TableBalance.Run(table, holders, Partitions)));
            }

            Holder Draw() => new(new(++next), random.Next(1, spread + 1), zones == 0 ? "" : $"z{random.Next(zones)}");
        }
    }

    [Fact]
    public void Shares_follow_the_weights()
    {
        Holder[] holders = [.. new[] { 1, 1, 2, 2, 3, 3, 4 }.Select(static (w, i) => new Holder(new((uint)i + 1), w))];

        var table = TableBalance.Run(null, holders, Partitions);

        Assert.All(
            holders, each => Assert.Equal(3 * Partitions * each.Weight / 16, table.Slots.Count(o => o == each.Id)));
    }

    [Fact]
    public void A_huge_disk_gets_one_copy_of_everything_and_no_more()
    {
        var table = TableBalance.Run(null, [.. Equal(4), new Holder(new(9), long.MaxValue / 2)], Partitions);

        Assert.Equal([128, 128, 128, 128, 256], table.Slots.CountBy(static o => o).Select(static c => c.Value).Order());
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(0)]
    [InlineData(3)]
    public void A_join_or_a_departure_moves_only_the_share_of_that_member(int zones)
    {
        var table = TableBalance.Run(null, Equal(3, zones));
        foreach (var members in Enumerable.Range(4, 27).Concat(Enumerable.Range(3, 27).Reverse()))
        {
            var next = TableBalance.Run(table, Equal(members, zones));

            var changed = table.Slots.Concat(next.Slots).Max();
            var least = table.Slots.Concat(next.Slots).Count(owner => owner == changed);
            Assert.InRange(Moved(table, next), least, least * 1.02);
            table = next;
        }
    }

    [Fact]
    public void Most_others_help_to_replace_a_member()
    {
        var table = TableBalance.Run(TableBalance.Run(null, Equal(3)), Equal(9));

        var mates = Enumerable.Range(0, ChunkTable.Partitions).Select(partition => table[partition])
            .Where(static owners => owners.Contains(new(1))).SelectMany(static owners => owners);
        Assert.InRange(mates.Distinct().Count(), 7, 9);
    }

    /// <summary>Decision 0058 has the figures that this prints.</summary>
    [Theory]
    [Trait("Category", "Long")]
    [InlineData(10, ChunkTable.Partitions)]
    [InlineData(100, ChunkTable.Partitions)]
    [InlineData(1000, 65_536)]
    public void A_large_table_is_even_and_a_join_moves_the_least(int members, int partitions)
    {
        var table = TableBalance.Run(null, Equal(members), partitions);
        var next = TableBalance.Run(table, Equal(members + 1), partitions);

        var fullest =
            next.Slots.CountBy(static owner => owner).Max(static c => c.Value) * (members + 1.0) / next.Slots.Count;
        var moved = Moved(table, next) / (double)next.Slots.Count;
        var triples = Enumerable.Range(0, partitions).DistinctBy(p => string.Join(' ', table[p].Order())).Count()
            / (members * (members - 1.0) * (members - 2) / 6);
        output.WriteLine($"{members}: fullest {fullest:f3}, moved {moved:p3}, triples {triples:p3}");
        Assert.InRange(fullest, 1, 1.01);
        Assert.InRange(moved * (members + 1), 0.99, 1.01);
    }

    private static Holder[] Equal(int members, int zones = 0) =>
        [.. Enumerable.Range(1, members).Select(
            i => new Holder(new((uint)i), 1L << 40, zones == 0 ? "" : $"z{i % zones}"))];

    private static int Moved(ChunkTable before, ChunkTable after) =>
        Enumerable.Range(0, after.Slots.Count / after.Copies).Sum(p => after[p].Except(before[p]).Count());

    private static void AssertRules(ChunkTable table, List<Holder> holders)
    {
        var zoneOf = holders.ToDictionary(static h => h.Id, static h => h.Zone.Length > 0 ? h.Zone : $"{h.Id}");
        var (copies, zones) = (Math.Min(3, holders.Count), zoneOf.Values.Distinct().Count());
        for (var partition = 0; partition < Partitions; partition++)
        {
            Assert.Equal(copies, table[partition].Distinct().Count());
            Assert.Equal(Math.Min(copies, zones), table[partition].Select(owner => zoneOf[owner]).Distinct().Count());
        }
    }
}
