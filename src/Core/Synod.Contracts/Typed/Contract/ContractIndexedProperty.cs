using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>An indexed property of a <see cref="ContractState"/>. It can be an inner one.</summary>
internal sealed class ContractIndexedProperty : IndexedProperty
{
    /// <summary>A value with deeper fields counts as one that can change.</summary>
    private const int DepthMax = 4;

    /// <summary>The oldest format after which no function has touched the property.</summary>
    private readonly int _unchangedSince;

    /// <summary>Null if the value itself can change.</summary>
    private readonly Func<object, object?>? _getter;

    /// <exception cref="StateFormatException">The property cannot be indexed.</exception>
    public ContractIndexedProperty(RowFormat format, string name, StateJson json)
        : base(format, name, json)
    {
        var path = RowPath.Root;
        var owner = json.ContractOf(format.Type);
        JsonPropertyInfo? property = null;
        List<JsonPropertyInfo> steps = [];
        foreach (var step in name.Split('.'))
        {
            owner = property is null ? owner : json.ContractOf(PlainTypeOf(property));
            property = PropertyOf(owner, step, format);
            path += $".{property.Name}";
            steps.Add(property);
        }
        Type = PlainTypeOf(property!);
        var shape = Array.Find(json.PlainTypeOf(format.Type).Values, value => value.Path == path);
        var isQuoted = (property!.NumberHandling ?? owner.NumberHandling)?.HasFlag(JsonNumberHandling.WriteAsString);
        RequireSingleValue(property, isUsable: shape is { IsOpen: false } && isQuoted != true);
        Path = path;
        _getter = IsImmutable(Type, depth: 0) ? steps.Select(static step => step.Get!).Aggregate(Chained) : null;
        CanChangeInPlace = _getter is null || !steps.TrueForAll(IsInitOnly);
        var names = NamesOf(format, out _unchangedSince);
        var absent = IndexValue.Of(Encoding.UTF8.GetBytes(shape!.Default ?? "null"), IsTime);
        Column = new(names, IsTime, absent, IsInner: name.Contains('.', StringComparison.Ordinal));
    }

    public string Path { get; }

    public override Type Type { get; }

    public override IndexColumn Column { get; }

    public override bool CanChangeInPlace { get; }

    public override Func<object, object?> Getter => _getter ?? base.Getter;

    public override bool IsUnchangedSince(int version) => version >= _unchangedSince;

    private static Func<object, object?> Chained(Func<object, object?> outer, Func<object, object?> inner) =>
        row => outer(row) is { } owner ? inner(owner) : null;

    private static bool IsInitOnly(JsonPropertyInfo property) =>
        property.AttributeProvider is PropertyInfo { SetMethod: { } setter }
        && setter.ReturnParameter.GetRequiredCustomModifiers()
            .Any(static modifier => modifier.Name == nameof(IsExternalInit));

    /// <summary>A getter returns a copy of a struct, so its fields need not be read-only.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = StateJson.TrimmedMembers)]
    private static bool IsImmutable(Type type, int depth) =>
        type.IsPrimitive || type.IsEnum || type == typeof(string) || type == typeof(Uri)
        || (depth < DepthMax && (type.IsValueType || type.BaseType == typeof(object))
            && Array.TrueForAll(
                type.GetFields(StateJson.DeclaredFields),
                field => (type.IsValueType || field.IsInitOnly) && IsImmutable(field.FieldType, depth + 1)));

    private string[] NamesOf(RowFormat format, out int unchangedSince)
    {
        unchangedSince = 0;
        var path = Path;
        List<string> names = [RowPath.Shown(path)];
        for (var version = format.Upgrades.Length; version > 0; version--)
        {
            var upgrade = RowUpgrade.ShapeOf(format.Upgrades[version - 1]);
            if (path is not null && upgrade.MayChangeValueAt(path))
            {
                unchangedSince = Math.Max(unchangedSince, version);
            }
            // Older rows lack a property that has taken the name of a renamed or removed one.
            path = path is null || upgrade.Vacates(path) ? null : upgrade.PathBefore(path);
            names.Insert(0, path is null ? "" : RowPath.Shown(path));
        }
        return WithoutRepeatedEnd(names);
    }
}
