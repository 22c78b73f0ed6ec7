using System.CommandLine;
using System.Globalization;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Zeo.Tests;
using Synod.Hosting;
using Synod.Server.Commands;
using Synod.Server.Running;
using Synod.Server.Serving;
using Synod.Server.Serving.Apis;

namespace Synod.Server.Tests.Apis;

/// <summary>A node in this process, started from flags like a server that also has a further descriptor.</summary>
internal sealed class NodeWithApis(NodeHostOptions options, NodeHost host) : IAsyncDisposable
{
    public static readonly IReadOnlyList<ApiDescriptor> Apis = [.. ApiDescriptor.All, new CounterDescriptor()];

    private readonly HttpClient _http = new();

    public NodeHost Host => host;

    public int ClientPort => options.ListenClientUrls[0].Port;

    public static NodeHostOptions Read(string directory, params string[] flags)
    {
        var command = new Command("serve");
        var settings = new SettingOptions(command, apis: Apis);
        string[] peer = flags.Contains("--listen-peer-urls") ? [] : [$"--listen-peer-urls={ServerUnderTest.FreeUrl()}"];
        var parsed = command.Parse(
            ["--data-dir", directory, $"--listen-client-urls={ServerUnderTest.FreeUrl()}", .. peer, .. flags]);
        Assert.Empty(parsed.Errors);
        var read = ServeOptionsReader.Read(settings.Gather(parsed), out var errors);
        Assert.Empty(errors);
        return NodeProcess.WithApis(read!);
    }

    /// <summary>Starts a node, and waits for <c>/readyz</c>.</summary>
    public static async Task<NodeWithApis> StartAsync(
        NodeHostOptions options, CancellationToken deadline, ILoggerFactory? loggers = null)
    {
        var node = new NodeWithApis(
            options, await NodeHost.StartAsync(options, loggers ?? NullLoggerFactory.Instance, deadline));
        while (await Record.ExceptionAsync(() => node.GetAsync("/readyz")) is not null)
        {
            await Task.Delay(20, deadline);
        }
        return node;
    }

    public Task<string> GetAsync(string path) => _http.GetStringAsync($"{options.ListenClientUrls[0]}{path}");

    public async Task<double> MetricAsync(string series) => double.Parse(
        Assert.Single((await GetAsync("/metrics")).Split('\n'), line => line.Split(' ')[0] == series).Split(' ')[1],
        CultureInfo.InvariantCulture);

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return host.DisposeAsync();
    }
}
