using Synod.Blobs;
using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;
using Synod.Fuzz.Nodes;

namespace Synod.Fuzz.Peers;

/// <summary>The packets that carry chunks of the object store. A read never returns other content.</summary>
internal class ChunksTarget : PeerTarget<ObjectStoreNode>
{
    protected const int Contents = 4;

    private static readonly Bucket Bucket = new("b", 1, DateTimeOffset.UnixEpoch);

    public override string Name => "chunks";

    public override string[] Assemblies => ["Synod.Blobs"];

    public override IEnumerable<byte[]> Seeds() =>
    [
        new Recording(this).Submit(1, 0, 1).Submit(2, 2).Pass(1).ToInput(),
        new Recording(this).Connect(1, false).Submit(2, 3).Connect(1, true).Submit(1, Contents + 3).Pass(6).ToInput(),
        new Recording(this).Connect(3, false).Submit(1, 0).Connect(3, true).Submit(3, Contents).Pass(6).ToInput(),
        new Recording(this).Submit(2, 0, 2 * Contents).Submit(1, 2 * Contents, (2 * Contents) + 1).Pass(6).ToInput(),
    ];

    protected override ObjectStoreNode Create(uint number, int members) => new(number, members);

    protected sealed override Task Submit(ObjectStoreNode node, int request) => node.Node.Actor.RunAsync(async () =>
    {
        byte[] content = [1, 2, (byte)(request % Contents)];
        try
        {
            if (request / Contents % 2 == 1)
            {
                var read = await node.Node.ReadAsync(ChunkId.Of(content));
                Require(read.Span.SequenceEqual(content), "a read returns other content");
                return true;
            }
            await node.Node.Catalog.UpdateBucketAsync(Bucket.Name, static _ => Bucket);
            using var upload = node.Node.NewUpload(Bucket.KeyOf("k"));
            var isCopy = request / Contents == 2;
            await (isCopy ? upload.ShareAsync([ChunkId.Of(content)]) : upload.AddAsync(content));
            await upload.CommitAsync(
                record => record.With(new ObjectVersion("v", Bucket.Created) { Extents = [new(upload.Blob, 3)] }));
            return true;
        }
        catch (BlobException)
        {
            return false;
        }
    });
}
