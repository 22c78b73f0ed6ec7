using System.Text.RegularExpressions;

namespace Synod.Server.Tests.Undo;

[Trait("Category", "Slow")]
public sealed class BucketUndoTests : UndoTest
{
    private const string Versioning = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";

    private static readonly HttpClient s_http = new(new SocketsHttpHandler { UseProxy = false });

    [Fact]
    public async Task A_deleted_bucket_returns_with_content_headers_tags_acls_and_entity_tags()
    {
        var large = string.Concat(Enumerable.Range(0, 900_000).Select(static i => $"{i:d6}"));
        string[] keys = ["app/small", "app/a/../%C3%A4%20%2B%25", "app/empty", "app/shared", "app/parts"];
        await SendAsync("PUT", "aaa");
        await SendAsync("PUT", "aaa/first", large); // The backup has its chunks only here.
        await SendAsync("PUT", "app");
        await SendAsync("PUT", "app?cors", "<CORSConfiguration><CORSRule><AllowedOrigin>*</AllowedOrigin>"
            + "<AllowedMethod>GET</AllowedMethod></CORSRule></CORSConfiguration>");
        await SendAsync(
            "PUT", keys[0], "hello", "content-type: text/x", "x-amz-meta-a: b  c", "x-amz-tagging: k%20=v%2B",
            "x-amz-acl: public-read", "x-amz-checksum-crc32: NhCmhg==", "cache-control: no-store");
        await SendAsync("PUT", keys[1], "odd");
        await SendAsync("PUT", keys[2]);
        await SendAsync("PUT", keys[3], large);
        await PutInPartsAsync(keys[4], large, "end");
        var saved = await DescribeAsync(keys);
        await BackUpAsync();
        await Task.WhenAll(keys.Select(key => SendAsync("DELETE", key)));
        await SendAsync("DELETE", "app");

        Assert.Contains("set them again: cors", await RunUndoAsync("--bucket app --dry-run"), StringComparison.Ordinal);
        Assert.Equal("create 6", await UndoAsync("--bucket app"));

        Assert.Equal(saved, await DescribeAsync(keys));
        Assert.Equal("equal 6", await UndoAsync("--bucket app --replace --delete"));
    }

    [Fact]
    public async Task With_versioning_an_undo_only_adds_versions_and_keeps_a_change_after_the_plan()
    {
        await SendAsync("PUT", "app");
        await SendAsync("PUT", "app?versioning", Versioning);
        await PutAsync("p/a=old", "p/a=1", "p/b=1", "p/c=1", "p/d=1", "p/hidden=1", "other=1");
        await DeleteAsync("p/hidden");
        await BackUpAsync();
        await DeleteAsync("p/a", "p/d", "other");
        await PutAsync("p/b=2", "p/c=2", "p/new=2", "p/newer=2");
        AfterPlan = () => PutAsync("p/c=3", "p/d=3", "p/newer=3");

        Assert.Equal(
            "create 1, replace 1, delete 1, conflict 3", await UndoAsync("--bucket app/p/ --replace --delete", 1));

        Assert.Equal("p/a=1 p/b=1 p/c=3 p/d=3 p/newer=3", await AllAsync());
        Assert.Equal(3, Regex.Count(await SendAsync("GET", "app?versions&prefix=p/b"), "<Version>"));
    }

