using System.Text;
using System.Xml.Linq;
using Microsoft.AspNetCore.Http;
using Synod.Api.S3.Operations;
using Synod.Api.S3.Protocol;
using Synod.Blobs;
using Synod.Blobs.Tests;
using Synod.Engine.Requests;
using Synod.KeyValue.Access;

namespace Synod.Api.S3.Tests;

/// <summary>Whole requests to a store that has the object <c>bucket/k</c>.</summary>
public sealed class RequestTests : IAsyncLifetime
{
    private const string Key = "/bucket/k";
    private const string Past = "If-Unmodified-Since:Sat, 01 Jan 2000 00:00:00 GMT";
    private const string Crc32OfHello = "x-amz-checksum-crc32:NhCmhg==";

    private readonly BlobNode _store = new(
        new BlobOptions(), new(default, new MemoryRegisters(), null!, null!, () => null, 1, () => { }));

    public async ValueTask InitializeAsync()
    {
        await SendAsync("PUT", "/bucket");
        await SendAsync("PUT", Key, "old");
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Theory]
    [InlineData("InvalidRequest", "PUT", "/report.pdf", "content")]
    [InlineData("InvalidRequest", "PUT", "/picture.svg", "<svg/>")]
    [InlineData("InvalidRequest", "PUT", "/bucket/", "content")]
    [InlineData("InvalidRequest", "PUT", "/report.pdf", "content", "Content-Length:")]
    [InlineData("InvalidRequest", "PUT", "/copy.pdf", "", "x-amz-copy-source:bucket/k")]
    [InlineData("InvalidRequest", "PUT", Key, "hello", Crc32OfHello, "x-amz-checksum-sha256:wrong")]
    [InlineData("InvalidArgument", "DELETE", Key + "?versionId=", "")]
    [InlineData("NotImplemented", "PUT", Key, "new", Past)]
    [InlineData("NotImplemented", "DELETE", Key, "", Past)]
    [InlineData("NotImplemented", "DELETE", Key, "", "If-None-Match:*")]
    [InlineData("NotImplemented", "PUT", Key + "?acl", "<AccessControlPolicy/>")]
    [InlineData("NoSuchKey", "PUT", "/bucket/other?acl", "", "x-amz-acl:private")]
    [InlineData("MalformedXML", "PUT", Key + "?tagging", "<Other/>")]
    [InlineData("MalformedXML", "POST", "/bucket?delete", "<Delete><Object><Key>&#xD800;</Key></Object></Delete>")]
    [InlineData("MalformedXML", "POST", "/bucket?delete", "<Delete><Object><Key>&#0;</Key></Object></Delete>")]
    public async Task A_request_that_cannot_be_honoured_is_refused(
        string code, string method, string target, string body, params string[] headers)
    {
        Assert.Equal(code, await ErrorAsync(SendAsync(method, target, body, headers)));
        Assert.Equal("old", (await SendAsync("GET", Key)).Body);
        Assert.Single(await _store.Catalog.ListBucketsAsync());
    }

    [Theory]
    [InlineData("PUT", "/other", "\uFEFF<?xml version='1.0' encoding='UTF-8'?><CreateBucketConfiguration/>")]
    [InlineData("PUT", "/other", "", "Content-Length:")]
    [InlineData("PUT", "/bucket?acl", "", "x-amz-acl:private")]
    [InlineData("PUT", Key + "?acl", "", "x-amz-acl:private")]
    [InlineData("PUT", Key + "?tagging", "<Tagging><TagSet/></Tagging>")]
    [InlineData("GET", Key + "?response-content-disposition=", "")]
    [InlineData("POST", "/bucket?delete", "<Delete><Object><Key>&#1;&#x1F600;\uFFFD</Key></Object></Delete>")]
    public async Task A_harmless_request_is_served(string method, string target, string body, params string[] headers)
    {
        await SendAsync(method, target, body, headers);
        Assert.Equal("old", (await SendAsync("GET", Key)).Body);
    }

    [Fact]
    public async Task A_long_tag_is_refused_but_the_longest_key_fits()
    {
        var item = $"<Object><Key>{string.Concat(Enumerable.Repeat("&quot;", 1024))}</Key></Object>";
        Assert.Contains("<Deleted>", (await SendAsync("POST", "/bucket?delete", $"<Delete>{item}</Delete>")).Body);
        var padded = $"<Delete{new string(' ', 20_000)}>{item}</Delete>";
        Assert.Equal("MalformedXML", await ErrorAsync(SendAsync("POST", "/bucket?delete", padded)));
    }

    [Fact]
    public async Task Pieces_are_decoded_for_a_client_that_does_not_sign()
    {
        await SendAsync(
            "PUT", Key, "5\r\nhello\r\n0\r\n\r\n", "Content-Encoding:aws-chunked", "x-amz-decoded-content-length:5");
        Assert.Equal("hello", (await SendAsync("GET", Key)).Body);
    }

    [Fact]
    public async Task A_completion_needs_the_stated_size()
    {
        var id = XElement.Parse((await SendAsync("POST", Key + "?uploads")).Body).Text("UploadId");
        var upload = $"{Key}?uploadId={id}";
        var etag = (await SendAsync("PUT", upload + "&partNumber=1")).Headers.ETag;
        var parts = $"<Complete><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></Complete>";
        Assert.Equal("InvalidRequest", await ErrorAsync(SendAsync("POST", upload, parts, "x-amz-mp-object-size:1")));
        Assert.Equal("old", (await SendAsync("GET", Key)).Body);
        await SendAsync("POST", upload, parts, "x-amz-mp-object-size:0");
    }

    [Fact]
    public async Task Stored_pages_run_no_scripts_while_authentication_is_off() =>
        Assert.Equal("script-src 'none'", (await SendAsync("GET", Key)).Headers.ContentSecurityPolicy);

    private static async Task<string?> ErrorAsync(Task request) =>
        S3Exception.From(await Assert.ThrowsAnyAsync<Exception>(() => request))?.Code;

    /// <summary>A header without a value is removed.</summary>
    private async Task<(string Body, IHeaderDictionary Headers)> SendAsync(
        string method, string target, string body = "", params string[] headers)
    {
        using var call = Calls.Of(method, target, store: _store);
        using MemoryStream request = new(Encoding.UTF8.GetBytes(body)), answer = new();
        (call.Http.Request.Body, call.Http.Request.ContentLength) = (request, request.Length);
        (call.Http.Response.Body, call.Rights) = (answer, AccessState.Initial.RightsOf(Caller.Anonymous));
        foreach (var (name, value) in headers.Select(static header => RequestTarget.Split(header, ':')))
        {
            call.Http.Request.Headers[name] = value.Length > 0 ? value : null;
        }
        await Router.RunAsync(call);
        return (Encoding.UTF8.GetString(answer.ToArray()), call.Answer);
    }
}
