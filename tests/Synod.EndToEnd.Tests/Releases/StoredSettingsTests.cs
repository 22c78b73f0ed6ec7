using Amazon.S3;
using Synod.EndToEnd.Tests.S3;

namespace Synod.EndToEnd.Tests.Releases;

/// <summary>Directories with web settings of S3.</summary>
public sealed class StoredSettingsTests(ITestOutputHelper output)
{
    private const string Cors = "<CORSConfiguration><CORSRule><AllowedOrigin>*</AllowedOrigin>"
        + "<AllowedMethod>GET</AllowedMethod></CORSRule></CORSConfiguration>";

    // The address of the peer is part of the cluster's identity.
    private static readonly NodePlace[] s_places = [new("127.0.0.1", "127.181.10.1", []) { PeerPort = 2380 }];

    private readonly string _url = $"http://127.0.0.1:{TestPorts.Take()}";

    [Fact]
    public async Task Each_member_with_a_setting_has_the_format_also_after_a_refill_a_recovery_and_a_restore()
    {
        await using var s3 = new S3Cluster();
        await s3.StartAsync(output, 2);
        var (cluster, first, second) = (s3.Cluster, s3.Nodes[0], s3.Nodes[1]);
        var client = s3.Client(first);
        await TestCluster.WaitAsync(
            "an object is stored", () => S3Cluster.SucceedsAsync(S3Cluster.PutAsync(client, "own", new byte[5000])));

        await TestCluster.WaitAsync("a public object is stored", () => S3Cluster.SucceedsAsync(client.PutObjectAsync(
            new() { BucketName = S3Cluster.Bucket, Key = "k", ContentBody = "", CannedACL = S3CannedACL.PublicRead })));
        await Task.WhenAll(s3.Nodes.Select(static node => node.WaitForLastFormatAsync()));

        await cluster.WaitUntilReadyAsync(first);
        var file = Path.Combine(cluster.TemporaryDirectory, "all.backup");
        await RunAsync("backup", file, "--endpoints", cluster.Endpoints);
        await Task.WhenAll(first.KillAsync(), second.KillAsync());
        second.Wipe();
        await RunAsync(
            "restore", file, "--name", second.Name, "--data-dir", second.DataDirectory,
            "--initial-cluster", cluster.InitialCluster);
        Assert.Equal(9, second.Format);

        await RunAsync("recover", "--from-node", first.DataDirectory, "--peer-url", first.PeerUrl, "--yes");
        Assert.Equal(9, first.Format);

        s3.Start(first);
        await cluster.WaitUntilReadyAsync(first);
        var added = await cluster.NewNodeAsync("n3");
        await TestCluster.WaitAsync("a member is added", async () => (await SynodAsync(
            "member", "add", added.Name, added.PeerUrl, "--endpoints", first.ClientUrl)).ExitCode == 0);
        s3.Start(added, "--initial-cluster-state", "existing");
        await added.WaitForLineAsync("This node has all chunks");
        await cluster.WaitUntilReadyAsync(added);
        await added.WaitForLastFormatAsync();
    }

    /// <summary>The second archive has settings in format 4.</summary>
    [Theory]
    [InlineData("format-5-settings.tar.br")]
    [InlineData("format-4-settings.tar.br")]
    public async Task A_directory_with_settings_opens_and_has_the_format(string name)
    {
        var archive = Release.PathOf(name);
        if (Release.IsRecording && !File.Exists(archive))
        {
            await using var recorded = await StartAsync(static _ => { });
            await SendAsync(HttpMethod.Put, "bucket");
            await SendAsync(HttpMethod.Put, "bucket?cors", Cors);
            await SendAsync(HttpMethod.Put, "bucket/key?x-amz-acl=public-read", "content");
            await recorded.Nodes[0].KillAsync();
            DirectoryArchive.Pack(recorded.TemporaryDirectory, archive);
        }
        await using var cluster = await StartAsync(directory => DirectoryArchive.Unpack(archive, directory));
        Assert.Contains("<AllowedOrigin>*</AllowedOrigin>", await SendAsync(HttpMethod.Get, "bucket?cors"));
        Assert.Contains("AllUsers", await SendAsync(HttpMethod.Get, "bucket/key?acl"));
        Assert.Equal("content", await SendAsync(HttpMethod.Get, "bucket/key"));
        await cluster.Nodes[0].WaitForLastFormatAsync();
    }

    private static async Task<CommandResult> SynodAsync(params string[] arguments) =>
        await RunningCommand.RunAsync(await SynodExecutable.PathAsync(), arguments);

    private static async Task RunAsync(params string[] arguments)
    {
        var result = await SynodAsync(arguments);
        Assert.True(result.ExitCode == 0, result.Everything);
    }

    private async Task<TestCluster> StartAsync(Action<string> prepare)
    {
        var cluster = await TestCluster.StartAsync(
            output, s_places, created => Task.Run(() => prepare(created.TemporaryDirectory)), "--listen-s3-urls", _url);
        await cluster.WaitUntilReadyAsync(cluster.Nodes[0]);
        return cluster;
    }

    private async Task<string> SendAsync(HttpMethod method, string path, string body = "")
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var request = new HttpRequestMessage(method, $"{_url}/{path}") { Content = new StringContent(body) };
        using var answer = await http.SendAsync(request);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, text);
        return text;
    }
}
