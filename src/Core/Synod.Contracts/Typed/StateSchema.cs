using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace Synod.Contracts.Typed;

/// <summary>What the properties of a state declare.</summary>
internal sealed class StateSchema
{
    public const DynamicallyAccessedMemberTypes Members =
        DynamicallyAccessedMemberTypes.AllFields | DynamicallyAccessedMemberTypes.AllProperties;

    /// <param name="view">A state without rows.</param>
    /// <exception cref="StateFormatException">An index or a rename has a mistake.</exception>
    public StateSchema(TypedStateMachine view)
    {
        var declared = PropertiesOf(view.GetType()).Select(property => TryGet(property, view))
            .OfType<IDeclaration>().ToList();
        Formats =
        [
            .. declared.Select(static each => each.Format).DistinctBy(static format => format.Name)
                .OrderBy(static format => format.Name, StringComparer.Ordinal),
        ];
        if (view.Json.HasContract)
        {
            ContractCheck.Run(declared.Select(static each => each.Format), view.Json);
        }
        else
        {
            Array.ForEach(Formats, format => RefuseWrongPaths(TableShape.Of(format, view.Json)));
        }
        OfOneType = Array.FindAll(
            Formats, one => declared.TrueForAll(each => each.Format.Name != one.Name || each.Format.Type == one.Type));
        Indexes =
        [
            .. from each in declared
               where each.Index is not null
               select new DeclaredIndex(each.Format, each.Index!.Value.Kind, each.Index.Value.Properties, view.Json),
        ];
        Tables = Array.ConvertAll(Formats, format => ShapeOf(format, view.Json));
        Conversions = (
            from table in Tables
            from value in table.Values
            where value.Source is not null
            let count = PlaceHistory.Of(value.Path, table.Upgrades).Conversions
            where count > 0
            select (value.Source, Conversion: (table.Name, count)))
            .ToLookup(static each => each.Source, static each => each.Conversion);
    }

    public RowFormat[] Formats { get; }

    /// <summary>Without the tables that are declared with several types, each for its own rows.</summary>
    public RowFormat[] OfOneType { get; }

    public TableShape[] Tables { get; }

    public DeclaredIndex[] Indexes { get; }

    /// <summary>By <see cref="ValueShape.Source"/>, the tables that have converted it, and how often.</summary>
    public ILookup<(Type Owner, string? Name)?, (string Table, int Count)> Conversions { get; }

    /// <exception cref="StateFormatException">No property declares it.</exception>
    public DeclaredIndex IndexOf(string table, IndexKind kind, string[] properties) =>
        Array.Find(Indexes, index => index.Is(table, kind, properties)) ?? throw new StateFormatException(
            $"Declare the index of {table} on {string.Join(", ", properties)} as a property of the state. Otherwise "
            + "the cluster cannot build it at the start.");

    /// <summary>The indexes that have a property of a table's rows, by its name in JSON.</summary>
    public IEnumerable<DeclaredIndex> IndexesOn(string table, string name) => Indexes.Where(
        index => index.Format.Table == table && index.Definition.Columns.Any(column => column.Names[^1] == name));

    private TableShape ShapeOf(RowFormat format, StateJson json)
    {
        var shape = TableShape.Of(format, json);
        var indexes = Indexes.Where(index => index.Format.Name == format.Name).ToList();
        return !json.HasContract ? shape : shape with
        {
            HasContract = true,
            Indexed = PathsIn(indexes),
            Unique = PathsIn(indexes.Where(static index => index.Definition.Kind == IndexKind.Unique)),
        };

        static string[] PathsIn(IEnumerable<DeclaredIndex> indexes) =>
        [
            .. indexes.SelectMany(static index => index.Properties).Cast<ContractIndexedProperty>()
                .Select(static property => property.Path).Distinct().Order(StringComparer.Ordinal),
        ];
    }

    private static void RefuseWrongPaths(TableShape table)
    {
        if (Array.Find(table.Upgrades, static u => $"{u.From}{u.To}".AsSpan().ContainsAny('.', '[')) is { } rename)
        {
            throw new StateFormatException(
                $"{table.Name} renames {rename.From} to {rename.To}, but RowUpgrade.Rename takes only properties of "
                + "the row itself. Use RowUpgrade.TwoWay.");
        }
        foreach (var upgrade in table.Upgrades)
        {
            if ((upgrade.Removed ?? upgrade.Converted) is { } path && RowPath.NameOf(upgrade.Pattern) is null)
            {
                throw new StateFormatException($"An upgrade of {table.Name} names {path}, which is no property.");
            }
        }
    }

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "AllProperties covers the base classes.")]
    private static List<PropertyInfo> PropertiesOf([DynamicallyAccessedMembers(Members)] Type type)
    {
        List<PropertyInfo> all = [];
        for (var next = type; next != typeof(TypedStateMachine); next = next.BaseType!)
        {
            all.AddRange(next.GetProperties(StateJson.DeclaredFields)
                .Where(static property => property.PropertyType.IsAssignableTo(typeof(IDeclaration))
                    && property.CanRead && property.GetIndexParameters() is [])
                .OrderBy(static property => property.Name, StringComparer.Ordinal));
        }
        return all;
    }

    /// <summary>A property can choose its table by the content of the state. It then declares nothing.</summary>
    private static object? TryGet(PropertyInfo property, TypedStateMachine view)
    {
        try
        {
            return property.GetValue(view);
        }
        catch (TargetInvocationException e) when (view.Json.HasContract)
        {
            throw new StateFormatException(
                $"{property.Name} cannot be declared: {e.InnerException?.Message}", e.InnerException);
        }
        catch (TargetInvocationException e)
        {
            return property.PropertyType.Name != typeof(TableIndex<>).Name ? null : throw new StateFormatException(
                $"The index {property.Name} cannot be declared: {e.InnerException?.Message}", e.InnerException);
        }
    }
}
