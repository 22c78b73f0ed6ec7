using System.Collections.Concurrent;
using System.Globalization;
using Synod.Simulation.Clients;
using Synod.Simulation.Registers.Transactions;
using Xunit.Abstractions;

namespace Synod.Simulation.Tests;

/// <summary>Worlds of transactions over registers. The variables are those of <see cref="SeedTests"/>.</summary>
public sealed class TransactionWorldTests(ITestOutputHelper output)
{
    private const int SeedsByDefault = 30;
    private const int SeedsOfABug = 40;

    [Checklist("23", "25", "35", "38", "41")]
    [Fact]
    public void Transactions_are_strictly_serializable_and_leave_nothing_behind()
    {
        var (seeds, bad) = (SeedRange.FromEnvironment(SeedsByDefault), new ConcurrentBag<string>());
        var (done, unknown, recoveries, removed, memberChanges) = (0L, 0L, 0L, 0L, 0L);
        seeds.ForEach((seed, state) =>
        {
            var path = seeds.Count == 1 ? Environment.GetEnvironmentVariable("SYNOD_TRACE") : null;
            using var file = path is null ? null : new StreamWriter(path);
            var run = TransactionWorld.Run(seed, SeedRange.Number("SYNOD_LENGTH", 1), prepare: world =>
                world.Scheduler.Reader = file is null ? null : (now, line) =>
                    file.WriteLine(
                        string.Create(CultureInfo.InvariantCulture, $"{now.Nanoseconds / 1e6,12:F3} {line}")));
            var several = run.History.FindAll(static operation => operation.Accesses.Length > 1);
            Interlocked.Add(ref done, several.Count(static operation => operation.Ending == Ending.Done));
            Interlocked.Add(ref unknown, several.Count(static operation => operation.Ending == Ending.Unknown));
            Interlocked.Add(ref recoveries, run.Registers.Machines.Sum(m => m.Process?.Node.Counters.Recoveries ?? 0));
            Interlocked.Add(ref removed, run.Registers.Machines.Sum(m => m.Process?.Node.Counters.Removed ?? 0));
            Interlocked.Add(ref memberChanges, run.Registers.Members.Changes);
            if (run.Violations.Count > 0)
            {
                bad.Add($"seed {seed} (again: SYNOD_SEED={seed}): {string.Join("\n  ", run.Violations.Take(3))}");
                if (bad.Count >= SeedRange.BadWorldsMax)
                {
                    state.Stop();
                }
            }
        });
        output.WriteLine($"{seeds.Count} worlds: {done} transactions done, {unknown} unknown, {recoveries} recoveries, "
            + $"{removed} registers removed, {memberChanges} changes of members");
        Assert.True(bad.IsEmpty, string.Join(Environment.NewLine, bad));
        Assert.True(
            seeds.Count < SeedsByDefault
                || (done > seeds.Count * 20 && Math.Min(unknown, memberChanges) > seeds.Count / 4
                && Math.Min(recoveries, removed) > seeds.Count),
            "too little happens");
    }

    [Theory]
    [InlineData(nameof(TransactionBug.SeparateChanges))]
    [InlineData(nameof(TransactionBug.SeparateReads))]
    [InlineData(nameof(TransactionBug.GuessedFailure))]
    public void A_planted_bug_of_transactions_is_found(string bug) => Assert.Contains(
        Enumerable.Range(1, SeedsOfABug),
        seed => TransactionWorld.Run((ulong)seed, bug: Enum.Parse<TransactionBug>(bug)).Violations
            .Any(static verdict => verdict.StartsWith("transactions", StringComparison.Ordinal)));

    [Fact]
    public void The_same_seed_gives_the_same_run() => Assert.Equal(
        TransactionWorld.Run(3).Registers.Scheduler.TraceHash, TransactionWorld.Run(3).Registers.Scheduler.TraceHash);
}
