// Runs the random worlds of the simulation tests several times, on all processors. The first round includes the
// runtime's compiler. The trace is the same in every round, and in every build that behaves the same.
using System.Collections.Concurrent;
using System.Diagnostics;
using Synod.Simulation.Worlds;

const int Worlds = 500;
const int Rounds = 4;

Console.WriteLine($"{Worlds} worlds on {Environment.ProcessorCount} processors");
Console.WriteLine("round  virtual s  per second  per processor second  trace");
for (var round = 1; round <= Rounds; round++)
{
    var (began, usedBefore) = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime);
    var (nanoseconds, trace) = (0L, 0UL);
    Parallel.ForEach(
        Partitioner.Create(Enumerable.Range(1, Worlds), EnumerablePartitionerOptions.NoBuffering),
        new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount },
        seed =>
        {
            var world = RandomWorld.Run(RandomWorld.OptionsOf((ulong)seed));
            if (world.Violations is [var first, ..])
            {
                throw new InvalidOperationException($"seed {seed}: {first}");
            }
            Interlocked.Add(ref nanoseconds, world.Scheduler.Now.Nanoseconds);
            Interlocked.Add(ref trace, world.Scheduler.TraceHash);
        });
    var seconds = nanoseconds / 1e9;
    var perSecond = seconds / Stopwatch.GetElapsedTime(began).TotalSeconds;
    var perProcessor = seconds / (Environment.CpuUsage.TotalTime - usedBefore).TotalSeconds;
    Console.WriteLine($"{round,5}  {seconds,9:F0}  {perSecond,10:F0}  {perProcessor,20:F0}  {trace:x16}");
}
