using Synod.Paxos;
using Synod.Storage.Memory;
using Synod.Storage.Values;

namespace Synod.Storage.Tests;

public sealed class ValueRetentionTests
{
    [Fact]
    public void Attempts_to_replace_a_snapshot_keep_its_files_and_add_no_entries()
    {
        var slot = new Slot(7);
        var retention = new ValueRetention(new MemoryDisk(new MemoryDirectory("data")));
        retention.Add(slot, [1, 2]);

        for (var attempt = 0; attempt < 3; attempt++)
        {
            retention.Begin(slot, [2, 3]);
            retention.End();
        }

        Assert.All([1u, 2u, 3u], file => Assert.Equal([slot], retention.SlotsNaming(file)));
    }
}
