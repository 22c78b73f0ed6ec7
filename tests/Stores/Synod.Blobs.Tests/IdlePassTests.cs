using System.Text;
using Synod.Blobs.Chunks;
using Synod.Blobs.Maintenance;
using Synod.Blobs.Metadata;
using Synod.Blobs.Placement;
using Synod.Registers.Requests;

namespace Synod.Blobs.Tests;

/// <summary>A pass asks other members only for what differs or is unfinished.</summary>
public sealed class IdlePassTests
{
    [Fact]
    public void A_pass_needs_as_many_quorums_at_ten_times_the_size()
    {
        Assert.Equal(RequestsAt(20), RequestsAt(200));

        static int RequestsAt(int objects)
        {
            var cluster = new ScriptedCluster();
            for (var i = 0; i < objects; i++)
            {
                using var upload = cluster.Node.NewUpload(PlacedNodes.Bucket.KeyOf($"k{i}"));
                cluster.Run(() => upload.AddAsync(BitConverter.GetBytes(i)));
                cluster.Run(() => PlacedNodes.CommitAsync(upload));
            }
            return QuorumsOf(cluster, cluster.PassAsync);
        }
    }

    [Fact]
    public void Enabling_versioning_reads_all_objects_in_one_walk()
    {
        var cluster = new ScriptedCluster();
        var record = ObjectRecord.Empty.With(new ObjectVersion("v", DateTimeOffset.UnixEpoch));
        for (var i = 0; i < 100; i++)
        {
            cluster.Run(() => cluster.Node.Catalog.UpdateAsync(PlacedNodes.Bucket.KeyOf($"k{i}"), _ => record));
        }

        Assert.Equal(1, QuorumsOf(cluster, () => cluster.Node.Catalog.FenceNullVersionsAsync(PlacedNodes.Bucket)));
    }

    [Fact]
    public void An_owner_from_before_its_upload_costs_no_chunk()
    {
        var cluster = new ScriptedCluster();
        cluster.Run(() => cluster.PutAsync(chunks: 2));
        cluster.Registers.IsOutdated = static read =>
            read.Walk is not null && read.Key.Span.StartsWith(Encoding.UTF8.GetBytes(RegisterKeys.Objects));

        cluster.Run(cluster.PassAsync);

        Assert.Equal(2, cluster.Disk.Count);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void The_census_of_a_learner_is_as_long_at_ten_times_the_size()
    {
        Assert.Equal(LongestAnswerAt(10), LongestAnswerAt(100));

        static int LongestAnswerAt(int chunks)
        {
            var cluster = new PlacedNodes(4);
            for (var i = 0; i < chunks; i++)
            {
                cluster.Put(cluster.Members[0], BitConverter.GetBytes(i));
            }
            List<int> lengths = [];
            cluster.OnSend = (_, packet) =>
                lengths.AddRange(packet.Message == ChunkMessage.Answer ? [packet.Content.Length] : []);
            cluster.Wait(seconds: 25);
            Assert.Equal(3 * chunks, cluster.Members.Sum(static member => member.Disk.Count));
            return lengths.Max();
        }
    }

    [Fact]
    public void A_section_matches_only_with_the_same_committed_chunks()
    {
        var id = ChunkId.Of([1]);
        var partition = ChunkTable.PartitionOf(id);
        var held = ShareDigests.Of([id], salt: 7);

        Assert.True(held.Match(partition, [new(id, ChunkUse.Committed)]));
        Assert.False(held.Match(partition, [new(id, ChunkUse.Deleted)]));
        Assert.False(held.Match(partition, [new(id with { Low = 1 }, ChunkUse.Committed)]));
        Assert.False(held.Match(partition, []));
    }

    [Fact]
    public void Only_a_record_with_a_multipart_upload_is_marked()
    {
        var version = new ObjectVersion("v", DateTimeOffset.UnixEpoch)
        {
            ETag = "tag",
            Inline = new byte[9],
            Extents = [new(1, 2), new(3, 4)],
            Headers = [new("a", "b")],
            Tags = [new("c", ""), new("e", "f")],
            UploadId = "upload",
        };
        var record = ObjectRecord.Empty.With(version).With(version with { Id = "w" });

        Assert.False(RecordCodec.MayHaveMultiparts(RecordCodec.Write(record).Span));
        Assert.True(RecordCodec.MayHaveMultiparts(RecordCodec.Write(record.With(new Multipart(version, []))).Span));
        Assert.True(RecordCodec.MayHaveMultiparts([1, 1, 0, 0, 0, 255, 255, 255, 255]));
    }

    private static int QuorumsOf(ScriptedCluster cluster, Func<Task> action)
    {
        HashSet<object> quorums = [];
        cluster.Registers.Before = request =>
        {
            quorums.Add((request as ReadRequest)?.Walk ?? (request as ScanRequest)?.Shortcut ?? (object)request);
            return null;
        };
        cluster.Run(action);
        return quorums.Count;
    }
}
