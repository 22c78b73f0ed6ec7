using System.Text.Json;
using Synod.TypedState.Catalogs;
using Synod.TypedState.Versions;

namespace Synod.Contracts.Typed;

/// <summary>
/// The tables and cells of one version of a state, with their properties and upgrades. A unit test compares it with the
/// version in production: <c>StateShape.Of&lt;Shop&gt;().ConflictsWith(StateShape.Parse(released))</c> must be empty.
/// </summary>
public sealed class StateShape
{
    private static readonly JsonSerializerOptions s_indented = new(ShapeJson.Default.Options) { WriteIndented = true };

    private readonly TableShape[] _tables;

    internal StateShape(TableShape[] tables) => _tables = tables;

    /// <summary>The shape of what a class declares in its properties.</summary>
    /// <typeparam name="T">The state.</typeparam>
    /// <exception cref="StateFormatException">The class has a mistake.</exception>
    public static StateShape Of<T>()
        where T : ContractState, new() => new(new T().Schema.Tables);

    /// <summary>Reads what <see cref="ToString"/> has written.</summary>
    /// <exception cref="FormatException">The text is no shape.</exception>
    public static StateShape Parse(string text)
    {
        const string Problem = "The text is not the result of StateShape.ToString().";
        try
        {
            return JsonSerializer.Deserialize(text, ShapeJson.Default.TableShapeArray) is { } tables
                && Array.TrueForAll(tables, static t => t is { Name: not null, Upgrades: not null, Values: not null })
                    ? new(tables)
                    : throw new FormatException(Problem);
        }
        catch (JsonException e)
        {
            throw new FormatException(Problem, e);
        }
    }

    /// <summary>
    /// Why a cluster that runs the other version would refuse this one. Each line names table and property. It sees
    /// declarations, but neither rows nor the code in converters and conversions.
    /// </summary>
    public IReadOnlyList<string> ConflictsWith(StateShape other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return [.. Admission.ProblemsBeside(_tables, other._tables), .. RenamedTables(other)];
    }

    /// <summary>The shape as JSON, for a file beside the tests.</summary>
    public override string ToString() =>
        JsonSerializer.Serialize(_tables, s_indented.GetTypeInfo<TableShape[]>());

    private static string NameOf(TableShape table) => table.Name;

    private IEnumerable<string> RenamedTables(StateShape other) =>
        from own in _tables.Select(NameOf).Except(other._tables.Select(NameOf))
        from lacked in other._tables.Select(NameOf).Except(_tables.Select(NameOf))
        select $"one version has the table {own}, and the other {lacked}; a renamed table would be empty";
}
