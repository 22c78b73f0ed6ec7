using System.Text;
using Synod.Api.Zeo.Tests;

namespace Synod.Server.Tests.Apis;

[Trait("Category", "Slow")]
public sealed class EarlyProbeTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromMinutes(2));

    public void Dispose()
    {
        _deadline.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task The_probe_of_ZEO_waits_for_the_database_of_a_new_cluster()
    {
        string[] peers = [$"{ServerUnderTest.FreeUrl()}", $"{ServerUnderTest.FreeUrl()}"];
        var socket = Path.Combine(_directory, "zeo0");
        var first = StartAsync(0);
        TestClient? probe = null;
        while (Record.Exception(() => probe = new TestClient(socket, database: null)) is not null)
        {
            await Task.Delay(20, _deadline.Token);
        }
        using (probe)
        {
            probe!.Write("ruok"u8);
            await using var second = await StartAsync(1);
            await using var node = await first;
            var answer = Encoding.UTF8.GetString(probe.ReadMessage());
            Assert.Contains("\"connections\":", answer, StringComparison.Ordinal);
        }

        Task<NodeWithApis> StartAsync(int number) => NodeWithApis.StartAsync(
            NodeWithApis.Read(
                Path.Combine(_directory, $"n{number}"), $"--name=n{number}", "--listen-peer-urls", peers[number],
                $"--initial-cluster=n0={peers[0]},n1={peers[1]}", "--election-timeout=3000",
                $"--listen-zeo-urls=unix://{Path.Combine(_directory, $"zeo{number}")}"),
            _deadline.Token);
    }
}
