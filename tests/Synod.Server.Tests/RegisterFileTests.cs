using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Redis;
using Synod.Api.Redis.Changes;
using Synod.Api.Zeo.Tests;
using Synod.Hosting;
using Synod.Node.Stores.Registers;
using Synod.Registers;
using Synod.Registers.Requests;
using Synod.Server.CommandLine;
using Synod.Server.Serving;

namespace Synod.Server.Tests;

/// <summary>Exports and imports through a node in this process.</summary>
public sealed class RegisterFileTests : IAsyncLifetime
{
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
    private readonly string _endpoint = $"127.0.0.1:{ServerUnderTest.FreeUrl().Port}";
    private NodeHost _node = null!;

    private string FilePath => Path.Combine(_directory, "commands");

    public async ValueTask InitializeAsync()
    {
        var flags = new Dictionary<string, string>
        {
            ["data-dir"] = Path.Combine(_directory, "data"),
            ["listen-client-urls"] = ServerUnderTest.FreeUrl().ToString(),
            ["listen-peer-urls"] = ServerUnderTest.FreeUrl().ToString(),
        };
        var options = ServeOptionsReader.Read(
            SettingSources.Gather(flags, new Dictionary<string, string>(), _ => ""), out _);
        var redis = new RedisApiOptions { ListenUrls = [$"redis://{_endpoint}"] };
        _node = await NodeHost.StartAsync(
            options!.Node with
            {
                Registers = new RegisterHostOptions { Function = new RedisChanges() },
                ConnectionApis =
                    [node => new RedisApi(new ExpiringRegisters(node.Registers!), redis, NullLoggerFactory.Instance)],
            },
            NullLoggerFactory.Instance);
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while ((await RunAsync("scan")).Code != 0)
        {
            await Task.Delay(10, deadline.Token);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _node.StopAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task A_key_that_expires_during_the_export_does_not_become_permanent()
    {
        await File.WriteAllTextAsync(FilePath, "SET lease holder EX 1000");
        Assert.Equal(0, (await RunAsync("import", FilePath)).Code);
        File.Delete(FilePath);
        Assert.Equal(0, (await RunAsync("export", FilePath)).Code);
        Assert.Equal(0, (await RunAsync("del", "lease")).Code);
        Assert.Equal(0, (await RunAsync("import", FilePath)).Code);
        Assert.Equal((0, ""), await RunAsync("scan"));
    }

    [Trait("Category", "Long")] // The client waits 10 seconds for its last endpoint.
    [Fact]
    public async Task An_import_that_finds_no_node_says_how_to_name_another()
    {
        await File.WriteAllTextAsync(FilePath, "SET color red");
        using var text = new StringWriter();
        string[] arguments =
            ["register", "import", FilePath, "--endpoints", $"127.0.0.1:{ServerUnderTest.FreeUrl().Port}"];
        Assert.Equal(1, await SynodCommandLine.RunAsync(arguments, text, text));
        Assert.Contains("--endpoints or SYNOD_REDIS_ENDPOINTS", text.ToString(), StringComparison.Ordinal);
    }

    private async Task<(int Code, string Text)> RunAsync(params string[] arguments)
    {
        using var text = new StringWriter();
        var code = await SynodCommandLine.RunAsync(["register", .. arguments, "--endpoints", _endpoint], text, text);
        return (code, text.ToString().Trim());
    }

    /// <summary>Each key has expired when its time to live is read.</summary>
    private sealed class ExpiringRegisters(IRegisterNode node) : IRegisterNode
    {
        public string? Fault => node.Fault;

        public void Submit(RegisterRequest request)
        {
            if (request is ReadRequest { ReadsTimeToLive: true } read)
            {
                read.Done(default);
            }
            else
            {
                node.Submit(request);
            }
        }
    }
}
