using Synod.Contracts.Typed;
using Synod.TypedState.Contract;
using Synod.TypedState.Json;
using Synod.TypedState.Versions;

namespace Synod.TypedState.Catalogs;

/// <summary>The mistakes of a <see cref="ContractState"/> that its classes alone show. They stop the start.</summary>
internal static class ContractCheck
{
    /// <exception cref="StateFormatException">It names all mistakes.</exception>
    public static void Run(IEnumerable<RowFormat> declared, StateJson json)
    {
        List<string> problems =
        [
            .. from same in declared.GroupBy(static format => format.Name)
               from problem in ProblemsOf([.. same], json).Distinct()
               select $"{same.Key}: {problem}",
        ];
        if (json.Options is not { ReferenceHandler: null, DictionaryKeyPolicy: null })
        {
            problems.Add("A ReferenceHandler or a DictionaryKeyPolicy would change rows. Remove it from the context.");
        }
        if (problems.Count > 0)
        {
            throw new StateFormatException(string.Join('\n', problems));
        }
    }

    private static IEnumerable<string> ProblemsOf(List<RowFormat> same, StateJson json)
    {
        var format = same[0];
        var upgrades = Array.ConvertAll(format.Upgrades, RowUpgrade.ShapeOf);
        if (same.Exists(other =>
            other.Type != format.Type || !other.Upgrades.Select(RowUpgrade.ShapeOf).SequenceEqual(upgrades)))
        {
            return ["Two properties declare it with different types or upgrades. Use subtypes, or two tables."];
        }
        var type = json.PlainTypeOf(format.Type);
        return type.Problems.Count > 0
            ? type.Problems
            : upgrades.Select((each, i) => ProblemOf(each, upgrades[(i + 1)..], type)).OfType<string>();
    }

    /// <summary>A misspelt path would convert nothing, and cents would be read as euros.</summary>
    private static string? ProblemOf(UpgradeShape upgrade, UpgradeShape[] later, PlainType type)
    {
        if (upgrade.Pattern == RowPath.Root)
        {
            return null;
        }
        var result = upgrade.To is null ? upgrade.Pattern : RowPath.Of(upgrade.To);
        var hasTarget = RowPath.NameOf(upgrade.Pattern) is not null
            || upgrade.Converted?.EndsWith(RowPath.Items, StringComparison.Ordinal) == true;
        if (!hasTarget || RowPath.ParentOf(result) != RowPath.ParentOf(upgrade.Pattern))
        {
            return $"{upgrade} must name a property, and leave it in its object. Otherwise use RowUpgrade.TwoWay.";
        }
        var survivors = later.Aggregate<UpgradeShape, ValueShape[]>(
            [new(result, "")], static (values, next) => next.Forward(values));
        return upgrade.Removed is null && survivors is [{ Path: var path }]
            && !Array.Exists(type.Values, value => RowPath.Match(value.Path, path) is not null)
                ? $"{upgrade} gives {RowPath.Shown(path)}, which the type does not store. Use the names of the JSON."
                : null;
    }
}
