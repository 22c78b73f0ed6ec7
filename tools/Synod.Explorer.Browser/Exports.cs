using System.Globalization;
using System.Runtime.InteropServices.JavaScript;
using System.Runtime.Versioning;
using System.Text.Json.Nodes;
using Synod.Explorer.Playground;
using Synod.Explorer.Stories;
using Synod.Server.Learning.Stories;

namespace Synod.Explorer.Browser;

/// <summary>The functions that the page calls. They keep no state, and return JSON.</summary>
[SupportedOSPlatform("browser")]
internal static partial class Exports
{
    [JSExport]
    public static string Catalog() => new JsonObject
    {
        ["scenarios"] = ArrayOf(LearnStories.All, entry => Named(entry.Name, entry.Title)),
        ["bugs"] = ArrayOf(PlantedBug.All, bug => Named(bug.Name, bug.Title)),
    }.ToJsonString();

    [JSExport]
    public static string Tell(string name) =>
        JsonOf(LearnStories.Find(name)?.Tell() ?? throw new ArgumentException("There is no such scenario."));

    [JSExport]
    public static string TellRandom(string seed) => ulong.TryParse(seed, CultureInfo.InvariantCulture, out var number)
        ? JsonOf(StoryBook.PlayRandom(number))
        : throw new ArgumentException("The seed is no number.");

    [JSExport]
    public static string Search(string bug) => JsonOf(BugOf(bug).FindCounterExample());

    /// <summary>Makes the moves up to the first impossible one.</summary>
    [JSExport]
    public static string Play(string bug, string moves)
    {
        var run = new Sandbox(BugOf(bug));
        var made = moves.Split(',').TakeWhile(run.TryMove).ToList();
        return JsonOf(run, made).ToJsonString();
    }

    /// <summary>Like <see cref="Play"/>, after the first moves of a <see cref="SandboxTask"/>.</summary>
    [JSExport]
    public static string PlayTask(string name, string moves)
    {
        var task = SandboxTask.All.FirstOrDefault(each => each.Name == name)
            ?? throw new ArgumentException("There is no such task.");
        var (run, made, verdict) = task.Play(moves.Split(','));
        var json = JsonOf(run, made);
        json["start"] = ArrayOf(task.Start, move => move);
        json["solution"] = ArrayOf(task.Solution, move => move);
        json["verdict"] = verdict.ToString();
        return json.ToJsonString();
    }

    /// <summary>
    /// Like <see cref="Play"/>, for a <see cref="Puzzle"/>. Without its bug, it has no first moves and no verdict.
    /// </summary>
    [JSExport]
    public static string Solve(string name, bool hasBug, string moves)
    {
        var puzzle = Puzzle.All.FirstOrDefault(each => each.Name == name)
            ?? throw new ArgumentException("There is no such task.");
        var (board, start) = (puzzle.Create(hasBug), hasBug ? puzzle.Start : []);
        var run = new PuzzleRun(board);
        var made = start.Concat(moves.Split(',')).TakeWhile(run.TryMove).ToList();
        return new JsonObject
        {
            ["start"] = ArrayOf(start, move => move),
            ["moves"] = ArrayOf(made.Skip(start.Length), move => move),
            ["solution"] = ArrayOf(puzzle.Solution, move => move),
            ["verdict"] = (hasBug ? run.Judge() : TaskVerdict.Open).ToString(),
            ["chosen"] = board.Chosen(),
            ["lanes"] = ArrayOf(board.World.Lanes, lane => lane),
            ["states"] = ArrayOf(Enumerable.Range(0, board.World.Lanes.Count), lane => board.StateOf(lane)),
            ["lines"] = ArrayOf(run.Lines, line => JsonOf(line, -1)),
            ["next"] = ArrayOf(run.Moves(), move =>
            {
                var line = JsonOf(StoryLine.Event(move.Event), -1);
                line["name"] = move.Name;
                return line;
            }),
        }.ToJsonString();
    }

    private static void Main()
    {
        // The SDK needs an entry point. The page calls only the exports.
    }

    private static PlantedBug BugOf(string name) =>
        PlantedBug.All.FirstOrDefault(bug => bug.Name == name) ?? throw new ArgumentException("There is no such bug.");

    private static JsonObject JsonOf(Sandbox run, IEnumerable<string> moves) => new()
    {
        ["moves"] = ArrayOf(moves, move => move),
        ["lanes"] = ArrayOf(Sandbox.Lanes, lane => lane),
        ["lines"] = ArrayOf(run.Lines, each => JsonOf(each.Line, each.SentAt)),
        ["chosen"] = ArrayOf(run.Chosen, value => value),
        ["isOver"] = run.IsOver,
        ["processes"] = ArrayOf(
            Enumerable.Range(0, Sandbox.Lanes.Count),
            lane => new JsonObject { ["state"] = run.StateOf(lane), ["isDown"] = run.IsDown(lane) }),
        ["network"] = ArrayOf(run.Network, message => new JsonObject
        {
            ["name"] = message.Name,
            ["text"] = message.Text,
            ["from"] = message.From,
            ["lane"] = message.To,
            ["sentAt"] = message.SentAt,
        }),
    };

    private static string JsonOf(Story story) => new JsonObject
    {
        ["title"] = story.Title,
        ["lanes"] = ArrayOf(story.Lanes, lane => lane),
        ["lines"] = ArrayOf(story.Lines, line => JsonOf(line, -1)),
        ["closing"] = story.Closing,
    }.ToJsonString();

    private static JsonObject JsonOf(StoryLine line, int sentAt) => new()
    {
        ["kind"] = (line.Happens?.Mark.ToString() ?? line.Kind.ToString()).ToLowerInvariant(),
        ["text"] = line.Text,
        ["lane"] = line.Happens?.Lane ?? -1,
        ["from"] = line.Happens?.FromLane ?? -1,
        ["sentAt"] = sentAt,
    };

    private static JsonObject Named(string name, string title) => new() { ["name"] = name, ["title"] = title };

    private static JsonArray ArrayOf<T>(IEnumerable<T> items, Func<T, JsonNode?> convert) =>
        new(items.Select(convert).ToArray());
}
