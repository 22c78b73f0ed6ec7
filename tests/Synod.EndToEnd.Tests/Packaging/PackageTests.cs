using System.IO.Compression;
using System.Text.RegularExpressions;

namespace Synod.EndToEnd.Tests.Packaging;

/// <summary>
/// The packages that <c>dotnet pack</c> makes can be installed from a folder, without a package feed.
/// </summary>
public sealed partial class PackageTests(ITestOutputHelper output) : IDisposable
{
    private const string PrintCity =
        """Console.WriteLine(await store.ReadAsync(async shop => (await shop.Customers.GetAsync("ada"))!.City));""";

    private const string UseEmbeddedStore = """
        await using var app = builder.Build();
        await app.StartAsync();
        var store = app.Services.GetRequiredService<Synod.Objects.Client.ObjectStore<Shop>>();
        await store.WriteAsync(shop => Task.FromResult(++shop.Visits));
        Console.WriteLine($"stored: {await store.ReadAsync(shop => Task.FromResult(shop.Visits))}");
        await app.StopAsync();
        class Shop { public int Visits { get; set; } }
        """;

    private readonly LocalFeed _feed = new();
    private readonly string _zeroMqUrl = $"tcp://127.0.0.1:{TestPorts.Take()}";
    private readonly string _zeoUrl = $"zeo://127.0.0.1:{TestPorts.Take()}";
    private bool _isNative;

    [Fact]
    [Trait("Category", "Long")]
    public async Task The_tool_installs_from_a_local_folder_and_runs()
    {
        using var package = await _feed.PackAsync("src/Synod.Server", "Synod.Tool");
        AssertMetadata(package, "Synod.Tool");
        // One package for all systems.
        Assert.NotNull(package.GetEntry("tools/net11.0/any/DotnetToolSettings.xml"));
        Assert.NotNull(package.GetEntry("tools/net11.0/any/runtimes/osx-arm64/native/librocksdb.dylib"));
        Assert.Equal(
            ["linux", "osx", "win"],
            package.Entries.Select(static entry => entry.FullName.Split('/'))
                .Where(static path => path is [_, _, _, "runtimes", ..])
                .Select(static path => path[4].Split('-')[0]).Distinct().Order(StringComparer.Ordinal));

        var tools = Path.Combine(_feed.Directory, "tools");
        await _feed.DotnetAsync(
            "tool", "install", "Synod.Tool", "--tool-path", tools, "--configfile", _feed.Configuration);

        var scenarios = await _feed.RunAsync(Path.Combine(tools, "synod"), "learn", "--list");
        Assert.Contains("bug-ballot-reuse", scenarios, StringComparison.Ordinal);
        // As Synod.Aspire.Hosting starts it.
        Assert.Equal(scenarios, await _feed.DotnetAsync(
            "tool", "exec", "Synod.Tool", "--yes", "--configfile", _feed.Configuration, "--", "learn", "--list"));
    }

