using System.Diagnostics;

namespace Synod.EndToEnd.Tests;

/// <summary>A Python program that uses the samples, as a process that runs beside the test.</summary>
internal sealed class SampleProgram : IAsyncDisposable
{
    private readonly Process _process;
    private readonly bool _hasChildren;
    private readonly List<string> _lines = [];
    private readonly Task _reading;
    private readonly Task<string> _errors;

    private SampleProgram(Process process, bool hasChildren)
    {
        (_process, _hasChildren) = (process, hasChildren);
        _reading = ReadAsync();
        _errors = process.StandardError.ReadToEndAsync();
    }

    /// <summary>The directory of the samples.</summary>
    public static string Samples => Path.Combine(SynodExecutable.Root, "samples", "zeromq");

    /// <summary>The lines that it has printed so far.</summary>
    public IReadOnlyList<string> Lines
    {
        get
        {
            lock (_lines)
            {
                return [.. _lines];
            }
        }
    }

    /// <summary>Starts Python, which finds the samples as modules.</summary>
    public static SampleProgram Start(params IEnumerable<string> arguments)
    {
        RunningCommand.Need("python3", "python3-zmq");
        return StartOther("/usr/bin/python3", ["-u", .. arguments], hasChildren: true);
    }

    /// <summary>Starts any program. The search for children makes its end slow.</summary>
    public static SampleProgram StartOther(string program, IEnumerable<string> arguments, bool hasChildren = false)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["PYTHONPATH"] = Samples;
        start.Environment["PYTHONDONTWRITEBYTECODE"] = "1";
        return new SampleProgram(Process.Start(start)!, hasChildren);
    }

    /// <summary>Waits until it has printed a number of lines.</summary>
    public Task WaitForLinesAsync(int count) => TestCluster.WaitAsync($"the program prints {count} lines", () =>
    {
        Assert.True(Lines.Count >= count || !_process.HasExited, $"it ended: {string.Join('\n', Lines)}");
        return Task.FromResult(Lines.Count >= count);
    });

    /// <summary>Waits for its end, which must be a success.</summary>
    public async Task<IReadOnlyList<string>> EndAsync()
    {
        await _process.WaitForExitAsync().WaitAsync(TestCluster.Patience);
        await _reading;
        Assert.True(_process.ExitCode == 0, await _errors);
        return Lines;
    }

    /// <summary>kill -9.</summary>
    public async Task KillAsync()
    {
        _process.Kill(entireProcessTree: _hasChildren);
        await _process.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            await KillAsync();
        }
        _process.Dispose();
    }

    private async Task ReadAsync()
    {
        while (await _process.StandardOutput.ReadLineAsync() is { } line)
        {
            lock (_lines)
            {
                _lines.Add(line);
            }
        }
    }
}
