using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Synod.Blobs;
using Synod.Hosting;
using Synod.Node.Settings;
using Synod.Transport.Tests.World;

namespace Synod.Api.S3.Tests;

/// <summary>
/// A cluster of one node in this process, and a client that sends requests exactly as they are given.
/// </summary>
public class RunningStore : IAsyncLifetime
{
    public const string AdvertisedName = "n1.synod.test";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly string _directory = Directory.CreateTempSubdirectory("synod-s3-").FullName;
    private readonly int _port = TestPorts.Take();
    private NodeHost _host = null!;
    private int _buckets;

    internal BlobNode Blobs { get; private set; } = null!;

    internal CollectedLog Log { get; } = new(static () => { });

    internal CollectedLog HostLog { get; } = new(static () => { });

    internal int Port => _port;

    internal string DataDirectory => _directory;

    internal Task<string> Faulted => _host.Faulted;

    protected virtual IReadOnlyList<string> Domains => [];

    public async ValueTask InitializeAsync()
    {
        NodeUrl client = new("127.0.0.1", TestPorts.Take()), peer = new("127.0.0.1", TestPorts.Take());
        _host = await NodeHost.StartAsync(
            new NodeHostOptions
            {
                Name = "n1",
                DataDirectory = _directory,
                ListenClientUrls = [client],
                AdvertiseClientUrls = [client with { Host = AdvertisedName }],
                ListenPeerUrl = peer,
                InitialCluster = [new ClusterMember("n1", peer)],
                Blobs = new BlobOptions(),
                DedicatedHttpApis =
                [
                    hosted =>
                    {
                        Blobs = hosted.Blobs!;
                        return new S3Api(hosted, [$"http://127.0.0.1:{_port}"], Log)
                        {
                            Domains = Domains,
                        };
                    },
                ],
            },
            HostLog);
        using var deadline = new CancellationTokenSource(Patience);
        while ((await SendAsync("PUT /ready")).Outcome != "200")
        {
            await Task.Delay(10, deadline.Token);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    internal async Task<string> NewBucketAsync(string ending = "")
    {
        var name = $"bucket{Interlocked.Increment(ref _buckets)}{ending}";
        Assert.Equal("200", (await SendAsync($"PUT /{name}")).Outcome);
        return name;
    }

    /// <summary>The thread pool writes the lines, so they can follow the answer.</summary>
    internal async Task WaitForHostLogAsync(string part)
    {
        using var deadline = new CancellationTokenSource(Patience);
        while (HostLog.CountOf(part) == 0)
        {
            Assert.False(deadline.IsCancellationRequested, $"No line has {part}:\n{string.Join('\n', HostLog.Lines)}");
            await Task.Delay(10, CancellationToken.None);
        }
    }

    /// <summary>The content of an object, or the error.</summary>
    internal async Task<string> ReadAsync(string path) =>
        await SendAsync($"GET {path}") is var answer && answer.Outcome == "200" ? answer.Body : answer.Outcome;

    internal async Task<Reply> SendAsync(string line, string body = "", params string[] headers)
    {
        using var deadline = new CancellationTokenSource(Patience);
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, _port, deadline.Token);
        string[] all =
        [
            $"{line} HTTP/1.1", "Connection: close", $"Content-Length: {body.Length}", .. headers,
            .. headers.Any(header => header.StartsWith("Host:", StringComparison.Ordinal)) ? [] : new[] { "Host: s3" },
        ];
        var request = Encoding.ASCII.GetBytes($"{string.Join("\r\n", all)}\r\n\r\n{body}");
        await client.GetStream().WriteAsync(request, deadline.Token);
        using var reader = new StreamReader(client.GetStream());
        var answer = (await reader.ReadToEndAsync(deadline.Token)).Split("\r\n\r\n", 2);
        return new Reply(answer[0], answer[1]);
    }

    internal sealed record Reply(string Head, string Body)
    {
        /// <summary>The status, and the code of an error.</summary>
        public string Outcome => $"{Head.Split(' ')[1]} {Element("Code")}".Trim();

        public string Element(string name) => Regex.Match(Body, $"<{name}>(.*?)</{name}>").Groups[1].Value;

        public string Header(string name) => Regex.Match(Head, $"(?i)\n{name}: ([^\r]*)").Groups[1].Value;
    }
}
