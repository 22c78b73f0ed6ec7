using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Synod.EndToEnd.Tests.Overload;
using Synod.Hosting.Load;
using Synod.Hosting.Usage;
using Synod.Server.CommandLine;
using Synod.Server.Tests.Apis;
using Synod.Transport.Tests.World;

namespace Synod.Server.Tests.Usage;

/// <summary>Runs the command line against servers in this process.</summary>
public abstract class UsageTest : IAsyncLifetime
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-usage-");
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromMinutes(3));
    private readonly List<NodeWithApis> _nodes = [];

    protected static HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false });

    /// <summary>The client address that the commands use.</summary>
    protected string Endpoint { get; set; } = "";

    /// <summary>The user of the commands; null for none.</summary>
    protected string? User { get; set; }

    /// <summary>The standard error of the last command.</summary>
    protected string Error { get; private set; } = "";

    private protected CollectedLog Log { get; } = new(static () => { });

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(static node => node.DisposeAsync().AsTask()));
        _directory.Delete(recursive: true);
        _deadline.Dispose();
        GC.SuppressFinalize(this);
    }

    protected static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    protected async Task<string> RunAsync(int exitCode, params string[] words)
    {
        using StringWriter output = new(), error = new();
        string[] login = User is null ? [] : ["--user", $"{User}:secret"];
        var actual = await SynodCommandLine.RunAsync(
            [.. words, "--endpoints", Endpoint, "--timeout=60", .. login], output, error);
        Error = $"{error}";
        Assert.True(actual == exitCode, $"Exit code {actual}: {output}{error}");
        return $"{output}".ReplaceLineEndings("\n");
    }

    protected async Task AddUserAsync(string name, params string[] rights)
    {
        var file = Path.Combine(_directory.FullName, "password");
        await File.WriteAllTextAsync(file, "secret");
        await RunAsync(0, ["user", "add", name, "--password-file", file, .. rights]);
    }

    protected async Task RequireLoginsAsync()
    {
        await AddUserAsync("root", "--role=root");
        await CallAsync("auth/enable", new { });
        User = "root";
    }

    protected async Task CallAsync(string path, object body) =>
        (await Http.PostAsJsonAsync($"{Endpoint}/v3/{path}", body)).EnsureSuccessStatusCode();

    /// <summary>Each part as its store, name, bytes, bytes of history, and count.</summary>
    protected async Task<List<string>> PartsAsync(params string[] words)
    {
        var json = JsonNode.Parse(await RunAsync(0, ["usage", "--json", .. words]))!;
        return
        [
            .. from store in json["space"].Deserialize(UsageJson.Default.SpaceReport)!.Stores
               from part in store.Parts
               select $"{store.Store} {part.Name} {part.Bytes} {part.HistoryBytes} {part.Count}",
        ];
    }

    protected async Task UntilAsync(Func<Task<bool>> condition)
    {
        while (!await condition())
        {
            await Task.Delay(20, _deadline.Token);
        }
    }

    private protected async Task<LoadReport> LoadAsync() =>
        JsonNode.Parse(await RunAsync(0, "usage", "--requests", "--seconds=900", "--json"))!["load"]
            .Deserialize(UsageJson.Default.LoadReport)!;

    private protected async Task SendAsync(ClientPort port, params Step[] steps) =>
        Assert.Null(await PortClient.RunAsync(port, steps, _deadline.Token));

    private protected async Task<NodeWithApis> StartAsync(string name, params string[] flags)
    {
        var options = NodeWithApis.Read(Path.Combine(_directory.FullName, name), [$"--name={name}", .. flags]);
        var node = await NodeWithApis.StartAsync(options, _deadline.Token, Log);
        lock (_nodes)
        {
            _nodes.Add(node);
            Endpoint = $"http://127.0.0.1:{node.ClientPort}";
        }
        return node;
    }
}
