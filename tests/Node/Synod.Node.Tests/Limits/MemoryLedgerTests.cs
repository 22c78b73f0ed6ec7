using Synod.Node.Limits;

namespace Synod.Node.Tests.Limits;

public sealed class MemoryLedgerTests
{
    [Fact]
    public void The_keys_and_one_API_get_what_they_want()
    {
        var ledger = new MemoryLedger(1000);
        ledger.Reserve(MemoryLedger.Node, "connections", 100, 100);
        var (keys, answers) = (ledger.ClaimData("keys", 300, 300), ledger.Claim("etcd", "answers", 700, 10));
        Assert.Equal((300, 700), (keys.BytesMax, answers.BytesMax));
    }

    [Fact]
    public void A_store_that_starts_later_shrinks_the_buffers_first_and_the_other_stores_last()
    {
        var ledger = new MemoryLedger(10_000);
        var (keys, answers) = (ledger.ClaimData("keys", 3000, 3000), ledger.Claim("etcd", "answers", 7000, 10));
        var registers = ledger.ClaimData("registers", 2000, 10_000);
        Assert.Equal((3000, 2000, 5000), (keys.BytesMax, registers.BytesMax, answers.BytesMax));

        var objects = ledger.ClaimData("objects", 5000, 5000);
        Assert.Equal((1500, 1000, 2500, 5000), (keys.BytesMax, registers.BytesMax, objects.BytesMax, answers.BytesMax));
    }

    [Fact]
    public void What_a_low_quota_leaves_goes_to_a_store_that_can_use_it()
    {
        var ledger = new MemoryLedger(10_000);
        var (keys, registers) = (ledger.ClaimData("keys", 3000, 500), ledger.ClaimData("registers", 2000, 10_000));
        Assert.Equal((500, 4500), (keys.BytesMax, registers.BytesMax));
    }

    [Fact]
    public void A_repeated_claim_takes_nothing_more()
    {
        var ledger = new MemoryLedger(1000);
        Assert.Same(ledger.ClaimData("keys", 300, 300), ledger.ClaimData("keys", 300, 300));
        Assert.Equal(1, ledger.Stores);
    }

    [Fact]
    public void Shares_stay_within_their_bounds_and_the_memory_and_reservations_never_change()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            var memory = random.NextInt64(1 << 20, 1L << 40);
            var ledger = new MemoryLedger(memory);
            ledger.ClaimData("keys", memory / 10 * 3, memory / 10 * 3);
            ledger.ClaimData("registers", memory / 5, memory);
            List<(long Least, long Most)> bounds = [(1, memory / 2), (1, memory / 2)];
            for (var api = 0; api < 12; api++)
            {
                var (wanted, least) = (random.NextInt64(memory / 50, memory / 3), random.NextInt64(memory / 50));
                if (api % 6 == 5)
                {
                    var reserved = ledger.Reserve($"api{api}", "fixed", wanted, least);
                    Assert.InRange(reserved, least, wanted);
                    (least, wanted) = (reserved, reserved);
                }
                else
                {
                    ledger.Claim($"api{api}", "answers", wanted, least);
                }
                bounds.Add((least, wanted));
                Assert.InRange(ledger.Entries.Sum(static entry => entry.Share.BytesMax), memory / 2, memory);
                Assert.All(bounds.Zip(ledger.Entries), static pair =>
                    Assert.InRange(pair.Second.Share.BytesMax, pair.First.Least, pair.First.Most));
            }
        }
    }
}
