using System.CommandLine;
using System.CommandLine.Parsing;
using Synod.Simulator.Catalog;
using Synod.Simulator.Growth;
using Synod.Simulator.Soak;

namespace Synod.Simulator;

/// <summary>The command line. <c>./test.sh --seed</c> and <c>./test.sh --soak</c> call it.</summary>
internal static class Commands
{
    public const string WorkerName = "worker";

    public static RootCommand Root() =>
        new("Runs the worlds of Synod's simulator.") { List(), Run(), Soak(), GrowthCommand.Create(), Work() };

    private static Command List()
    {
        var worlds = Worlds();
        var command = new Command("list", "Describes the kinds of worlds.") { worlds };
        command.SetAction(given =>
        {
            foreach (var kind in KindsOf(given.GetValue(worlds)))
            {
                Console.WriteLine($"{kind.Name,-16}{kind.Summary}");
            }
        });
        return command;
    }

    private static Command Run()
    {
        var world = new Argument<string>("world") { Description = "The kind of world." };
        world.Validators.Add(RequireWorlds);
        var seed = new Argument<ulong?>("seed")
        {
            Description = "The first seed. Without it, the seeds of the tests run.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        seed.Validators.Add(RequireSeed);
        var seeds = Positive("--seeds", "The number of seeds.", 1);
        var length = Positive(
            "--length", "How many times as long the faults last. Not every kind of world uses it.", 1);
        var trace = new Option<string>("--trace") { Description = "A file for every message, fault and answer." };
        var command = new Command("run", "Runs seeds of one kind of world.") { world, seed, seeds, length, trace };
        command.SetAction(given =>
        {
            var kind = WorldKinds.Named(given.GetRequiredValue(world));
            var range = given.GetValue(seed) is null && given.GetResult(seeds) is null or { Implicit: true }
                ? kind.Batch
                : new SeedRange(given.GetValue(seed) ?? kind.Batch.First, given.GetValue(seeds));
            if (given.GetValue(trace) is not null && range.Count > 1)
            {
                Console.Error.WriteLine("--trace needs a single seed.");
                return 2;
            }
            try
            {
                return Report(Batch.Run(kind, range, given.GetValue(length), given.GetValue(trace)));
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                Console.Error.WriteLine($"The trace cannot be written: {e.Message}");
                return 2;
            }
        });
        return command;
    }

    private static int Report(Batch batch)
    {
        foreach (var situation in batch.Tally.Situations)
        {
            Console.WriteLine($"{situation.Count,10}  {situation.Name}");
        }
        var complaints = batch.Complaints;
        foreach (var complaint in complaints)
        {
            Console.WriteLine(complaint);
        }
        Console.WriteLine($"{batch.Tally.Passed} passed, {complaints.Count} failed");
        return complaints.Count == 0 ? 0 : 1;
    }

    private static Command Soak()
    {
        var minutes = new Argument<double>("minutes") { Description = "How long it runs." };
        var worlds = Worlds();
        var summary = new Option<string>("--summary") { Description = "The file of the summary.", Required = true };
        var commit = new Option<string>("--commit") { Description = "The commit that was built.", Required = true };
        var workers = Positive("--workers", "The number of seeds that run at once.", Environment.ProcessorCount);
        var command = new Command("soak", "Runs fresh seeds for a time.") { minutes, worlds, summary, commit, workers };
        command.SetAction(async (given, interrupted) =>
        {
            var schedule = new SoakSchedule(KindsOf(given.GetValue(worlds)), SoakSchedule.DrawFirstSeed());
            var report = new SoakSummary(schedule, given.GetRequiredValue(commit), TimeProvider.System);
            var soak = new SoakRun(schedule, report, given.GetRequiredValue(summary), static () => new WorkerProcess());
            using var end = CancellationTokenSource.CreateLinkedTokenSource(interrupted);
            end.CancelAfter(TimeSpan.FromMinutes(given.GetValue(minutes)));
            await soak.RunAsync(given.GetValue(workers), end.Token);
            Console.Write(report.ToText(hasEnded: true));
            return report.IsGreen ? 0 : 1;
        });
        return command;
    }

    private static Command Work()
    {
        var command = new Command(WorkerName, "Runs the seeds that a soak sends.") { Hidden = true };
        command.SetAction(static _ => WorkerProcess.Serve(Console.In, Console.Out));
        return command;
    }

    private static Argument<string[]> Worlds()
    {
        var worlds = new Argument<string[]>("worlds") { Description = "The kinds of worlds; by default all." };
        worlds.Validators.Add(RequireWorlds);
        return worlds;
    }

    private static IReadOnlyList<WorldKind> KindsOf(string[]? names) =>
        names is null or [] ? WorldKinds.All : [.. names.Distinct().Select(WorldKinds.Named)];

    private static Option<int> Positive(string name, string description, int byDefault)
    {
        var option = new Option<int>(name) { Description = description, DefaultValueFactory = _ => byDefault };
        option.Validators.Add(given =>
        {
            if (given.Tokens is [var token] && (!int.TryParse(token.Value, out var number) || number < 1))
            {
                given.AddError($"{name} needs a whole number above 0, and not \"{token.Value}\".");
            }
        });
        return option;
    }

    private static void RequireSeed(ArgumentResult given)
    {
        if (given.Tokens is [var token] && !ulong.TryParse(token.Value, out _))
        {
            given.AddError($"A seed is a whole number, and not \"{token.Value}\".");
        }
    }

    private static void RequireWorlds(ArgumentResult given)
    {
        var names = WorldKinds.All.Select(static kind => kind.Name).ToList();
        foreach (var token in given.Tokens.Where(token => !names.Contains(token.Value)))
        {
            given.AddError($"There is no world \"{token.Value}\". The worlds are: {string.Join(' ', names)}");
        }
    }
}
