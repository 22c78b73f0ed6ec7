using Synod.Blobs.Chunks;
using Synod.Registers.Requests;

namespace Synod.Blobs.Tests;

/// <summary>Uploads through a member without a vote.</summary>
public sealed class RelayTests
{
    private readonly PlacedNodes _cluster = new(4);

    private PlacedNodes.Member Learner => _cluster.Members[3];

    [Fact]
    public void A_learner_writes_through_another_voter_if_one_is_full()
    {
        _cluster.Members[..2].ForEach(static voter => voter.Before = Full);
        _cluster.Put(Learner, [1]);

        _cluster.Members[2].Before = Full;
        Assert.Equal(BlobFailure.NoSpace, Assert.Throws<BlobException>(() => _cluster.Put(Learner, [2])).Failure);

        static RegisterFailure? Full(RegisterRequest request) =>
            request is ChangeRequest ? RegisterFailure.NoSpace : null;
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void A_write_that_is_lost_with_its_voter_and_lands_later_changes_no_object(int writesBefore)
    {
        byte[][] contents = [[1], [2], [3]];
        ChangeRequest? lost = null;
        _cluster.Members.ForEach(voter => voter.Before = request =>
            request is ChangeRequest change && writesBefore-- == 0 && (lost = change) is not null
                ? RegisterFailure.Unknown
                : null);
        using var upload = Learner.Node.NewUpload(PlacedNodes.Bucket.KeyOf("k"));
        Array.ForEach(contents, content => _cluster.Run(Learner, _ => upload.AddAsync(content)));
        _cluster.Run(Learner, _ => PlacedNodes.CommitAsync(upload));

        _cluster.Members[0].Submit(lost!);

        _cluster.Run(Learner, async node =>
        {
            var blob = Assert.Single((await node.Catalog.ReadAsync(upload.Key)).Versions).Extents[0].Blob;
            Assert.Equal(contents.Select(static each => ChunkId.Of(each)), await node.ChunksOfAsync(upload.Key, blob));
        });
    }

    [Fact]
    public void An_upload_that_is_disposed_while_its_voter_dies_does_not_run_on()
    {
        var upload = Learner.Node.NewUpload(PlacedNodes.Bucket.KeyOf("k"));
        _cluster.Members.ForEach(voter => voter.Before = _ =>
        {
            _cluster.Members.ForEach(static each => each.Before = static _ => null);
            upload.Dispose();
            return RegisterFailure.Unknown;
        });

        Assert.Throws<BlobException>(() => _cluster.Run(Learner, _ => upload.AddAsync(new byte[] { 1 })));

        Assert.Empty(Learner.Node.Uploads);
    }
}
