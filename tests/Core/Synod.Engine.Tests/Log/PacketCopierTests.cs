using System.Runtime.InteropServices;
using Synod.Contracts.Messages;
using Synod.Engine.Log;

namespace Synod.Engine.Tests.Log;

public sealed class PacketCopierTests
{
    private const int PacketBytes = 100;
    private const int PacketsOfFullBlock = ByteBlocks.BlockBytes / PacketBytes;

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(new[] { 1 })]
    [InlineData(new[] { 2, 50 })]
    [InlineData(new[] { PacketsOfFullBlock, 1, 1, 1, 1, 1, 1, 1, 1, 1 })]
    public void The_kept_packets_need_at_most_four_times_their_bytes(int[] packetsPerBlock)
    {
        var copier = new PacketCopier();
        var kept = Enumerable.Range(0, 1000)
            .SelectMany(block => PacketsOfBlock(packetsPerBlock[block % packetsPerBlock.Length]))
            .Select(copier.Keep).ToList();

        var bytes = kept.Select(ArrayOf).Distinct().Sum(static array => array.Length);
        Assert.InRange(bytes, 1, 4 * kept.Count * PacketBytes);
        Assert.DoesNotContain(kept, static packet => packet.Span.Count((byte)7) != PacketBytes);
    }

    [Fact]
    public void A_log_that_fills_the_blocks_copies_nothing()
    {
        var copier = new PacketCopier();
        PacketsOfBlock(PacketsOfFullBlock).ForEach(packet => copier.Keep(packet));
        Assert.All(
            PacketsOfBlock(PacketsOfFullBlock), packet => Assert.Same(ArrayOf(packet), ArrayOf(copier.Keep(packet))));
    }

    private static List<ReadOnlyMemory<byte>> PacketsOfBlock(int count)
    {
        var block = new byte[ByteBlocks.BlockBytes];
        block.AsSpan(0, count * PacketBytes).Fill(7);
        ReadOnlyMemory<byte> bytes = block;
        return [.. Enumerable.Range(0, count).Select(n => bytes.Slice(n * PacketBytes, PacketBytes))];
    }

    private static byte[] ArrayOf(ReadOnlyMemory<byte> bytes) =>
        MemoryMarshal.TryGetArray(bytes, out var part) ? part.Array! : throw new ArgumentException("no array");
}
