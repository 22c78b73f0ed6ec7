using Synod.Blobs.Chunks;
using Synod.Blobs.Maintenance;
using Synod.Blobs.Placement;
using Synod.Registers.Requests;

namespace Synod.Blobs.Tests;

/// <summary>A holder deletes what its census lacks, so the census must be newer than its question.</summary>
public sealed class CensusTests
{
    private static readonly byte[] All = CensusPage.BitsOf(Enumerable.Range(0, ChunkTable.Partitions));

    private readonly PlacedNodes _cluster = new(3);
    private readonly Census _census;
    private readonly ChunkId _chunk;

    public CensusTests()
    {
        _census = new Census(Voter.Node);
        _chunk = _cluster.Put(Voter, [1]);
    }

    private PlacedNodes.Member Voter => _cluster.Members[0];

    [Fact]
    public void A_new_question_waits_for_a_new_census()
    {
        var first = Ask(default)!.Cursor;
        Take();

        var second = Ask(default)!;
        Assert.Equal((false, 0), (second.IsLast, second.Chunks.Count));
        Assert.Equal([_chunk], Ask(first)!.Chunks.Select(static chunk => chunk.Key));
        Assert.False(Ask(second.Cursor)!.IsLast);
        Take();

        Assert.True(Ask(second.Cursor)!.IsLast);
    }

    [Fact]
    public void A_holder_gets_only_the_partitions_that_it_wants()
    {
        var cursor = Ask(default)!.Cursor;
        Take();
        var others = Enumerable.Range(0, ChunkTable.Partitions).Except([ChunkTable.PartitionOf(_chunk)]);

        var page = _census.Answer(new CensusPage(cursor, [], CensusPage.BitsOf(others)))!;

        Assert.Equal((true, 0), (page.IsLast, page.Chunks.Count));
    }

    [Fact]
    public void The_cursor_of_another_process_gets_no_answer()
    {
        var cursor = Ask(default)!.Cursor;
        Take();

        Assert.Null(Ask(cursor with { Run = cursor.Run + 1 }));
    }

    [Fact]
    public void A_failed_census_sends_its_holders_to_another_voter_and_a_later_one_works()
    {
        var cursor = Ask(default)!.Cursor;
        Voter.Before = static request => request is ScanRequest ? RegisterFailure.NoQuorum : null;
        Assert.Throws<BlobException>(Take);
        Assert.Null(Ask(cursor));

        Voter.Before = static _ => null;
        cursor = Ask(default)!.Cursor;
        Take();

        Assert.Single(Ask(cursor)!.Chunks);
    }

    [Theory]
    [InlineData(5, true)]
    [InlineData(40, false)]
    public void A_census_is_kept_only_while_it_is_read(int seconds, bool isKept)
    {
        var cursor = Ask(default)!.Cursor;
        Take();

        _cluster.Wait(seconds);
        Take();

        Assert.Equal(isKept, Ask(cursor)!.IsLast);
    }

    [Fact]
    public void The_object_of_a_lost_chunk_is_named_once()
    {
        _census.Answer(new CensusPage(default, [new(_chunk, default)], All));
        Take();
        Ask(default);
        Take();

        Assert.Single(_cluster.Warnings, static text => text.Contains("lacks a chunk", StringComparison.Ordinal));
    }

    private CensusPage? Ask(CensusCursor cursor) => _census.Answer(new CensusPage(cursor, [], All));

    private void Take() => _cluster.Run(Voter, _ => _census.RunIfDueAsync());
}
