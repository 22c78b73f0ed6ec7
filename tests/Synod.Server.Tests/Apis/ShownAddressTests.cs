using System.Diagnostics;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Zeo.Tests;
using Synod.Hosting;
using Synod.Server.CommandLine;
using Synod.Server.Serving.Apis;
using Synod.Transport.Tls;

namespace Synod.Server.Tests.Apis;

/// <summary>What commands and answers say about the way to a node is true.</summary>
public sealed class ShownAddressTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromMinutes(2));
    private readonly int _port = TestPorts.Take();

    public void Dispose()
    {
        _deadline.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task A_member_without_a_client_address_is_unreachable_only_while_it_is_down()
    {
        string[] peers = [$"{ServerUnderTest.FreeUrl()}", $"{ServerUnderTest.FreeUrl()}"];
        var cluster = $"--initial-cluster=n1={peers[0]},n2={peers[1]}";
        var starting = NodeWithApis.StartAsync(
            Read("n1", "--name=n1", cluster, "--listen-peer-urls", peers[0]), _deadline.Token);
        var hidden = await NodeHost.StartAsync(
            Read("n2", "--name=n2", cluster, "--listen-peer-urls", peers[1]) with
            {
                ListenClientUrls = [],
                AdvertiseClientUrls = [],
            },
            NullLoggerFactory.Instance, _deadline.Token);
        await using var first = await starting;
        await using (hidden)
        {
            await StatusBecomesAsync(0, "connected");
        }
        await StatusBecomesAsync(1, "unreachable");

        async Task StatusBecomesAsync(int code, string state)
        {
            while (true)
            {
                using var output = new StringWriter();
                var result = await SynodCommandLine.RunAsync(
                    ["status", "--endpoints", $"127.0.0.1:{first.ClientPort}"], output, TextWriter.Null);
                if (result == code && output.ToString().TrimEnd().EndsWith(state, StringComparison.Ordinal))
                {
                    return;
                }
                await Task.Delay(20, _deadline.Token);
            }
        }
    }

    [Fact]
    [Trait("Category", "System")]
    public async Task The_advice_for_ZeroMQ_needs_no_file_of_the_repository()
    {
        await using var node = await NodeWithApis.StartAsync(
            Read("n1", $"--listen-zeromq-urls=tcp://127.0.0.1:{_port}"), _deadline.Token);
        await SynodCommandLine.RunAsync(
            ["put", "greeting", "hello", "--endpoints", $"127.0.0.1:{node.ClientPort}"], TextWriter.Null,
            TextWriter.Null);
        var command = new ZeroMqDescriptor().DevAdvice([_port]).Split('\n', 2)[1];
        Assert.Contains("b'hello'", await RunAsync("sh", "-c", command), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "System")]
    public async Task S3_names_the_location_of_an_object_with_https()
    {
        var (certificates, url) = (Path.Combine(_directory, "certs"), $"https://127.0.0.1:{_port}");
        var authority = new CertificateAuthority(certificates);
        authority.Create(DateTimeOffset.UtcNow, TimeSpan.FromDays(1));
        authority.Issue("default", ["127.0.0.1"], DateTimeOffset.UtcNow, TimeSpan.FromHours(1));
        await using var node = await NodeWithApis.StartAsync(
            Read("n1", "--certs", certificates, $"--listen-s3-urls={url}"), _deadline.Token);
        string[] curl =
        [
            "-si", "--noproxy", "*", "--cacert", authority.AuthorityFile, "--cert",
            authority.CertificateFileOf("default"), "--key", authority.KeyFileOf("default"), $"{url}/bucket",
        ];
        await RunAsync("curl", [.. curl, "-X", "PUT"]);
        var answer = await RunAsync("curl", [.. curl, "-F", "key=k", "-F", "file=x"]);
        Assert.Contains($"Location: {url}/bucket/k", answer, StringComparison.OrdinalIgnoreCase);
    }

    private NodeHostOptions Read(string name, params string[] flags) =>
        NodeWithApis.Read(Path.Combine(_directory, name), flags);

    /// <summary>The search path selects the Python for which Debian has installed its packages.</summary>
    private async Task<string> RunAsync(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = _directory,
            RedirectStandardOutput = true,
            Environment = { ["PATH"] = "/usr/bin:/bin" },
        })!;
        return await process.StandardOutput.ReadToEndAsync(_deadline.Token);
    }
}
