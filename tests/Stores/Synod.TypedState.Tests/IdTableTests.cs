using Synod.Contracts;
using Synod.TypedState.RequestIds;

namespace Synod.TypedState.Tests;

public sealed class IdTableTests(ITestOutputHelper output)
{
    [Fact]
    public void The_table_agrees_with_a_queue()
    {
        var random = new Random(1);
        var table = new IdTable();
        Queue<RememberedId> model = [];
        List<RememberedId> all = [];
        for (var step = 0; step < 20_000; step++)
        {
            if (model.Count > 0 && random.Next(10) < (step / 5000 % 2 == 0 ? 2 : 8))
            {
                table.ForgetOldest();
                model.Dequeue();
                continue;
            }
            // Few low bits give long chains.
            all.Add(new(new((ulong)step, (ulong)random.Next(512)), (ulong)step, random.Next(2) == 0, step / 100));
            table.Add(all[^1]);
            model.Enqueue(all[^1]);
            var asked = random.Next(all.Count);
            Assert.Equal(asked >= all.Count - model.Count ? all[asked] : null, table.Find(all[asked].Id));
        }
        Assert.Equal(model, table.Copy());
        Assert.Equal(model.Count(static id => id.Tick >= 170), table.CountSince(170));
        Assert.Equal(model.Aggregate(0UL, static (sum, id) => unchecked(sum + id.Sum)), table.Sum);
    }

    /// <summary>It counts all allocations but the outgrown buckets. These double at 131,073 ids.</summary>
    [Theory]
    [InlineData(100_000)]
    [InlineData(131_073)]
    public void An_id_takes_at_most_41_bytes(int count)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        var table = new IdTable();
        for (var id = 0UL; id < (ulong)count; id++)
        {
            table.Add(new(new(id, SplitMix64.Mix(id)), id, IsRefused: false));
        }
        var allocated = (GC.GetAllocatedBytesForCurrentThread() - before) / (double)count;
        var buckets = System.Numerics.BitOperations.RoundUpToPowerOf2((uint)(count + 1) / 2);
        var kept = allocated - (sizeof(long) * (buckets - 64.0) / count);
        output.WriteLine($"allocated {allocated:F1}, kept {kept:F1}");
        Assert.InRange(kept, 32, 41);
    }
}
