using System.Text.Json;
using Synod.Node.Strength;

namespace Synod.Server.Actions;

/// <summary>The page <c>/state</c> of a member.</summary>
/// <param name="Phase">Starting, joining, ready, degraded or stopped.</param>
/// <param name="Problem">What its stores lack; empty if it is ready.</param>
/// <param name="FailuresTolerated">How many ready voters can fail, as far as this member knows.</param>
internal sealed record MemberState(string Phase, string Problem, int FailuresTolerated)
{
    /// <summary>The ids of the members that it hears; null if its release does not report them.</summary>
    public IReadOnlyList<string?>? Connected { get; private init; }

    /// <summary>What keeps stores below full strength; null if its release does not report that.</summary>
    public JsonElement? Weaknesses { get; private init; }

    /// <summary>One line for each of the <see cref="Weaknesses"/>.</summary>
    public IReadOnlyList<string?> WeaknessTexts { get; private init; } = [];

    /// <summary>Wrong clocks, slow disks and failed backups; null if its release does not report them.</summary>
    public JsonElement? Warnings { get; private init; }

    /// <summary>One line for each of the <see cref="Warnings"/>.</summary>
    public IReadOnlyList<string?> WarningTexts { get; private init; } = [];

    /// <summary>The newest backup of the cluster; null if its release does not report it.</summary>
    public JsonElement? Backup { get; private init; }

    public string? BackupText { get; private init; }

    public long? BackupAgeSeconds =>
        Backup?.GetProperty("ageSeconds") is { ValueKind: JsonValueKind.Number } age ? age.GetInt64() : null;

    /// <summary>The shares of the S3 content, or null.</summary>
    public ContentState? Content { get; private init; }

    /// <summary>Whether its settings could found a second cluster; false if its release does not say.</summary>
    public bool CanFoundAgain { get; private init; }

    public bool IsDrained { get; private init; }

    public int LeaderPriority { get; private init; }

    /// <summary>Whether a member has a full disk. It then votes, but stores nothing new.</summary>
    public bool HasFullDisk => Weaknesses is { ValueKind: JsonValueKind.Array } all
        && all.EnumerateArray().Any(static each => each.GetProperty("cause").ValueEquals("disk_full"));

    public bool IsCutOff => Weaknesses is { ValueKind: JsonValueKind.Array } all
        && all.EnumerateArray().Any(static each => each.GetProperty("cause").ValueEquals(SilenceRules.CutOff));

    /// <summary>The cause of a member that runs, but is below full strength; otherwise null.</summary>
    public string? CauseOf(string member) =>
        WeaknessesOf(member).Select(static each => each.Cause)
            .FirstOrDefault(static cause => cause is not (SilenceRules.Down or SilenceRules.NoLink));

    /// <summary>The weaknesses of one member.</summary>
    public List<(string? Cause, string? Text)> WeaknessesOf(string member) =>
        Weaknesses is not { ValueKind: JsonValueKind.Array } all ? [] :
        [
            .. from each in all.EnumerateArray()
               where each.GetProperty("member").ValueEquals(member)
               select (each.GetProperty("cause").GetString(), each.GetProperty("text").GetString()),
        ];

    public static MemberState Read(JsonElement page) => new(
        page.GetProperty("state").GetString() ?? "", page.GetProperty("problem").GetString() ?? "",
        page.GetProperty("failuresTolerated").GetInt32())
    {
        CanFoundAgain = page.TryGetProperty("canFoundAgain", out var founds) && founds.GetBoolean(),
        IsDrained = page.TryGetProperty("drained", out var drained) && drained.GetBoolean(),
        LeaderPriority = page.TryGetProperty("leaderPriority", out var priority) ? priority.GetInt32() : 0,
        Content = ContentState.Read(page),
        Connected = page.TryGetProperty("connected", out var ids)
            ? [.. ids.EnumerateArray().Select(static id => id.GetString())] : null,
        Weaknesses = page.TryGetProperty("weaknesses", out var weak) ? weak.Clone() : null,
        WeaknessTexts = TextsOf(weak),
        Warnings = page.TryGetProperty("warnings", out var warnings) ? warnings.Clone() : null,
        WarningTexts = TextsOf(warnings),
        Backup = page.TryGetProperty("backup", out var backup) ? backup.Clone() : null,
        BackupText = backup.ValueKind == JsonValueKind.Object ? backup.GetProperty("text").GetString() : null,
    };

    private static List<string?> TextsOf(JsonElement list) => list.ValueKind != JsonValueKind.Array ? []
        : [.. list.EnumerateArray().Select(static each => each.GetProperty("text").GetString())];
}
