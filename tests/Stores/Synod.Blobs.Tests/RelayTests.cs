using System.Text;
using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;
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

    /// <summary>The positions of one or two lost writes among the first of an upload.</summary>
    public static IEnumerable<object[]> Losses => Enumerable.Range(0, 5)
        .SelectMany(static first => Enumerable.Range(first, 3).Select(second => new object[] { first, second }));

    [Theory]
    [Trait("Category", "Slow")]
    [MemberData(nameof(Losses))]
    [Checklist("23")]
    public void A_write_that_is_lost_with_its_voter_and_lands_later_changes_no_object(int first, int second)
    {
        byte[][] contents = [[1], [2], [3]];
        List<ChangeRequest> lost = [];
        var writes = 0;
        _cluster.Members.ForEach(voter => voter.Before = request =>
        {
            if (request is not ChangeRequest change)
            {
                return null;
            }
            var position = writes++;
            if (position != first && position != second)
            {
                return null;
            }
            lost.Add(change);
            return RegisterFailure.Unknown;
        });
        using var upload = Learner.Node.NewUpload(PlacedNodes.Bucket.KeyOf("k"));
        Array.ForEach(contents, content => _cluster.Run(Learner, _ => upload.AddAsync(content)));
        _cluster.Run(Learner, _ => PlacedNodes.CommitAsync(upload));

        Assert.NotEmpty(lost);
        _cluster.Members.ForEach(static voter => voter.Before = static _ => null);
        lost.ForEach(_cluster.Members[0].Submit);

        _cluster.Run(Learner, async node =>
        {
            var blob = Assert.Single((await node.Catalog.ReadAsync(upload.Key)).Versions).Extents[0].Blob;
            Assert.Equal(contents.Select(static each => ChunkId.Of(each)), await node.ChunksOfAsync(upload.Key, blob));
        });
    }

    [Fact]
    public void An_upload_gives_up_if_every_write_is_lost()
    {
        _cluster.Members.ForEach(static voter => voter.Before = static request =>
            request is ChangeRequest ? RegisterFailure.Unknown : null);

        Assert.Equal(BlobFailure.Unknown, Assert.Throws<BlobException>(() => _cluster.Put(Learner, [1])).Failure);
    }

    [Fact]
    public void An_upload_that_is_disposed_while_its_voter_dies_does_not_run_on()
    {
        var upload = Learner.Node.NewUpload(PlacedNodes.Bucket.KeyOf("k"));
        _cluster.Members.ForEach(voter => voter.Before = request =>
        {
            if (request is not ChangeRequest)
            {
                return null;
            }
            _cluster.Members.ForEach(static each => each.Before = static _ => null);
            upload.Dispose();
            return RegisterFailure.Unknown;
        });

        Assert.Throws<BlobException>(() => _cluster.Run(Learner, _ => upload.AddAsync(new byte[] { 1 })));

        Assert.Empty(Learner.Node.Uploads);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("ob/0000000000000001/a/b", true)]
    [InlineData("lob/0000000000000001/a0000000000000002", true)]
    [InlineData("ob/000000000000000x/a", false)]
    [InlineData("o", false)]
    [InlineData("l0000000000000002", false)]
    [InlineData("lob/0000000000000001/a", false)]
    [Checklist("44")]
    public void A_voter_writes_no_key_that_a_pass_cannot_parse(string key, bool isAccepted)
    {
        var packet = RelayPacket.Write(1, new Unanswered(key));
        Assert.Equal(isAccepted, RelayPacket.ReadRequest(packet, static _ => { }) is not null);
    }

    [Fact]
    [Checklist("44")]
    public void A_short_address_or_an_absurd_time_from_a_peer_fails_only_the_operation()
    {
        Assert.Throws<BlobException>(() => RecordCodec.ReadList(new byte[] { 1, 1, 0, 0, 0, 1, 0, 0, 0, 7 }));
        var bucket = RecordCodec.Write(PlacedNodes.Bucket).ToArray();
        bucket.AsSpan(^21..^13).Fill(0x7f);
        Assert.Throws<BlobException>(() => RecordCodec.ReadBucket(bucket));
    }

    private sealed class Unanswered(string key) : ChangeRequest(Encoding.UTF8.GetBytes(key), default)
    {
        public override void Done(ReadOnlyMemory<byte> outcome) => Assert.Fail();

        public override void Fail(RegisterFailure failure) => Assert.Fail();
    }
}
