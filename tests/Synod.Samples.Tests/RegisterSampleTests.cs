using System.Diagnostics;
using System.Globalization;

namespace Synod.Samples.Tests;

[Trait("Category", "Slow")]
public sealed class RegisterSampleTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-registers-");
    private readonly List<Process> _running = [];

    public void Dispose()
    {
        foreach (var process in _running)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task The_counter_goes_on_without_an_instance()
    {
        var port = TestPorts.Take(3);
        var program = Path.Combine(AppContext.BaseDirectory, "Synod.Samples.Registers");
        _running.AddRange(Enumerable.Range(1, 3).Select(number => Process.Start(
            new ProcessStartInfo(program, [$"{number}", $"{port}"])
            {
                WorkingDirectory = _directory.FullName,
                RedirectStandardOutput = true,
            })!));
        var first = await Task.WhenAll(_running.Select(process => CountAboveAsync(process, 0)));
        Assert.Distinct(first);

        _running[0].Kill();

        await CountAboveAsync(_running[1], first.Max() + 10);
    }

    private static async Task<long> CountAboveAsync(Process process, long least)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        while (true)
        {
            var line = await process.StandardOutput.ReadLineAsync(patience.Token);
            Assert.NotNull(line);
            if (line.Split(' ') is ["counter:", var text, ..]
                && long.Parse(text, CultureInfo.InvariantCulture) is var count && count > least)
            {
                return count;
            }
        }
    }
}