    [Fact]
    public async Task The_libraries_install_from_a_local_folder_and_the_main_example_and_the_template_run()
    {
        await _feed.PackAllAsync();
        Assert.Equal("hello\nlocked, with fencing token True", await RunExampleAsync("Synod"));
        Assert.Equal(
            "Synod Synod.Aspire.Hosting Synod.Client Synod.Client.ZeroMq Synod.DistributedLock Synod.Objects.Client "
            + "Synod.Objects.Embedding Synod.Orleans Synod.Paxos Synod.Simulation Synod.Templates",
            string.Join(' ', Directory.GetFiles(_feed.Packages, "*.nupkg")
                .Select(static path => Version().Replace(Path.GetFileName(path), "")).Order(StringComparer.Ordinal)));
        Assert.Contains("Synod.Engine", _feed.AssembliesOfProgram("Synod"));
        Assert.DoesNotContain(
            _feed.AssembliesOfProgram("Synod"),
            static name => name.Split('.').Intersect(["Objects", "Zeo", "ZooKeeper", "ZeroMq"]).Any());

        using var template = _feed.Open("Synod.Templates");
        AssertMetadata(template, "Synod.Templates");
        using var application = new TemplateApplication();
        await application.CheckAsync(_feed);

        await ReleasedPrograms.CheckAsync(_feed, "Category!=Long");
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task The_samples_and_the_template_of_the_last_release_pass_all_their_tests()
    {
        await _feed.PackAllAsync();
        await ReleasedPrograms.CheckAsync(_feed, "FullyQualifiedName~Tests");
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task The_examples_in_the_readmes_of_the_other_libraries_run()
    {
        await _feed.PackAllAsync();
        Assert.Equal("write: Done: 42\nread: Done: 42", await RunExampleAsync("Synod.Paxos"));
        Assert.Equal("chosen: hello", await RunExampleAsync("Synod.Paxos", 1));
        Assert.Equal("synod", await RunExampleAsync(
            "Synod.Aspire.Hosting",
            ("var builder", "using Aspire.Hosting;\nvar builder"), // The SDK of app hosts adds it.
            ("builder.AddProject<Projects.Shop>(\"shop\").WithReference(synod).WaitFor(synod);", ""),
            ("builder.Build().Run();", "Console.WriteLine(synod.Resource.Name);")));
        _feed.AddToProgram("Synod.Simulation", "samples/Synod.Samples.StateMachine/Counter.cs");
        Assert.Equal("violations: 0", await RunExampleAsync("Synod.Simulation"));
        await using var cluster = await StartServerAsync();
        var address = ("http://127.0.0.1:2379", cluster.Nodes[0].ClientUrl);
        await RunExamplesOfClientsAsync(address);
        Assert.Equal("Paris", await RunExampleAsync(
            "Synod.Objects.Client",
            ("zeo://10.0.0.1:8100,10.0.0.2:8100,10.0.0.3:8100", _zeoUrl),
            ("class Shop", PrintCity + "class Shop")));
        Assert.Contains("stored: 1", await RunExampleAsync(
            "Synod.Objects.Embedding",
            ("CreateBuilder(args)", """CreateBuilder(["--environment=Development", "--urls=http://127.0.0.1:0"])"""),
            ("""("shop");""", """("shop");""" + UseEmbeddedStore)), StringComparison.Ordinal);
        var silo = await RunExampleAsync(
            "Synod.Orleans", address, ("siloPort: 11111", $"siloPort: {TestPorts.Take()}"),
            ("gatewayPort: 30000", $"gatewayPort: {TestPorts.Take()}"));
        Assert.Contains("the silo has joined", silo, StringComparison.Ordinal);
    }

    /// <summary>The object database and Orleans need reflection, and the other packages are tools.</summary>
    [Fact]
    [Trait("Category", "Long")]
    public async Task The_examples_of_the_algorithms_and_the_clients_run_with_Native_AOT()
    {
        await _feed.PackAllAsync();
        _isNative = true;
        Assert.Equal("write: Done: 42\nread: Done: 42", await RunExampleAsync("Synod.Paxos"));
        await using var cluster = await StartServerAsync();
        await RunExamplesOfClientsAsync(("http://127.0.0.1:2379", cluster.Nodes[0].ClientUrl));
    }

    [Claim("15")]
    [Theory]
    [Trait("Category", "Long")]
    [InlineData("PublishTrimmed")]
    [InlineData("PublishAot")]
    public async Task A_published_application_works(string mode)
    {
        await _feed.PackAllAsync();
        await PublishedInventory.CheckAsync(_feed, mode);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task The_native_ticket_shop_keeps_its_seats_and_payments_in_version_2()
    {
        await _feed.PackAllAsync();
        await PublishedTickets.CheckAsync(_feed, "PublishAot");
    }

    public void Dispose() => _feed.Dispose();

    private Task<TestCluster> StartServerAsync() =>
        TestCluster.StartAsync(output, 1, "--listen-zeromq-urls", _zeroMqUrl, "--listen-zeo-urls", _zeoUrl);

    private async Task RunExamplesOfClientsAsync((string Old, string New) address)
    {
        Assert.Equal("done: True\nlocked: True", await RunExampleAsync("Synod.Client", address));
        Assert.Equal("locked", await RunExampleAsync("Synod.DistributedLock", address));
        Assert.Equal(
            "hello\nlocked: True", await RunExampleAsync("Synod.Client.ZeroMq", ("tcp://127.0.0.1:5555", _zeroMqUrl)));
    }

    private Task<string> RunExampleAsync(string id, params (string Old, string New)[] changes) =>
        RunExampleAsync(id, 0, changes);

    /// <summary>Runs an example in a package's readme and returns the end of its output.</summary>
    private async Task<string> RunExampleAsync(string id, int index, params (string Old, string New)[] changes)
    {
        using var package = _feed.Open(id);
        AssertMetadata(package, id);
        Assert.NotNull(package.GetEntry($"lib/net11.0/{(id == "Synod" ? "Synod.Embedding" : id)}.xml"));
        var code = Example().Matches(Read(package, "README.md"))[index].Groups[1].Value;
        foreach (var (old, @new) in changes)
        {
            code = code.Replace(old, @new, StringComparison.Ordinal);
        }
        return (await _feed.RunProgramAsync(id, code, _isNative)).TrimEnd();
    }

    private static void AssertMetadata(ZipArchive package, string id)
    {
        var manifest = Read(package, id + ".nuspec");
        Assert.Contains("""<license type="expression">Apache-2.0</license>""", manifest, StringComparison.Ordinal);
        Assert.Contains("<readme>README.md</readme>", manifest, StringComparison.Ordinal);
        Assert.Matches("<description>.{40,}</description>", manifest);
        Assert.StartsWith("# " + id, Read(package, "README.md"), StringComparison.Ordinal);
    }

    private static string Read(ZipArchive package, string entry)
    {
        using var reader = new StreamReader(package.GetEntry(entry)!.Open());
        return reader.ReadToEnd().ReplaceLineEndings("\n");
    }

    [GeneratedRegex(@"```csharp\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Example();

    [GeneratedRegex(@"\.\d.*")]
    private static partial Regex Version();
}
