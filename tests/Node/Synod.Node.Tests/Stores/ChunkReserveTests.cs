using Synod.Node.Stores.Blobs.Files;
using Synod.Storage.Disks;

namespace Synod.Node.Tests.Stores;

public sealed class ChunkReserveTests
{
    [Theory]
    [InlineData(600, 0, true)]
    [InlineData(500, 0, false)]
    [InlineData(3000, 1000, false)]
    [InlineData(4000, 1000, true)]
    public void Chunks_leave_room_for_a_checkpoint_of_the_metadata(long freeMiB, long metadataMiB, bool isAllowed) =>
        Assert.Equal(isAllowed, ChunkReserve.Allows(new DiskSpace(freeMiB << 20, 0, 0), metadataMiB << 20, 5000));

    [Theory]
    [InlineData(1_000_000, 2000, true)]
    [InlineData(1_000_000, 1000, false)]
    [InlineData(1000, 1000, true)]
    [InlineData(1000, 100, false)]
    [InlineData(0, 0, true)]
    public void Chunks_leave_inodes_for_the_journals(uint inodes, uint free, bool isAllowed) =>
        Assert.Equal(isAllowed, ChunkReserve.Allows(new DiskSpace(1L << 40, inodes, free), 0, 5000));
}
