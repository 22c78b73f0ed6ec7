using System.Runtime.InteropServices;
using Synod.Contracts.Messages;

namespace Synod.Contracts.Tests;

public sealed class ByteBlocksTests
{
    [Fact]
    public void No_two_slices_share_a_byte()
    {
        var blocks = new ByteBlocks();
        var slices = new List<(Memory<byte> Slice, byte Mark)>();
        for (var i = 0; i < 5_000; i++)
        {
            var slice = blocks.Take(i * 31 % (ByteBlocks.SharedBytesMax + 500));
            slice.Span.Fill((byte)i);
            slices.Add((slice, (byte)i));
        }
        for (var i = 0; i < slices.Count; i++)
        {
            Assert.Equal(i * 31 % (ByteBlocks.SharedBytesMax + 500), slices[i].Slice.Length);
            Assert.False(slices[i].Slice.Span.ContainsAnyExcept(slices[i].Mark));
        }
    }

    [Fact]
    public void A_small_value_in_a_block_is_not_copied()
    {
        var writer = new ByteWriter();
        writer.Bytes([1, 2, 3]);
        var frame = new ByteBlocks().Take(writer.Length);
        writer.Span.CopyTo(frame.Span);
        var reader = new ByteReader(frame);
        Assert.True(MemoryMarshal.TryGetArray(reader.Value().Bytes, out var part));
        Assert.Equal(ByteBlocks.BlockBytes, part.Array!.Length);
        Assert.Equal([1, 2, 3], part.ToArray());
    }

    [Theory]
    [InlineData(ByteBlocks.SharedBytesMax + 1)]
    [InlineData(ByteBlocks.BlockBytes)]
    public void A_block_is_never_in_a_young_generation(int bytes) =>
        Assert.Equal(GC.MaxGeneration, GC.GetGeneration(ByteBlocks.NewBlock(bytes)));

    [Fact]
    public void A_shared_block_is_a_large_object_without_being_pinned() =>
        Assert.Equal(GC.MaxGeneration, GC.GetGeneration(new byte[ByteBlocks.BlockBytes]));

    [Fact]
    public void A_long_slice_has_an_array_of_its_own()
    {
        var slice = new ByteBlocks().Take(ByteBlocks.SharedBytesMax + 1);
        Assert.True(MemoryMarshal.TryGetArray<byte>(slice, out var part));
        Assert.Equal(ByteBlocks.SharedBytesMax + 1, part.Array!.Length);
    }
}
