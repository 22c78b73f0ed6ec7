using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using Synod.Contracts.Typed;
using Synod.Server.CommandLine;
using Synod.Transport.Tests.World;

namespace Synod.Server.Tests.RowTools;

/// <summary>Runs the command line against embedded nodes.</summary>
public abstract class RowsTest : IAsyncLifetime
{
    protected const string Bills = "billing/bills";

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-rows-");
    private readonly List<SynodNode> _nodes = [];

    protected static HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false });

    /// <summary>The instance that the commands use. A start sets it.</summary>
    protected string Endpoint { get; set; } = "";

    protected string? User { get; set; }

    private protected CollectedLog Log { get; } = new(static () => { });

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(static node => node.DisposeAsync().AsTask()));
        _directory.Delete(recursive: true);
    }

    protected static string BillOf(string code, long total = 100) =>
        $$"""{"Code":"{{code}}","Total":{{total}},"Stage":0,"Items":[{"Text":"tea","Count":2}],"Due":null}""";

    protected static string LineOf(string key, string value, string table = "bills") =>
        $$"""{"state":"billing","table":"{{table}}","key":"{{key}}","value":{{value}}}""";

    protected static List<JsonNode> Parse(string lines) =>
        [.. lines.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => JsonNode.Parse(line)!)];

    protected string PathOf(string name) => Path.Combine(_directory.FullName, name);

    protected string FileOf(params IEnumerable<string> lines)
    {
        var path = PathOf(Path.GetRandomFileName());
        File.WriteAllLines(path, lines);
        return path;
    }

    protected Task<SynodNode> StartAsync<T>(Action<SynodNodeOptions>? change = null)
        where T : ContractState, new() => StartAsync(options =>
        {
            options.AddStateMachine<T>("billing");
            change?.Invoke(options);
        });

    protected async Task<SynodNode> StartAsync(Action<SynodNodeOptions> change)
    {
        Endpoint = $"http://127.0.0.1:{TestPorts.Take()}";
        var options = new SynodNodeOptions
        {
            DataDirectory = PathOf(Path.GetRandomFileName()),
            ClientUrl = Endpoint,
            AllowDataAccess = true,
            AllowRowEdits = true,
            RequestTimeout = TimeSpan.FromMinutes(1),
        };
        change(options);
        var node = await SynodNode.StartAsync(options, Log);
        lock (_nodes)
        {
            _nodes.Add(node);
        }
        return node;
    }

    /// <summary>Turns authentication on. The commands then run as root.</summary>
    protected async Task RequireLoginsAsync()
    {
        await CallAsync("user/add", new { name = "root", password = "secret" });
        await CallAsync("user/grant", new { user = "root", role = "root" });
        await CallAsync("enable", new { });
        User = "root";
    }

    protected async Task AddUserAsync(string name, string permType, string key)
    {
        await CallAsync("role/add", new { name });
        var perm = new { permType, key = Encoding.UTF8.GetBytes(key), store = "rows" };
        await CallAsync("role/grant", new { name, perm });
        await CallAsync("user/add", new { name, password = "secret" });
        await CallAsync("user/grant", new { user = name, role = name });
    }

    /// <summary>Returns the output, and after a failure also the errors.</summary>
    protected async Task<string> RunAsync(int exitCode, params string[] words)
    {
        using StringWriter output = new(), error = new();
        string[] login = User is null ? [] : ["--user", $"{User}:secret"];
        var actual = await SynodCommandLine.RunAsync([.. words, "--endpoints", Endpoint, .. login], output, error);
        Assert.True(actual == exitCode, $"Exit code {actual}: {output}{error}");
        return exitCode == 0 ? $"{output}" : $"{output}{error}";
    }

    protected Task<string> RowsAsync(params string[] words) => RunAsync(0, ["rows", .. words]);

    protected async Task RefusedAsync(string reason, params string[] words)
    {
        var text = await RunAsync(1, ["rows", .. words]);
        Assert.True(text.Contains(reason, StringComparison.Ordinal), text);
    }

    protected async Task<(string Value, string Etag)> GetAsync(string key, string table = Bills)
    {
        var row = Parse(await RowsAsync("get", table, key)).Single();
        return (row["value"]!.ToJsonString(), (string)row["etag"]!);
    }

    private async Task CallAsync(string path, object body) =>
        (await Http.PostAsJsonAsync($"{Endpoint}/v3/auth/{path}", body)).EnsureSuccessStatusCode();
}
