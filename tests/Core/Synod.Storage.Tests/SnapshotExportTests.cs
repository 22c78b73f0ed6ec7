using Synod.Paxos;
using Synod.Storage.Snapshots;

namespace Synod.Storage.Tests;

/// <summary>In this snapshot, each byte equals its offset. Its chunks are shorter than the pieces.</summary>
public sealed class SnapshotExportTests
{
    private const int PieceBytes = 10;

    private static readonly NodeId Peer = new(2);
    private static readonly SnapshotFile File = new(new Slot(7), 255);

    private readonly SnapshotExport _export;

    public SnapshotExportTests()
    {
        var chunks = new Queue<byte[]>(Bytes(0, 255).Chunk(7));
        _export = new SnapshotExport(Peer, File, chunks.Dequeue);
    }

    [Fact]
    public void An_export_begins_anywhere_and_also_answers_lost_and_repeated_requests()
    {
        Assert.Equal(Bytes(220, 10), Ask(220));
        Assert.Equal(Bytes(230, 25), Ask(250));
        Assert.Equal(Bytes(230, 10), Ask(230));
    }

    [Theory]
    [InlineData(40, false)]
    [InlineData(50, true)]
    [InlineData(130, true)]
    [InlineData(140, false)]
    public void A_distant_request_needs_a_new_export(int offset, bool isReached)
    {
        Ask(50);

        Assert.Equal(isReached, _export.Reaches(ReadAt(offset)));
    }

    private static List<byte> Bytes(int from, int count) => [.. Enumerable.Range(from, count).Select(at => (byte)at)];

    private static SnapshotRead ReadAt(int offset) => new(Peer, File.Slot, offset, PieceBytes);

    private List<byte> Ask(int offset)
    {
        List<byte> sent = [];
        _export.Ask(ReadAt(offset));
        while (_export.IsAsked)
        {
            sent.AddRange(_export.Step()?.Bytes ?? []);
        }
        return sent;
    }
}
