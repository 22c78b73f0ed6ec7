using Synod.Blobs.Chunks;
using Synod.Blobs.Maintenance;
using Synod.Blobs.Placement;
using Synod.Paxos;

namespace Synod.Blobs.Tests;

/// <summary>Five members, of which the first three own every chunk.</summary>
public sealed class SubstituteTests
{
    private static readonly byte[] Content = [1];
    private static readonly ChunkId Id = ChunkId.Of(Content);

    private static readonly ChunkTable Table = new(
        3, [.. Enumerable.Range(0, 3 * ChunkTable.Partitions).Select(static i => new NodeId((uint)(i % 3) + 1))]);

    private readonly PlacedNodes _cluster = new(5);

    private string Disks => string.Concat(_cluster.Members.Select(static member => member.Disk.Count));

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("abcde", "00000", "11100", ChunkStatus.Done)]
    [InlineData("abcac", "00100", "11001", ChunkStatus.Done)]
    [InlineData("abcca", "00100", "11010", ChunkStatus.Done)]
    [InlineData("abcde", "01101", "10010", ChunkStatus.Done)]
    [InlineData("abcde", "01111", "10000", ChunkStatus.Failed)]
    internal void A_refused_copy_goes_to_a_member_of_another_zone_and_two_copies_suffice(
        string zones, string failing, string disks, ChunkStatus status)
    {
        _cluster.Members.ForEach(member => member.FailsWrites = failing[(int)member.Id.Number - 1] == '1');

        Assert.Equal((status, disks), (Store(zones, Content), Disks));
    }

    [Fact]
    public void A_request_without_content_asks_only_the_owners()
    {
        Array.ForEach([0, 3, 4], index => _cluster.Members[index].Disk[Id] = Content);

        Assert.Equal(ChunkStatus.Missing, Store("abcde", default));
    }

    [Fact]
    public void A_chunk_stays_with_its_substitute_while_one_owner_cannot_store_it()
    {
        var giver = _cluster.Members[4];
        var content = _cluster.ForeignTo(giver);
        var id = ChunkId.Of(content);
        giver.Disk[id] = content;
        _cluster.Members.Single(member => member.Id == _cluster.View.Layout!.OwnersOf(id)[^1]).FailsWrites = true;

        _cluster.Run(giver, async node =>
        {
            var handover = new Handover(node);
            handover.Begin(node.Placement.Layout!, isLast: true, [id]);
            Assert.False(await handover.RunAsync());
            var progress = node.Placement.Progress;
            Assert.Equal((false, 1, false), (handover.IsDue, progress.Surplus, progress.IsDrained));
        });

        Assert.Single(giver.Disk);
    }

    private ChunkStatus Store(string zones, ReadOnlyMemory<byte> content)
    {
        var holders = _cluster.Members.Zip(zones, static (member, zone) => new Holder(member.Id, 1, $"{zone}"));
        var layout = new Layout(1, [.. holders], Table);
        var status = default(ChunkStatus);
        _cluster.Run(_cluster.Members[0], async node =>
        {
            var round = new PlacedCopies(node, layout, new(ChunkMessage.Keep, Id, content), static () => false).Begin();
            status = await round.Result;
            await round.Ended;
        });
        return status;
    }
}
