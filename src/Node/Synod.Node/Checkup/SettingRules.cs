using static Synod.Node.Strength.StrengthRules;

namespace Synod.Node.Checkup;

/// <summary>A setting that must be equal on all members that have it.</summary>
/// <param name="Name">Its flag, without the dashes.</param>
/// <param name="Value">What it amounts to, so that a default equals the same value written out.</param>
internal readonly record struct SharedSetting(string Name, string Value);

/// <summary>How the next start of a member would differ from its present one.</summary>
/// <param name="Changed">The names of the settings that its file has changed; empty if there are none.</param>
/// <param name="Problem">Why it could not return with its present files; otherwise empty.</param>
internal sealed record NextStart(string Changed, string Problem)
{
    public static NextStart Same { get; } = new("", "");
}

/// <summary>The findings about settings that differ between the members, or from their files.</summary>
internal static class SettingRules
{
    public const string Refused = "settings_refused";

    public static IEnumerable<Finding> OfDifferences(IEnumerable<CheckedMember> members) =>
        from member in members
        from setting in member.Facts?.SharedSettings ?? []
        group (member.Name, setting.Value) by setting.Name into all
        let values = all.GroupBy(static each => each.Value, static each => each.Name)
            .Select(static same => $"{same.Key} on {string.Join(", ", same)}").ToList()
        where values.Count > 1
        select new Finding(
            "settings_differ", "", $"the members differ in --{all.Key}: {string.Join("; ", values)}",
            "Give all members the same value, and restart those that you change." + DrainFirst);

    public static IEnumerable<Finding> OfNextStart(string member, NextStart next)
    {
        if (next.Problem.Length > 0)
        {
            yield return new(
                Refused, member, $"it could not return after a stop: {next.Problem.TrimEnd('.')}",
                "Correct its files while it still runs.");
        }
        else if (next.Changed.Length > 0)
        {
            yield return new(
                "restart_due", member, $"its file has changed these settings since its start: {next.Changed}",
                "Restart the member, or take the change back." + DrainFirst);
        }
    }
}
