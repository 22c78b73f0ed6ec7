using Synod.Contracts.Memory;

namespace Synod.Contracts.Tests.Memory;

public sealed class StructTableTests
{
    private const int ChunkLog = 12;

    [Fact]
    public void Entries_begin_as_zeros_in_memory_that_earlier_tables_have_used()
    {
        for (var round = 0; round < 20; round++)
        {
            var table = new StructTable<long>(ChunkLog);
            for (var i = 0; i < 2 << ChunkLog; i++)
            {
                ref var entry = ref table[table.Add()];
                Assert.Equal(0, entry);
                entry = -1;
            }
            Assert.Equal(0, table[0]);
            table[0] = -1;
            GC.Collect(0);
        }
    }

    [Fact]
    public void A_reference_to_an_entry_outlasts_growth_and_collections()
    {
        var table = new StructTable<long>(ChunkLog);
        var number = table.Add();
        ref var entry = ref table[number];
        while (table.Arrays < 10)
        {
            table.Add();
        }
        GC.Collect(0);
        entry = 7;
        Assert.Equal(7, table[number]);
    }
}
