using System.Diagnostics;
using System.Globalization;
using Synod.Benchmark.Running;

namespace Synod.Benchmark.Servers;

/// <summary>A row whose callers are spread over the processes of an <see cref="Application"/>.</summary>
internal sealed class ApplicationLoad : ILoad
{
    private readonly List<Process> _processes;

    public ApplicationLoad(Cluster cluster, Row row)
    {
        _processes = [.. cluster.Processes.Take(row.Callers)];

        // One after the other, because the first one stores the data.
        foreach (var process in _processes)
        {
            process.StandardInput.WriteLine(row.Name);
            Count(process.StandardOutput.ReadLine());
        }
    }

    public Round Run(double seconds)
    {
        var time = Stopwatch.StartNew();
        _processes.ForEach(process => process.StandardInput.WriteLine(seconds));
        var answers = _processes.ConvertAll(static process => process.StandardOutput.ReadLine());
        return new Round(answers.Sum(Count), time.Elapsed.TotalSeconds);
    }

    public void Dispose()
    {
    }

    private static long Count(string? answer) => long.TryParse(answer, CultureInfo.InvariantCulture, out var operations)
        ? operations
        : throw new BenchmarkException(answer ?? "the application has ended");
}
