using System.Text.Json;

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

    private bool HasContract => Array.Exists(_tables, static table => table.HasContract);

    /// <summary>The shape of what a class declares in its properties.</summary>
    /// <typeparam name="T">The state.</typeparam>
    /// <exception cref="StateFormatException">The class has a mistake.</exception>
    public static StateShape Of<T>()
        where T : TypedStateMachine, new() => new(new T().Schema.Tables);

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
    /// What one of the two versions could write, and the other could not read. Each line names table and property. It
    /// is empty if they can run side by side. It sees declarations, but not the code in accessors, constructors,
    /// converters and <see cref="RowUpgrade.TwoWay"/>. For a <see cref="ContractState"/>, it lists why a cluster that
    /// runs the other version would refuse this one.
    /// </summary>
    public IReadOnlyList<string> ConflictsWith(StateShape other)
    {
        ArgumentNullException.ThrowIfNull(other);
        if (HasContract)
        {
            return [.. Admission.ProblemsBeside(_tables, other._tables), .. RenamedTables(other)];
        }
        var doubts =
            from own in _tables
            join same in other._tables on own.Name equals same.Name
            where own.HasRoles && same.HasRoles // A test with a file of the release 0.3.0 must still pass.
            where Math.Max(own.Values.Length, same.Values.Length) >= TypeShapes.PathsMax
            select $"{own.Name}: its type has too many paths for a comparison; test it with TestState.StartBeside";
        return [.. Compare(other), .. doubts];
    }

    /// <inheritdoc cref="ConflictsWith(StateShape)"/>
    /// <param name="other">The earlier version.</param>
    /// <param name="allowNewEnumMembers">
    /// Accepts the subtypes and the members of enums that this version adds. Store none of them while the earlier
    /// version runs, because it refuses such a row. A removed, renamed or renumbered one is still a conflict.
    /// </param>
    public IReadOnlyList<string> ConflictsWith(StateShape other, bool allowNewEnumMembers)
    {
        ArgumentNullException.ThrowIfNull(other);
        return (allowNewEnumMembers && !HasContract ? WithoutNewMembers(other) : this).ConflictsWith(other);
    }

    /// <summary>The shape as JSON, for a file beside the tests.</summary>
    public override string ToString() =>
        JsonSerializer.Serialize(_tables, s_indented.GetTypeInfo(typeof(TableShape[])));

    /// <summary>
    /// The health check reports only these, because an unchanged application can have doubts. A new member of an enum
    /// is harmless until a row has it, and the check of the rows reports that.
    /// </summary>
    internal IReadOnlyList<string> CertainConflictsWith(StateShape other) =>
        WithoutNewMembers(other).Compare(other.WithoutNewMembers(this));

    private StateShape WithoutNewMembers(StateShape other) => new(Array.ConvertAll(
        _tables, own => own.WithoutNewMembers(Array.Find(other._tables, same => same.Name == own.Name) ?? own)));

    private static string NameOf(TableShape table) => table.Name;

    private List<string> Compare(StateShape other) =>
    [
        .. _tables.Join(other._tables, NameOf, NameOf, TableComparison.ConflictsWith)
            .SelectMany(static conflicts => conflicts),
        .. RenamedTables(other),
    ];

    private IEnumerable<string> RenamedTables(StateShape other) =>
        from own in _tables.Select(NameOf).Except(other._tables.Select(NameOf))
        from lacked in other._tables.Select(NameOf).Except(_tables.Select(NameOf))
        select $"one version has the table {own}, and the other {lacked}; a renamed table would be empty";
}
