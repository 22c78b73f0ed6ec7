namespace Synod.Api.S3.Tests;

public sealed class AclAuditTests(RunningStore store) : IClassFixture<RunningStore>
{
    private const string Public = "x-amz-acl: public-read";

    [Fact]
    public async Task Each_way_to_upload_a_public_object_has_a_line()
    {
        var bucket = await store.NewBucketAsync();
        await store.SendAsync($"PUT /{bucket}/private", "x", "x-amz-acl: bucket-owner-full-control");
        await store.SendAsync($"PUT /{bucket}/put", "x", Public);
        await store.SendAsync($"PUT /{bucket}/copy", "", Public, $"x-amz-copy-source: {bucket}/private");
        await store.SendAsync($"POST /{bucket}/parts?uploads", "", Public);

        (string, string)[] lines = [("PutObject", "put"), ("CopyObject", "copy"), ("CreateMultipartUpload", "parts")];
        foreach (var (action, key) in lines)
        {
            await store.WaitForHostLogAsync(
                $"action={action} object=bucket:{bucket},key:{key},acl:public-read result=done");
        }
        Assert.Equal(0, store.HostLog.CountOf($"bucket:{bucket},key:private"));
    }

    [Fact]
    public async Task The_line_of_a_document_names_its_grants()
    {
        var bucket = await store.NewBucketAsync();
        await store.SendAsync($"PUT /{bucket}/open", "x", Public);
        await store.SendAsync($"PUT /{bucket}/k", "x");

        await store.SendAsync($"PUT /{bucket}/k?acl", (await store.SendAsync($"GET /{bucket}/open?acl")).Body);

        await store.WaitForHostLogAsync(
            $"action=PutObjectAcl object=bucket:{bucket},key:k,acl:public-read result=done");
    }
}
