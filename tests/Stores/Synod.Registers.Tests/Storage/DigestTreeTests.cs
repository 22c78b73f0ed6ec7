using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Contents;
using Synod.Registers.Repair;
using Synod.Registers.Scans;
using Synod.Registers.Storage;

namespace Synod.Registers.Tests.Storage;

public sealed class DigestTreeTests
{
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(1)]
    [InlineData(2)]
    public void Digests_and_lists_depend_only_on_the_keys_and_their_accepted_ballots(int seed)
    {
        var (random, table) = (new Random(seed), new RegisterTable());
        var model = new SortedDictionary<byte[], RegisterState>(RandomRegisters.KeyOrder);
        for (var step = 1; step <= 60_000; step++)
        {
            // The table grows and shrinks, so that ranges are divided and joined.
            var key = RandomRegisters.Key(random, endBytesMax: 5);
            if (random.Next(100) < (step / 10_000 % 2 == 0 ? 90 : 2))
            {
                table.Set(key, model[key] = RandomRegisters.State(random, (ulong)step));
            }
            else
            {
                Assert.Equal(model.Remove(key), table.Remove(key));
            }
            if (step % 1000 == 0)
            {
                AssertRanges(model, table, KeyHash.Of(key));
            }
        }
    }

    [Fact]
    public void The_digest_of_a_register_is_the_same_in_every_version()
    {
        var (table, ballot) = (new RegisterTable(), new Ballot(5, new NodeId(2), 3));
        table.Set("key"u8, new RegisterState(ballot, ballot, Value.FromText("a")));
        Assert.Equal(0x8E60A6C86A7EF8F5UL, table.Digests.DigestsOf(HashRange.All)[4]);
    }

    /// <summary>Compares each range around a hash with the sum of tables that have one register each.</summary>
    private static void AssertRanges(SortedDictionary<byte[], RegisterState> model, RegisterTable table, ulong hash)
    {
        var (range, single) = (HashRange.All, new RegisterTable());
        for (; range.Depth < HashRange.DepthMax; range = range.Part(HashRange.PartOf(hash, range.Depth)))
        {
            var held = model.Where(pair => !pair.Value.AcceptedBallot.IsNone && range.Contains(KeyHash.Of(pair.Key)))
                .ToList();
            var expected = new ulong[HashRange.Parts];
            foreach (var (key, state) in held)
            {
                single.Set(key, state with { Promised = state.AcceptedBallot, AcceptedValue = Value.FromText("") });
                var part = HashRange.PartOf(KeyHash.Of(key), range.Depth);
                expected[part] = unchecked(expected[part] + single.Digests.DigestsOf(range)[part]);
                single.Remove(key);
            }
            Assert.Equal(expected, table.Digests.DigestsOf(range));
            List<ScanEntry> list = [];
            if (table.Digests.TryList(range, list))
            {
                Assert.Equal(
                    held.Select(static pair => (Convert.ToHexString(pair.Key), pair.Value.AcceptedBallot)),
                    list.OrderBy(static entry => entry.Key.ToArray(), RandomRegisters.KeyOrder)
                        .Select(static entry => (Convert.ToHexString(entry.Key.Span), entry.Accepted)));
            }
            else
            {
                Assert.True(held.Count >= DigestTree.ListMax / 2);
            }
        }
    }
}
