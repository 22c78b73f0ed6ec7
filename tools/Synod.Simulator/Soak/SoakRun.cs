using Synod.Simulator.Catalog;

namespace Synod.Simulator.Soak;

/// <summary>Keeps workers busy with fresh seeds, and keeps the file of the summary current.</summary>
internal sealed class SoakRun(SoakSchedule schedule, SoakSummary summary, string path, Func<IWorker> createWorker)
{
    private readonly Lock _lock = new();

    /// <summary>Runs until the token is cancelled. Seeds that have not ended by then do not count.</summary>
    public async Task RunAsync(int workers, CancellationToken end)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        Write(hasEnded: false);
        await Task.WhenAll(Enumerable.Range(0, workers).Select(_ => WorkAsync(end)));
        Write(hasEnded: true);
    }

    private async Task WorkAsync(CancellationToken end)
    {
        using var worker = createWorker();
        while (!end.IsCancellationRequested)
        {
            var (kind, seed) = Next();
            try
            {
                var (result, spent) = await worker.RunAsync(kind.Tally.Kind, seed, end);
                Record(kind, seed, result, spent);
            }
            catch (OperationCanceledException) when (end.IsCancellationRequested)
            {
                return;
            }
        }
    }

    private (SoakedKind Kind, ulong Seed) Next()
    {
        lock (_lock)
        {
            return schedule.Next();
        }
    }

    private void Record(SoakedKind kind, ulong seed, SeedResult result, TimeSpan spent)
    {
        lock (_lock)
        {
            kind.Spent += spent;
            kind.Tally.Add(seed, result);
            if (result.Violations.Count > 0)
            {
                Console.WriteLine($"Failed: {kind.Tally.Kind.CommandOf(seed)}");
            }
            Write(hasEnded: false);
        }
    }

    /// <summary>The file is replaced at once, so that a reader never sees half of it.</summary>
    private void Write(bool hasEnded)
    {
        File.WriteAllText($"{path}.new", summary.ToText(hasEnded));
        File.Move($"{path}.new", path, overwrite: true);
    }
}
