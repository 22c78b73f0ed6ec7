using System.Diagnostics;
using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Synod.Api.Console.Tests;

/// <summary>A page of another origin uses a bucket. Its server, here a script, signs with boto3.</summary>
public sealed class WebApplicationTests(Site site) : BrowserTest(site)
{
    private const string Picture = "<svg xmlns='http://www.w3.org/2000/svg' width='7' height='5'>"
        + "<script>document.documentElement.id = 'ran'</script></svg>";

    private const string Server = """
        import boto3, botocore.config, json, sys
        url, origin, secret = sys.argv[1:]
        s3 = boto3.client("s3", "us-east-1", endpoint_url=url, aws_access_key_id="root", aws_secret_access_key=secret,
                          config=botocore.config.Config(signature_version="s3v4"))
        s3.create_bucket(Bucket="web")
        s3.put_bucket_cors(Bucket="web", CORSConfiguration={"CORSRules": [
            {"AllowedOrigins": [origin], "AllowedMethods": ["PUT"], "AllowedHeaders": ["*"],
             "ExposeHeaders": ["ETag"]}]})
        s3.put_bucket_policy(Bucket="web", Policy=json.dumps({"Statement": [
            {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::web/open/*"}]}))
        fields = {"Content-Type": "image/svg+xml", "success_action_redirect": origin + "/minio/health/live"}
        print(json.dumps({
            "put": [s3.generate_presigned_url("put_object", {"Bucket": "web", "Key": key})
                    for key in ("open/put", "own")],
            "form": s3.generate_presigned_post("web", "open/${filename}", fields,
                                               [{k: v} for k, v in fields.items()])}))
        """;

    [Claim("32")]
    [Fact]
    public async Task A_page_uploads_by_put_and_by_form_and_shows_only_public_pictures()
    {
        // The bucket is at 127.0.0.1, so this is another origin and another site. Its health page is empty.
        var origin = Dev.S3Url.Replace("127.0.0.1", "localhost", StringComparison.Ordinal);
        await CallAsync("auth/user/add", new { name = "root", password = "secret" });
        await CallAsync("auth/user/grant", new { user = "root", role = "root" });
        await CallAsync("auth/enable", new { });
        try
        {
            var signed = await SignAsync(origin);
            await Page.GotoAsync(origin + "/minio/health/live");
            await Page.EvaluateAsync("document.body.replaceChildren()");
            foreach (var url in signed["put"]!.AsArray())
            {
                Assert.Matches("^\"[0-9a-f]{32}\"$", await Page.EvaluateAsync<string>("""
                    ([url, body]) => fetch(url, { method: 'PUT', body, headers: { 'Content-Type': 'image/svg+xml' } })
                      .then(answer => answer.headers.get('ETag'))
                    """, new[] { (string)url!, Picture }));
            }
            await SubmitAsync(signed["form"]!);
            Assert.Equal("7,7,refused", await Page.EvaluateAsync<string>("""
                async url => (await Promise.all(['open/put', 'open/form ü.svg', 'own'].map(key => {
                  const picture = Object.assign(new Image(), { src: `${url}/web/${key}` });
                  return picture.decode().then(() => picture.naturalWidth, () => 'refused');
                }))).join()
                """, Dev.S3Url));
            Assert.Equal("hidden", await Page.EvaluateAsync<string>(
                "url => fetch(url).then(() => 'read', () => 'hidden')", $"{Dev.S3Url}/web/open/put"));
            await Page.GotoAsync($"{Dev.S3Url}/web/open/put");
            Assert.Equal("svg ", await Page.EvaluateAsync<string>(
                "`${document.documentElement.tagName} ${document.documentElement.id}`"));
        }
        finally
        {
            var login = await CallAsync("auth/authenticate", new { name = "root", password = "secret" });
            await CallAsync("auth/disable", new { }, (string)login["token"]!);
            await CallAsync("auth/user/delete", new { name = "root" });
        }
    }

    private async Task SubmitAsync(JsonNode form)
    {
        await Page.EvaluateAsync("""
            text => {
              const { url, fields } = JSON.parse(text);
              const add = (parent, tag, more) => parent.appendChild(Object.assign(document.createElement(tag), more));
              const form = add(document.body, 'form', { action: url, method: 'post', enctype: 'multipart/form-data' });
              form.acceptCharset = 'utf-8';
              Object.entries(fields).forEach(([name, value]) => add(form, 'input', { type: 'hidden', name, value }));
              add(form, 'input', { type: 'file', name: 'file' });
              add(form, 'button', { name: 'later', textContent: 'Send' });
            }
            """, form.ToJsonString());
        await Page.SetInputFilesAsync(
            "[type=file]", new FilePayload { Name = "form ü.svg", MimeType = "text/plain", Buffer = Bytes(Picture) });
        await Button("Send").ClickAsync();
        // WaitForURLAsync also waits for the load event, and can miss it if the page loads at that moment.
        await Expect(Page).ToHaveURLAsync(new Regex(@"\?bucket=web&key=open"));
    }

    private async Task<JsonNode> SignAsync(string origin)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{Dev.S3Url}/?access-key");
        request.Headers.Authorization =
            new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Bytes("root:secret")));
        using var answer = await Http.SendAsync(request);
        var secret = (await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync()).Split('=')[^1].Trim();
        using var server = Process.Start(new ProcessStartInfo(
            "/usr/bin/python3", ["-c", Server, Dev.S3Url, origin, secret])
        {
            RedirectStandardOutput = true,
            Environment = { ["AWS_EC2_METADATA_DISABLED"] = "true" },
        })!;
        return JsonNode.Parse(await server.StandardOutput.ReadToEndAsync())!;
    }
}
