using System.Diagnostics;
using System.Text.Json;
using Synod.Simulator.Catalog;

namespace Synod.Simulator.Soak;

/// <summary>
/// Runs seeds in a child process, so that a soak goes on after an endless loop, a stack overflow or a lack of memory.
/// The child serves many seeds, because it needs seconds to compile the simulator.
/// </summary>
/// <param name="start">Starts the child. By default it is this program.</param>
/// <param name="seedTimeMax">The processor time after which a seed counts as endless.</param>
internal sealed class WorkerProcess(ProcessStartInfo? start = null, TimeSpan? seedTimeMax = null) : IWorker
{
    private const int ErrorCharactersMax = 2000;

    /// <summary>It is processor time, because a soak can wait long for a processor.</summary>
    private static readonly TimeSpan SeedTimeMax = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    private Child? _child;

    /// <summary>The child's side. It answers each line with one line, and ends with its input.</summary>
    public static void Serve(TextReader requests, TextWriter answers)
    {
        while (requests.ReadLine() is { } line)
        {
            var request = JsonSerializer.Deserialize<Request>(line)!;
            var result = WorldKinds.Named(request.World).Run(new SeedRun(request.Seed));
            answers.WriteLine(JsonSerializer.Serialize(result));
        }
    }

    public async Task<(SeedResult Result, TimeSpan Spent)> RunAsync(
        WorldKind kind, ulong seed, CancellationToken cancellation)
    {
        var child = _child ??= new Child(start ?? OwnProgram());
        var before = child.ReadProcessorTime();
        var answer = child.AskAsync(JsonSerializer.Serialize(new Request(kind.Name, seed)));
        var spent = TimeSpan.Zero;
        while (!answer.IsCompleted && spent <= (seedTimeMax ?? SeedTimeMax))
        {
            await Task.WhenAny(answer, Task.Delay(LookEvery, cancellation));
            cancellation.ThrowIfCancellationRequested();
            spent = child.ReadProcessorTime() - before;
        }
        if (!answer.IsCompleted)
        {
            Dispose();
            return (SeedResult.Failed($"endless: no end after {spent.TotalSeconds:F0} s of processor time"), spent);
        }
        if (await answer is { } line)
        {
            return (JsonSerializer.Deserialize<SeedResult>(line)!, child.ReadProcessorTime() - before);
        }
        var errors = await child.Errors;
        Dispose();
        // Ctrl+C ends the child too, and the seed is not to blame for that.
        await Task.Delay(LookEvery, cancellation);
        return (SeedResult.Failed($"crash: {errors[..Math.Min(errors.Length, ErrorCharactersMax)]}"), spent);
    }

    /// <summary>Ends the child. The next seed starts another one.</summary>
    public void Dispose()
    {
        _child?.Dispose();
        _child = null;
    }

    /// <summary>The host of the runtime finds the framework wherever the SDK is installed.</summary>
    private static ProcessStartInfo OwnProgram() =>
        new("dotnet", [typeof(WorkerProcess).Assembly.Location, Commands.WorkerName]);

    private sealed record Request(string World, ulong Seed);

    private sealed class Child : IDisposable
    {
        private readonly Process _process;
        private TimeSpan _processorTime;

        public Child(ProcessStartInfo start)
        {
            start.RedirectStandardInput = true;
            start.RedirectStandardOutput = true;
            start.RedirectStandardError = true;
            _process = Process.Start(start)!;
            Errors = _process.StandardError.ReadToEndAsync();
        }

        public Task<string> Errors { get; }

        /// <returns>Null if the process has ended.</returns>
        public async Task<string?> AskAsync(string request)
        {
            try
            {
                await _process.StandardInput.WriteLineAsync(request);
            }
            catch (IOException)
            {
                return null; // The process has closed its input.
            }
            return await _process.StandardOutput.ReadLineAsync();
        }

        public TimeSpan ReadProcessorTime()
        {
            try
            {
                _process.Refresh();
                _processorTime = _process.TotalProcessorTime;
                return _processorTime;
            }
            catch (Exception e) when (e is InvalidOperationException or System.ComponentModel.Win32Exception)
            {
                return _processorTime; // The process has ended, which the caller learns from its output.
            }
        }

        public void Dispose()
        {
            _process.Kill();
            _process.Dispose();
        }
    }
}