    [Fact]
    public async Task An_expired_object_stays_away_and_a_blocked_acl_does_not_return()
    {
        await SendAsync("PUT", "app");
        await SendAsync("PUT", "app?versioning", Versioning);
        await SendAsync("PUT", "app/kept", "1", "x-amz-acl: public-read");
        await PutAsync("tmp/a=1");
        await SendAsync("PUT", "app?publicAccessBlock", "<PublicAccessBlockConfiguration>"
            + "<IgnorePublicAcls>true</IgnorePublicAcls></PublicAccessBlockConfiguration>");
        await SendAsync("PUT", "app?lifecycle", "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter><Prefix>"
            + "tmp/</Prefix></Filter><Expiration><Date>2020-01-01T00:00:00Z</Date></Expiration></Rule>"
            + "</LifecycleConfiguration>");
        await BackUpAsync();
        foreach (Match each in Regex.Matches(await SendAsync("GET", "app?versions"), "<Key>(.*?)<.*?<VersionId>(.*?)<"))
        {
            await DeleteAsync($"{each.Groups[1]}?versionId={each.Groups[2]}");
        }
        await SendAsync("DELETE", "app");

        Assert.Equal("create 2", await UndoAsync("--bucket app"));

        Assert.Equal("kept=1", await AllAsync());
        Assert.DoesNotContain("AllUsers", await SendAsync("GET", "app/kept?acl"), StringComparison.Ordinal);
        Assert.Contains("Enabled", await SendAsync("GET", "app?versioning"), StringComparison.Ordinal);
    }

    private Task<string[]> DeleteAsync(params string[] keys) =>
        Task.WhenAll(keys.Select(key => SendAsync("DELETE", $"app/{key}")));

    private async Task PutAsync(params string[] pairs)
    {
        foreach (var pair in pairs.Select(static each => each.Split('=')))
        {
            await SendAsync("PUT", $"app/{pair[0]}", pair[1]);
        }
    }

    private async Task PutInPartsAsync(string key, params string[] parts)
    {
        var begun = await SendAsync(
            "POST", $"{key}?uploads", "", "x-amz-checksum-algorithm: SHA256", "content-type: a/b");
        var upload = $"{key}?uploadId={Regex.Match(begun, "<UploadId>(.*?)<").Groups[1]}";
        var list = "";
        foreach (var (index, part) in parts.Index())
        {
            var etag = Regex.Match(await SendAsync("PUT", $"{upload}&partNumber={index + 1}", part), "ETag: (\".*\")");
            list += $"<Part><PartNumber>{index + 1}</PartNumber><ETag>{etag.Groups[1]}</ETag></Part>";
        }
        await SendAsync("POST", upload, $"<CompleteMultipartUpload>{list}</CompleteMultipartUpload>");
    }

    private async Task<string> AllAsync()
    {
        var keys = Regex.Matches(await SendAsync("GET", "app"), "<Key>(.*?)<")
            .Select(static each => each.Groups[1].Value);
        return string.Join(' ', await Task.WhenAll(keys.Select(
            async key => $"{key}={await s_http.GetStringAsync($"http://{S3Address}/app/{key}")}")));
    }

    private Task<string[]> DescribeAsync(string[] keys) => Task.WhenAll(
        from key in keys
        from query in new[] { "", "?tagging", "?acl" }
        select SendAsync("GET", key + query, "", query.Length == 0 ? ["x-amz-checksum-mode: ENABLED"] : []));

    /// <summary>Returns the body, after the headers that depend neither on the time nor on the bucket.</summary>
    private async Task<string> SendAsync(string method, string path, string body = "", params string[] headers)
    {
        var exact = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        using var request = new HttpRequestMessage(new(method), new Uri($"http://{S3Address}/{path}", exact));
        request.Content = new ByteArrayContent(System.Text.Encoding.UTF8.GetBytes(body));
        foreach (var header in headers.Select(static each => each.Split(": ")))
        {
            Assert.True(request.Headers.TryAddWithoutValidation(header[0], header[1])
                || request.Content.Headers.TryAddWithoutValidation(header[0], header[1]));
        }
        using var answer = await s_http.SendAsync(request, Deadline);
        var text = await answer.Content.ReadAsStringAsync(Deadline);
        Assert.True(answer.IsSuccessStatusCode, text);
        var lines = $"{answer.Headers}{answer.Content.Headers}".Split('\n').Order(StringComparer.Ordinal)
            .Where(static line => line.Split(':')[0]
                is not ("Date" or "Last-Modified" or "Vary" or "x-amz-request-id"));
        return string.Join('\n', [.. lines, text]);
    }
}
