using Synod.Server.CommandLine;

namespace Synod.Server.Tests.Setup;

/// <summary>Runs command lines in which <c>~</c> stands for a temporary directory.</summary>
public abstract class CommandTest : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("synod-test-").FullName;
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromSeconds(110));

    protected CancellationToken Deadline => _deadline.Token;

    public void Dispose()
    {
        _deadline.Dispose();
        Directory.Delete(_directory, recursive: true);
        GC.SuppressFinalize(this);
    }

    protected string PathOf(string name) => Path.Combine(_directory, name);

    protected async Task<string> SucceedAsync(string line)
    {
        var (code, output, error) = await RunAsync(line);
        Assert.True(code == 0, $"{line}: {error}");
        return output;
    }

    protected async Task FailAsync(string line, string reason)
    {
        var (code, output, error) = await RunAsync(line);
        Assert.True(
            code != 0 && (output + error).Contains(reason, StringComparison.Ordinal), $"{line}: {output}{error}");
    }

    private async Task<(int Code, string Output, string Error)> RunAsync(string line)
    {
        using var output = new StringWriter();
        using var error = new StringWriter();
        var words = line.Split(' ').Select(word => word.Replace("~", _directory, StringComparison.Ordinal));
        var code = await SynodCommandLine.RunAsync([.. words], output, error).WaitAsync(Deadline);
        return (code, output.ToString(), error.ToString());
    }
}
