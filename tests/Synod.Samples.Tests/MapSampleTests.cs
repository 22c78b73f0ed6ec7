using System.Diagnostics;

namespace Synod.Samples.Tests;

/// <summary>Three processes replicate a map, and are killed.</summary>
public sealed class MapSampleTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-map-");
    private readonly int _port = TestPorts.Take(4);
    private readonly List<MapProcess> _started = [];

    public void Dispose()
    {
        _started.ForEach(static process => process.Dispose());
        _directory.Delete(recursive: true);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("zeromq")]
    [InlineData("udp")]
    public async Task The_map_survives_the_death_of_each_process_and_of_all(string transport)
    {
        MapProcess StartMember(int place) => Start(transport, $"{place + 1}", $"{_port}");
        Assert.Equal(0, await Start("format").ExitCodeAsync());
        MapProcess[] members = [StartMember(0), StartMember(1), StartMember(2)];

        // One of the three is the leader.
        for (var victim = 0; victim < 3; victim++)
        {
            await members[victim].RunAsync($"set before{victim} a");
            members[victim].Kill();
            await members[(victim + 1) % 3].RunAsync($"set during{victim} b");
            members[victim] = StartMember(victim);
            Assert.Equal("b", await members[victim].RunAsync($"get during{victim}"));
        }

        // The others write several snapshots, and then no longer have the commands that member 3 has missed.
        members[2].Kill();
        var longText = new string('x', 50_000);
        for (var i = 0; i < 100; i++)
        {
            await members[0].RunAsync($"set long{i % 5} {i}{longText}");
        }
        members[2] = StartMember(2);
        Assert.Equal($"99{longText}", await members[2].RunAsync("get long4"));
        await members[2].ReportsAsync("A snapshot of slot");

        await members[1].RunAsync("set last c");
        Array.ForEach(members, static member => member.Kill());
        members = [StartMember(1), StartMember(2)];
        foreach (var member in members)
        {
            Assert.Equal("c", await member.RunAsync("get last"));
            Assert.Equal($"95{longText}", await member.RunAsync("get long0"));
            for (var victim = 0; victim < 3; victim++)
            {
                Assert.Equal("a", await member.RunAsync($"get before{victim}"));
            }
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_map_runs_in_one_process_once_it_is_formatted()
    {
        var early = Start("memory");
        await early.ReportsAsync("The store is empty");
        Assert.Equal(1, await early.ExitCodeAsync());
        Assert.Equal(0, await Start("format").ExitCodeAsync());

        var all = Start("memory");
        await all.RunAsync("set fruit pine");
        Assert.Equal("pine", await all.RunAsync("get fruit"));
        Assert.StartsWith("unknown command", await all.RunAsync("eat fruit"), StringComparison.Ordinal);

        all.Kill();
        Directory.Delete(Path.Combine(_directory.FullName, "map-n1.synod"), recursive: true);
        await Start("format").ReportsAsync("The cluster exists");
    }

    private MapProcess Start(params string[] arguments)
    {
        var program = Path.Combine(AppContext.BaseDirectory, "Synod.Samples.Map");
        _started.Add(new MapProcess(Process.Start(new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = _directory.FullName,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!));
        return _started[^1];
    }

    private sealed class MapProcess(Process process) : IDisposable
    {
        /// <summary>Repeats a command until it is done, because it can time out on a busy machine.</summary>
        public async Task<string> RunAsync(string command)
        {
            const string done = "Done: ";
            using var patience = new CancellationTokenSource(Patience);
            while (true)
            {
                await process.StandardInput.WriteLineAsync(command);
                var outcome = await process.StandardOutput.ReadLineAsync().WaitAsync(patience.Token)
                    ?? throw new InvalidOperationException(await process.StandardError.ReadToEndAsync());
                if (outcome.StartsWith(done, StringComparison.Ordinal))
                {
                    return outcome[done.Length..];
                }
            }
        }

        public async Task ReportsAsync(string text)
        {
            string? line;
            do
            {
                line = await process.StandardError.ReadLineAsync().WaitAsync(Patience);
                Assert.NotNull(line);
            }
            while (!line.Contains(text, StringComparison.Ordinal));
        }

        public async Task<int> ExitCodeAsync()
        {
            await process.WaitForExitAsync().WaitAsync(Patience);
            return process.ExitCode;
        }

        public void Kill()
        {
            process.Kill();
            process.WaitForExit();
        }

        public void Dispose()
        {
            Kill();
            process.Dispose();
        }
    }
}
