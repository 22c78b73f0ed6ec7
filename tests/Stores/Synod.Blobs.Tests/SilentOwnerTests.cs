namespace Synod.Blobs.Tests;

/// <summary>Owners whose control lane is blocked still answer on the bulk lane.</summary>
public sealed class SilentOwnerTests
{
    [Theory]
    [InlineData(1, 100)]
    [InlineData(1, 400)]
    [InlineData(3, 1000)]
    public void A_read_gets_its_chunk_from_a_busy_owner_without_reports(int copies, int readMilliseconds)
    {
        var cluster = new PlacedNodes(4);
        var (reader, owners) = (cluster.Members[0], cluster.Members[1..]);
        var content = cluster.ForeignTo(reader);
        var id = cluster.Put(reader, content);
        cluster.Wait(seconds: 1);
        owners[copies..].ForEach(cluster.Kill);
        foreach (var owner in owners)
        {
            (owner.LosesReports, owner.ReadTime) = (true, TimeSpan.FromMilliseconds(readMilliseconds));
        }
        cluster.Wait(seconds: 5);

        cluster.Run(reader, async node => Assert.Equal(content, (await node.ReadAsync(id)).ToArray()));
    }
}
