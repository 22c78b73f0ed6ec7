using System.Net;
using System.Text;
using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;
using Synod.Contracts.Messages;
using Synod.Node.Backup;
using Synod.Server.Undo.Files;
using RecordCodec = Synod.Blobs.Metadata.RecordCodec;

namespace Synod.Server.Undo.Parts;

/// <summary>
/// Finds the content of objects in a backup. It notes the place of every chunk, because objects of other buckets can
/// share it, and reads it from there when it is sent.
/// </summary>
internal sealed class SavedContent : IDisposable
{
    private readonly DiskMap _places = new();
    private readonly DiskMap _lists = new();
    private readonly Lock _reading = new();

    public Stream Backup { get; set; } = Stream.Null;

    public void AddChunk(ArchiveReader archive)
    {
        var place = new ByteWriter(sizeof(long) + sizeof(uint));
        place.I64(archive.Place.Bytes);
        place.U32(archive.Place.Chain);
        _places.Set(ChunkId.Of(archive.Record.Span).ToBytes(), place.Span);
    }

    public void AddList(ReadOnlySpan<byte> register, ReadOnlySpan<byte> payload) => _lists.Set(register, payload);

    /// <summary>A backup also has objects whose content no member had.</summary>
    public bool IsComplete(ObjectKey key, ObjectVersion version) => version.Extents.All(
        extent => ChunksOf(key, extent)?.All(id => _places.Find(id.ToBytes()) is not null) == true);

    public HttpContent Open(ObjectKey key, IReadOnlyList<Extent> extents) => new Body(
        extents.SelectMany(extent => ChunksOf(key, extent)!).Select(Read), extents.Sum(static extent => extent.Size));

    public void Dispose()
    {
        _places.Dispose();
        _lists.Dispose();
    }

    private IReadOnlyList<ChunkId>? ChunksOf(ObjectKey key, Extent extent) => extent.Size == 0 ? []
        : _lists.Find(Encoding.UTF8.GetBytes(RegisterKeys.OfList(key, extent.Blob))) is { } list
            ? RecordCodec.ReadList(list)
            : null;

    private ReadOnlyMemory<byte> Read(ChunkId id)
    {
        var place = new ByteReader(_places.Find(id.ToBytes()));
        lock (_reading)
        {
            return ArchiveReader.ReadAt(Backup, (place.I64(), place.U32()));
        }
    }

    private sealed class Body(IEnumerable<ReadOnlyMemory<byte>> chunks, long bytes) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(
            Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            foreach (var chunk in chunks)
            {
                await stream.WriteAsync(chunk, cancellationToken).ConfigureAwait(false);
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = bytes;
            return true;
        }
    }
}
