using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Synod.Contracts.Typed;
using Synod.TypedState.Catalogs;
using Synod.TypedState.Indexes;
using Synod.TypedState.Json;
using Synod.TypedState.Versions;

namespace Synod.TypedState;

/// <summary>What the properties of a state declare.</summary>
internal sealed class StateSchema
{
    public const DynamicallyAccessedMemberTypes Members =
        DynamicallyAccessedMemberTypes.AllFields | DynamicallyAccessedMemberTypes.AllProperties;

    /// <param name="view">A state without rows.</param>
    /// <exception cref="StateFormatException">A declaration has a mistake.</exception>
    public StateSchema(ContractState view)
    {
        var declared = PropertiesOf(view.GetType()).Select(property => ValueOf(property, view))
            .OfType<IDeclaration>().ToList();
        Formats =
        [
            .. declared.Select(static each => each.Format).DistinctBy(static format => format.Name)
                .OrderBy(static format => format.Name, StringComparer.Ordinal),
        ];
        if (Formats is [] && view is not UntypedState)
        {
            throw new StateFormatException("The state has no table or cell. Declare each one as a property.");
        }
        ContractCheck.Run(declared.Select(static each => each.Format), view.Json);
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

    public TableShape[] Tables { get; }

    public DeclaredIndex[] Indexes { get; }

    /// <summary>By <see cref="ValueShape.Source"/>, the tables that have converted it, and how often.</summary>
    public ILookup<(Type Owner, string? Name)?, (string Table, int Count)> Conversions { get; }

    /// <exception cref="StateFormatException">No property declares it.</exception>
    public DeclaredIndex IndexOf(string table, IndexKind kind, string[] properties) =>
        Array.Find(Indexes, index => index.Is(table, kind, properties)) ?? throw new StateFormatException(
            $"Declare the index of {table} on {string.Join(", ", properties)} as a property of the state. Otherwise "
            + "the cluster cannot build it at the start.");

    private TableShape ShapeOf(RowFormat format, StateJson json)
    {
        var shape = TableShape.Of(format, json);
        var indexes = Indexes.Where(index => index.Format.Name == format.Name).ToList();
        return shape with
        {
            Indexed = PathsIn(indexes),
            Unique = PathsIn(indexes.Where(static index => index.Definition.Kind == IndexKind.Unique)),
        };

        static string[] PathsIn(IEnumerable<DeclaredIndex> indexes) =>
        [
            .. indexes.SelectMany(static index => index.Properties)
                .Select(static property => property.Path).Distinct().Order(StringComparer.Ordinal),
        ];
    }

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "AllProperties covers the base classes.")]
    private static List<PropertyInfo> PropertiesOf([DynamicallyAccessedMembers(Members)] Type type)
    {
        List<PropertyInfo> all = [];
        for (var next = type; next != typeof(ContractState); next = next.BaseType!)
        {
            all.AddRange(next.GetProperties(StateJson.DeclaredFields)
                .Where(static property => property.PropertyType.IsAssignableTo(typeof(IDeclaration))
                    && property.CanRead && property.GetIndexParameters() is [])
                .OrderBy(static property => property.Name, StringComparer.Ordinal));
        }
        return all;
    }

    private static object? ValueOf(PropertyInfo property, ContractState view)
    {
        try
        {
            return property.GetValue(view);
        }
        catch (TargetInvocationException e)
        {
            throw new StateFormatException(
                $"{property.Name} cannot be declared: {e.InnerException?.Message}", e.InnerException);
        }
    }
}
