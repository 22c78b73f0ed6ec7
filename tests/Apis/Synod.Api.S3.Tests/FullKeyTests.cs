using Synod.Blobs.Metadata;

namespace Synod.Api.S3.Tests;

public sealed class FullKeyTests(RunningStore store) : IClassFixture<RunningStore>
{
    [Fact]
    public async Task A_key_without_room_for_a_version_can_be_deleted_again_and_again()
    {
        var bucket = await store.NewBucketAsync();
        await store.SendAsync(
            $"PUT /{bucket}?versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
        var key = (await store.Blobs.Catalog.ReadBucketAsync(bucket))!.KeyOf("lock");
        var empty = new ObjectVersion("1", DateTimeOffset.UnixEpoch) { ETag = "e" };
        var room = RecordRoom.BytesMax - RecordCodec.Write(ObjectRecord.Empty.With(empty)).Length;
        await store.Blobs.Catalog.UpdateAsync(key, record => record.With(empty with { Inline = new byte[room] }));
        Assert.Equal("400 InvalidRequest", (await store.SendAsync($"PUT /{bucket}/lock")).Outcome);

        for (var deletion = 0; deletion < 3; deletion++)
        {
            Assert.Equal("204", (await store.SendAsync($"DELETE /{bucket}/lock")).Outcome);
        }

        Assert.Equal("404 NoSuchKey", await store.ReadAsync($"/{bucket}/lock"));
        Assert.Equal(2, (await store.Blobs.Catalog.ReadAsync(key)).Versions.Count);
        Assert.Equal("204", (await store.SendAsync($"DELETE /{bucket}/lock?versionId=1")).Outcome);
        Assert.Equal("200", (await store.SendAsync($"PUT /{bucket}/lock")).Outcome);
        await store.WaitForHostLogAsync("api=s3: InvalidRequest: This key has too many versions");
    }
}
