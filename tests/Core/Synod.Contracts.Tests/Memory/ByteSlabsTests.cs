using Synod.Contracts.Memory;

namespace Synod.Contracts.Tests.Memory;

public class ByteSlabsTests
{
    [Fact]
    public void Every_length_fits_its_block_and_wastes_at_most_a_fifth()
    {
        var last = -1;
        for (var length = 1; length <= SizeClasses.SharedBytesMax; length++)
        {
            var sizeClass = SizeClasses.ClassOf(length);
            var block = SizeClasses.BlockBytes(sizeClass);
            Assert.True(sizeClass == last || sizeClass == last + 1);
            var unused = block - length;
            Assert.True(unused >= 0 && (unused < 8 || unused * 5 <= block), $"{length} in {block}");
            last = sizeClass;
        }
        Assert.Equal(SizeClasses.Count - 1, last);
        Assert.Equal(SizeClasses.SharedBytesMax, SizeClasses.BlockBytes(last));
    }

    [Fact]
    public void Long_bytes_that_double_and_halve_reuse_their_arrays()
    {
        var slabs = new ByteSlabs();
        var bytes = new byte[400_000];
        var stored = slabs.Replace(slabs.Store(bytes), bytes.AsSpan(0, 200_000));

        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var round = 0; round < 10; round++)
        {
            stored = slabs.Replace(stored, bytes);
            stored = slabs.Replace(stored, bytes.AsSpan(0, 200_000));
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
    }

    [Fact]
    public void Long_bytes_do_not_change_while_others_are_replaced()
    {
        var random = new Random(12);
        var source = new byte[2 * ByteSlabs.SlabBytesMax];
        random.NextBytes(source);
        var slabs = new ByteSlabs();
        var kept = new (SlabRef Ref, ReadOnlyMemory<byte> Bytes)[6];
        for (var round = 0; round < 200; round++)
        {
            var place = random.Next(kept.Length);
            var bytes = source.AsMemory(round, random.Next(5) * ByteSlabs.SlabBytesMax / 4);
            kept[place] = (slabs.Replace(kept[place].Ref, bytes.Span), bytes);
            Assert.All(kept, entry => Assert.True(slabs[entry.Ref].SequenceEqual(entry.Bytes.Span)));
        }

        Array.ForEach(kept, entry => slabs.Free(entry.Ref));
        Assert.Equal(0, slabs.UsedBytes);
        Assert.Equal(0, slabs.AllocatedBytes);
    }

    [Fact]
    public void The_oldest_spare_array_is_dropped_above_the_limit()
    {
        const int Length = SpareArrays.BytesMax / 2;
        var spare = new SpareArrays();
        byte[][] arrays = [new byte[Length], new byte[Length], new byte[Length]];
        Array.ForEach(arrays, spare.Return);

        Assert.Same(arrays[2], spare.Take(Length));
        Assert.Same(arrays[1], spare.Take(Length));
        Assert.NotSame(arrays[0], spare.Take(Length));
    }

    [Fact]
    public void Stored_bytes_do_not_change_while_others_are_stored_and_freed()
    {
        var random = new Random(11);
        var slabs = new ByteSlabs();
        var kept = new List<(SlabRef Ref, byte[] Bytes)>();
        for (var round = 0; round < 60_000; round++)
        {
            if (kept.Count > 0 && random.Next(100) < (round / 10_000 % 2 == 0 ? 40 : 60))
            {
                var victim = random.Next(kept.Count);
                Assert.True(slabs[kept[victim].Ref].SequenceEqual(kept[victim].Bytes));
                slabs.Free(kept[victim].Ref);
                kept[victim] = kept[^1];
                kept.RemoveAt(kept.Count - 1);
                continue;
            }
            var bytes = new byte[random.Next(500) == 0 ? random.Next(300_000) : random.Next(200)];
            random.NextBytes(bytes);
            kept.Add((slabs.Store(bytes), bytes));
        }
        foreach ((var reference, var bytes) in kept)
        {
            Assert.True(slabs[reference].SequenceEqual(bytes));
            slabs.Free(reference);
        }
        Assert.Equal(0, slabs.UsedBytes);
        // At most one slab of each class may remain.
        Assert.InRange(slabs.Arrays, 0, SizeClasses.Count);
    }

    [Fact]
    public void Bytes_that_come_and_go_reuse_their_slabs()
    {
        var slabs = new ByteSlabs();
        var bytes = new byte[1024];
        var stored = new SlabRef[2 * ByteSlabs.SlabBytesMax / bytes.Length];
        AllocatedByWaves();

        Assert.InRange(AllocatedByWaves(), 0, ByteSlabs.SlabBytesMax - 1);

        long AllocatedByWaves()
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            for (var wave = 0; wave < 10; wave++)
            {
                for (var i = 0; i < stored.Length; i++)
                {
                    stored[i] = slabs.Store(bytes);
                }
                Array.ForEach(stored, slabs.Free);
            }
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Fact]
    public void Empty_bytes_take_no_memory()
    {
        var slabs = new ByteSlabs();
        var none = slabs.Store([]);
        Assert.True(none.IsNone);
        Assert.True(slabs[none].IsEmpty);
        slabs.Free(none);
        Assert.Equal(0, slabs.AllocatedBytes);
    }

    [Fact]
    public void The_longest_bytes_are_stored_and_their_slab_is_released()
    {
        var slabs = new ByteSlabs();
        var bytes = new byte[SlabRef.LengthMax];
        bytes[^1] = 9;
        var reference = slabs.Store(bytes);
        Assert.Equal(9, slabs[reference][^1]);
        slabs.Free(reference);
        Assert.Equal(0, slabs.AllocatedBytes);
    }
}
