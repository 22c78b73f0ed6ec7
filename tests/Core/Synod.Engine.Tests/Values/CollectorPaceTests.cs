using Synod.KeyValue.Values;

namespace Synod.Engine.Tests.Values;

public sealed class CollectorPaceTests
{
    /// <summary>A whole pass in one turn would take the values of all collected files into memory.</summary>
    [Fact]
    public void One_turn_reads_only_a_part_of_the_collected_files()
    {
        const int Keys = 90;
        const int ValueBytes = 10_000;
        var node = new FiledNode(
            static options => options with { Values = new ValueOptions { MemoryBytes = 20 * ValueBytes } });
        for (var key = 0; key < Keys; key++)
        {
            node.Put(key, node.NewValue(ValueBytes));
        }
        foreach (var key in Enumerable.Range(0, Keys).Where(static key => key % 3 != 0))
        {
            node.Delete(key);
        }
        node.Compact();

        List<long> reads = [];
        for (var turn = 0; turn < 200; turn++)
        {
            var before = node.Disk.BytesRead;
            node.Life.Turn();
            reads.Add(node.Disk.BytesRead - before);
        }

        Assert.InRange(reads.Max(), ValueBytes, reads.Sum() / 2);
    }
}
