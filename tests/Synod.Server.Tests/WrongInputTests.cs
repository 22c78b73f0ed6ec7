using System.IO.Pipes;
using Synod.Server.CommandLine;
using Synod.Server.Tests.Apis;

namespace Synod.Server.Tests;

/// <summary>Commands that get a wrong word or file, beside a node that they could change.</summary>
public sealed class WrongInputTests : IAsyncLifetime
{
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
    private readonly string _zeo = $"127.0.0.1:{TestPorts.Take()}";
    private NodeWithApis _node = null!;

    public async ValueTask InitializeAsync()
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        _node = await NodeWithApis.StartAsync(
            NodeWithApis.Read(Path.Combine(_directory, "node"), $"--listen-zeo-urls=zeo://{_zeo}"), deadline.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task An_unknown_option_without_a_value_is_no_key()
    {
        var endpoints = $"--endpoints=127.0.0.1:{_node.ClientPort}";

        Assert.StartsWith("2 synod: Unrecognized option '--lease'", await RunAsync("put", "--lease=", endpoints));
        Assert.StartsWith("1 synod: there is no key", await RunAsync("get", "--raw", endpoints, "--", "--lease"));
    }

    [Theory]
    [Trait("System", "Linux")]
    [InlineData("snapshot", "status")]
    [InlineData("objects", "import")]
    public async Task A_pipe_is_refused_where_a_command_must_seek(string group, string verb)
    {
        using var pipe = new AnonymousPipeServerStream(PipeDirection.Out);
        pipe.Write("FS21"u8);
        string[] endpoints = group == "objects" ? [$"--endpoints={_zeo}"] : [];

        Assert.Matches(
            "^1 synod: .* is a pipe",
            await RunAsync([group, verb, $"/dev/fd/{pipe.GetClientHandleAsString()}", .. endpoints]));
    }

    private static async Task<string> RunAsync(params string[] words)
    {
        using var error = new StringWriter();
        return $"{await SynodCommandLine.RunAsync(words, TextWriter.Null, error)} {error}";
    }
}
