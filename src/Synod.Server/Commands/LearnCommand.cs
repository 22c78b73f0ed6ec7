using System.CommandLine;
using Synod.Api.Console.Files;
using Synod.Explorer.Stories;
using Synod.Server.CommandLine;
using Synod.Server.Learning;
using Synod.Server.Learning.Stories;

namespace Synod.Server.Commands;

/// <summary><c>synod learn</c>: shows how consensus works, with the real classes.</summary>
internal static class LearnCommand
{
    public const string Name = "learn";

    private const ulong SeedDefault = 1;

    private const string Examples = """
        Each scenario is a run of the classes in Synod.Paxos; only the order of messages and faults is given. Scenarios
        about bugs run twice: with a class that has the bug, and with the real one. docs/learn-paxos/basic-paxos.md
        explains the algorithm, beside the code in src/Core/Synod.Paxos/Essential.

        In the diagram time runs down, and each process has a column: p for proposers, a for acceptors, l for learners.
          o----->   a message, in the row where it arrives     X   a crash     ?   a message is lost
          *         a process acts by itself                   !   an invariant is violated
          1.p2      a ballot: round 1 of proposer p2; 1.p1 < 1.p2 < 2.p1

        Examples:
          synod learn                              the easiest scenario; each one names the next
          synod learn --step                       the same, one row for each press of Enter or space; q quits
          synod learn --list                       all scenarios
          synod learn --scenario duel              one of them
          synod learn --scenario forgotten-promise why a promise must be on disk
          synod learn --scenario bug-ballot-reuse  how a bug loses a value, and the rule that prevents it
          synod learn --seed 7                     a random scenario; the same seed gives the same run
          synod learn --export site                the explorer for browsers, as static files
        """;

    public static Command Build()
    {
        var scenario = new Option<string>("--scenario")
        {
            Description = "The scenario to play; see --list.",
            HelpName = "NAME",
        };
        var list = new Option<bool>("--list") { Description = "List the scenarios." };
        var step = new Option<bool>("--step") { Description = "Wait for Enter or space before each row." };
        var seed = new Option<ulong?>("--seed")
        {
            Description = "Play the random scenario with this number.",
            HelpName = "N",
        };
        var export = new Option<string>("--export")
        {
            Description = "Write the explorer for browsers into an empty directory, for any web host.",
            HelpName = "DIR",
        };
        var command = new Command(Name, "Show how consensus works, as a diagram in the terminal.")
        {
            scenario, list, step, seed, export,
        };
        command.SetAction(parsed =>
        {
            var output = parsed.InvocationConfiguration.Output;
            if (parsed.GetValue(export) is { } directory)
            {
                Export(directory);
                output.WriteLine($"The explorer is in {directory}. Serve that directory with any web server.");
                return SynodCommandLine.ExitCodeDone;
            }
            var printer = new StoryPrinter(output, StoryPrinter.MayColour(), StoryPrinter.TerminalWidth());
            if (parsed.GetValue(list))
            {
                var random = new StoryEntry(
                    StoryBook.Random, "Random messages and faults; see --seed", _ => StoryBook.PlayRandom(SeedDefault));
                printer.PrintList([.. LearnStories.All, random]);
                return SynodCommandLine.ExitCodeDone;
            }
            var story = Play(parsed.GetValue(scenario), parsed.GetValue(seed));
            var isStepped = parsed.GetValue(step);
            if (isStepped && !Console.IsInputRedirected)
            {
                printer.PrintBefore(StepReader.Keys);
            }
            var isTold = printer.Print(story, isStepped ? StepReader.OfConsole().WaitForNext : () => true);
            if (isTold && LearnStories.All.SkipWhile(entry => entry.Title != story.Title).ToList() is [_, .. var later])
            {
                printer.PrintAfter(later is [var next, ..]
                    ? [$"Next: {next.Title}", $"synod learn --scenario {next.Name}"]
                    : ["Next: Random messages and faults", "synod learn --seed 1"]);
            }
            if (isTold && parsed.GetValue(scenario) is null && parsed.GetValue(seed) is null)
            {
                printer.PrintAfter(
                    "The symbols:          synod learn --help", "More scenarios:       synod learn --list",
                    "Why it works:         docs/learn-paxos/basic-paxos.md");
            }
            return SynodCommandLine.ExitCodeDone;
        });
        HelpWithExamples.AddTo(command, Examples);
        return command;
    }

    private static void Export(string directory)
    {
        var site = new SiteFiles(typeof(LearnCommand).Assembly);
        if (!site.HasExplorer)
        {
            throw new UserErrorException(SiteFiles.NoExplorer, SynodCommandLine.ExitCodeFailure);
        }
        try
        {
            if (Directory.CreateDirectory(directory).EnumerateFileSystemInfos().Any())
            {
                throw new UserErrorException([$"{directory} is not empty. Name a new directory."]);
            }
            site.ExportExplorer(directory);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UserErrorException($"cannot write to {directory}: {e.Message}", SynodCommandLine.ExitCodeFailure);
        }
    }

    private static Story Play(string? name, ulong? seed)
    {
        if (name is null ? seed is not null : name == StoryBook.Random)
        {
            return StoryBook.PlayRandom(seed ?? SeedDefault);
        }
        if (seed is not null)
        {
            throw new UserErrorException([$"--seed works only with the scenario {StoryBook.Random}, not with {name}."]);
        }
        if (LearnStories.Find(name ?? LearnStories.All[0].Name) is { } entry)
        {
            return entry.Tell();
        }
        var nearest = NearestNames.To(name!, LearnStories.All.Select(each => each.Name).Append(StoryBook.Random));
        var question = nearest.Count > 0 ? $" Did you mean {string.Join(" or ", nearest)}?" : "";
        throw new UserErrorException([$"There is no scenario {name}.{question} See: synod learn --list"]);
    }
}
