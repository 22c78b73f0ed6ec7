namespace Synod.Api.S3.Tests;

public sealed class RefusalTests(RunningStore store) : IClassFixture<RunningStore>
{
    [Fact]
    public async Task Limits_of_metadata_tags_and_single_deletions_are_logged()
    {
        var bucket = await store.NewBucketAsync();
        var tags = string.Join('&', Enumerable.Range(0, 11).Select(static number => $"t{number}=v"));
        await store.SendAsync($"PUT /{bucket}/k", "x", $"x-amz-meta-long: {new string('x', 9000)}");
        await store.SendAsync($"PUT /{bucket}/k", "x", $"x-amz-tagging: {tags}");
        await store.SendAsync(
            $"POST /{bucket}?delete", $"<Delete><Object><Key>{new string('k', 1025)}</Key></Object></Delete>");

        foreach (var code in new[] { "MetadataTooLarge", "InvalidTag", "KeyTooLongError" })
        {
            await store.WaitForHostLogAsync($"api=s3: {code}");
        }
    }
}
