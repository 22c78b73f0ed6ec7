using System.Reflection;
using Synod.KeyValue.Commands;

namespace Synod.KeyValue.Tests;

/// <summary>The memory of the store as the garbage collector sees it.</summary>
[Collection(nameof(MemoryTests))]
public class MemoryTests
{
    private const int Keys = 200_000;

    [Fact]
    [Trait("Category", "Slow")]
    public void A_store_is_few_objects_and_about_two_hundred_bytes_a_key()
    {
        var store = new OrderedStore();
        var random = new Random(3);
        for (var i = 0; i < Keys; i++)
        {
            Put(store, $"{random.NextInt64():x16}"[^16..], i);
        }
        Assert.Equal(Keys, store.KeyCount);
        // The goal is ten thousand objects for a million keys.
        Assert.InRange(ReachableObjects(store), 1, Keys / 100);
        Assert.InRange(store.Size.Arrays, 1, Keys / 100);
        Assert.InRange(store.Size.AllocatedBytes, store.Size.UsedBytes, Keys * 189L);
        Assert.InRange(store.Size.UsedBytes, Keys * 140L, Keys * 154L);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Versions_of_a_key_cost_no_objects()
    {
        var store = new OrderedStore();
        for (var i = 0; i < Keys; i++)
        {
            Put(store, "the-only-one-key", i);
        }
        Assert.InRange(ReachableObjects(store), 1, Keys / 100);
    }

    [Fact]
    public void A_small_store_is_small() =>
        Assert.InRange(new OrderedStore().Size.AllocatedBytes, 0, 200_000);

    [Fact]
    [Trait("Category", "Slow")]
    public void A_put_allocates_nothing_but_the_stores_own_growth()
    {
        var store = new OrderedStore();
        var commands = Enumerable.Range(0, 1000)
            .Select(i => new Put($"key{i:d4}", new string('v', 64)).ToCommand()).ToArray();
        var txn = new Txn(
            [new Is("key0007", ComparisonTarget.ModRevision, ComparisonResult.Greater, 0)],
            [new Put("key0007", "value"), new Get("key", "kez")],
            [new Delete("key0007")]).ToCommand();
        var quiet = 0;
        for (var round = 0; round < 300; round++)
        {
            var held = store.Size.AllocatedBytes;
            var before = GC.GetAllocatedBytesForCurrentThread();
            foreach (var command in commands)
            {
                store.Apply(default, command, false);
            }
            store.Apply(default, txn, false);
            var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            var grown = store.Size.AllocatedBytes - held;
            // The difference is the headers of arrays, and sometimes a longer list of the arrays.
            Assert.InRange(allocated, grown, grown + 8192);
            quiet += grown == 0 && allocated == 0 ? 1 : 0;
        }
        Assert.InRange(quiet, 50, 300);
    }

    [Fact]
    public void A_store_that_is_compacted_as_it_is_written_allocates_nothing()
    {
        var store = new OrderedStore();
        var commands = Enumerable.Range(0, 1000)
            .Select(i => new Put($"key{i:d4}", new string('v', 64)).ToCommand()).ToArray();
        long allocated = 0;
        for (var round = 0; round < 100; round++)
        {
            var compaction = new CompactAt(store.CurrentRevision).ToCommand();
            var before = GC.GetAllocatedBytesForCurrentThread();
            foreach (var command in commands)
            {
                store.Apply(default, command, false);
            }
            store.Apply(default, compaction, false);
            allocated += round < 20 ? 0 : GC.GetAllocatedBytesForCurrentThread() - before;
        }
        Assert.Equal(0, allocated);
    }

    [Fact]
    public void A_put_with_an_outcome_allocates_only_the_outcome()
    {
        var store = new OrderedStore();
        var command = new Put("key", "value").ToCommand();
        store.Apply(default, command, true);

        // The runtime can add bytes of its own to one round. An allocation of the put would show in each.
        var least = Enumerable.Range(0, 3).Min(_ =>
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            for (var i = 0; i < 100; i++)
            {
                store.Apply(default, command, true);
            }
            return GC.GetAllocatedBytesForCurrentThread() - before;
        });
        Assert.InRange(least, 100, 100 * 32);
    }

    private static void Put(OrderedStore store, string key, int value) =>
        store.Apply(default, new Put(key, $"{value:d64}").ToCommand(), false);

    /// <summary>Counts all reachable objects by following every field.</summary>
    private static int ReachableObjects(object root)
    {
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance) { root };
        var open = new Stack<object>(seen);
        while (open.TryPop(out var next))
        {
            var referred = next is Array array
                ? array.GetType().GetElementType()!.IsClass ? array.Cast<object?>() : []
                : Fields(next.GetType()).Select(field => field.GetValue(next));
            foreach (var each in referred)
            {
                if (each is not null && !each.GetType().IsValueType && each is not (string or Delegate or Type)
                    && seen.Add(each))
                {
                    open.Push(each);
                }
            }
        }
        return seen.Count;
    }

    private static IEnumerable<FieldInfo> Fields(Type? type) => type is null
        ? []
        : type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Concat(Fields(type.BaseType));
}
