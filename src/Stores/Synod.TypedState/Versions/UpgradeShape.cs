using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.TypedState.Versions;

/// <summary>What other versions can know of an upgrade. Its paths are written as users write them.</summary>
/// <param name="IsTwoWay">Whether it has a downgrade.</param>
/// <param name="From">The old path, if it is a <see cref="RowUpgrade.Rename"/>.</param>
/// <param name="To">The new path.</param>
/// <param name="Removed">The path of a <see cref="RowUpgrade.Remove"/>.</param>
/// <param name="StandIn">The JSON that older versions read for it in new objects.</param>
/// <param name="Converted">The path of a <see cref="RowUpgrade.Convert"/>.</param>
internal sealed record UpgradeShape(
    bool IsTwoWay = false, string? From = null, string? To = null, string? Removed = null, string? StandIn = null,
    string? Converted = null)
{
    [JsonIgnore]
    public bool IsFunction => From is null && Removed is null;

    /// <summary>The <see cref="RowPath"/> that it works on.</summary>
    [JsonIgnore]
    public string Pattern => (From ?? Removed ?? Converted) is { } path ? RowPath.Of(path) : RowPath.Root;

    /// <summary>A way back may be dropped when all members have the upgrade.</summary>
    public bool IsSameAs(UpgradeShape other) => this == other with { IsTwoWay = IsTwoWay, StandIn = StandIn };

    public bool Covers(string path) => RowPath.Match(path, Pattern) is not null;

    /// <summary>Whether a path is free after the upgrade, so that it can get another meaning.</summary>
    public bool Vacates(string path) => !IsFunction && Covers(path);

    public bool MayChangeValueAt(string path) => Covers(path) ? IsFunction : RowPath.Match(Pattern, path) is not null;

    public string PathAfter(string path) => Renamed(path, From, To);

    public string PathBefore(string path) => Renamed(path, To, From);

    /// <summary>What is certain about the next format. A function can make anything of the places it covers.</summary>
    public ValueShape[] Forward(IEnumerable<ValueShape> values) =>
        Moved([.. values], value => From is null && Covers(value.Path), PathAfter);

    /// <summary>The places of the next format that the downgrade passes on to the previous one.</summary>
    public ValueShape[] Backward(IEnumerable<ValueShape> values) =>
        Moved([.. values], value => Covers(value.Path), PathBefore);

    public override string ToString() => this switch
    {
        { From: not null } => $"RowUpgrade.Rename(\"{From}\", \"{RowPath.NameOf(RowPath.Of(To!))}\")",
        { Removed: not null } => $"RowUpgrade.Remove(\"{Removed}\")",
        { Converted: not null } => $"RowUpgrade.Convert(\"{Converted}\", ...)",
        { IsTwoWay: true } => RowUpgrade.ConverterOf(Pattern),
        _ => "a function",
    };

    private static string Renamed(string path, string? from, string? to) =>
        from is not null && RowPath.Match(path, RowPath.Of(from)) is { } matched
            ? $"{RowPath.ParentOf(matched)}.{RowPath.NameOf(RowPath.Of(to!))}{path[matched.Length..]}"
            : path;

    /// <summary>The default of an object around the changed place has JSON of one format, so it stays there.</summary>
    private ValueShape[] Moved(List<ValueShape> values, Predicate<ValueShape> isLost, Func<string, string> move)
    {
        var parents = values.FindAll(value => RowPath.Match(value.Path, RowPath.ParentOf(Pattern)) == value.Path);
        return
        [
            .. from value in values
               where !isLost(value)
               let isAround = parents.Exists(parent => parent.IsWithin(value.Path))
               select value with
               {
                   Path = move(value.Path),
                   SameAs = value.SameAs is null ? null : move(value.SameAs),
                   Default = isAround && value.Default is not ("null" or "[]" or "{}") ? null : value.Default,
               },
        ];
    }
}
