using System.Collections.Immutable;
using Synod.TypedState.Replication;

namespace Synod.TypedState.Tests.Histories;

/// <summary>An object in the model.</summary>
/// <param name="Owner">Its class.</param>
/// <param name="Fields">By id: a number, null, an object or an array of objects.</param>
/// <param name="IsNew">Whether the running command has made it with <c>new</c>.</param>
internal sealed record Value(Owner Owner, ImmutableDictionary<int, object?> Fields, bool IsNew = false);

/// <summary>The rules of docs/dotnet/new-versions-of-a-typed-state.md. It has no JSON, formats or paths.</summary>
internal sealed class PageModel(Design first, int members)
{
    private readonly Dictionary<int, Field> _recorded = new(first.Fields);
    private readonly List<Design> _known = [first];
    private readonly Design[] _admitted = [.. Enumerable.Repeat(first, members)];
    private readonly Design?[] _refused = new Design?[members];
    private List<Edit> _agreed = [];

    public ImmutableSortedDictionary<RowKey, Value> Rows { get; set; } = ImmutableSortedDictionary<RowKey, Value>.Empty;

    /// <summary>The number of upgrades that all members have had.</summary>
    public int Agreed => _agreed.Count;

    public IEnumerable<Design> Running => _admitted.Where((_, member) => IsRunning(member));

    public static bool CanRead(Design design, object? value) => value switch
    {
        Value[] items => items.All(item => CanRead(design, item)),
        Value each => each.Fields.All(pair => !design.Fields.TryGetValue(pair.Key, out var field)
            || (field.Allows(pair.Value) && CanRead(design, pair.Value))),
        _ => true,
    };

    public static IEnumerable<KeyValuePair<RowKey, Value>> OrdersIn(ImmutableSortedDictionary<RowKey, Value> rows) =>
        rows.Where(static row => row.Key.Table == "orders");

    public static bool HasDuplicates(ImmutableSortedDictionary<RowKey, Value> rows) =>
        OrdersIn(rows).GroupBy(static row => row.Value.Fields[Design.Code]).Any(static same => same.Count() > 1);

    /// <summary>Rule 2: a new row under an existing key keeps the properties that its writer lacks.</summary>
    public static Value Replace(Value? old, Value value, Design writer) => value.IsNew && old is not null
        ? Stored(new(old.Owner, old.Fields.SetItems(value.Fields.Where(pair => writer.Fields.ContainsKey(pair.Key)))))
        : Stored(value);

    private static Value Stored(Value value) => new(value.Owner, value.Fields.ToImmutableDictionary(
        static pair => pair.Key, static pair => pair.Value switch
        {
            Value inner => Stored(inner),
            Value[] items => Array.ConvertAll(items, Stored),
            var other => other,
        }));

    public bool IsRunning(int member) => _refused[member] is null;

    /// <summary>Rule 3: an absent property reads the default that was recorded first.</summary>
    public object? Get(Value value, Field field) =>
        value.Fields.GetValueOrDefault(field.Id, _recorded[field.Id].Default);

    public string Describe(Design reader, object? value) => value switch
    {
        Value[] items => $"[{string.Join(' ', items.Select(item => Describe(reader, item)))}]",
        Value each => $"{each.Owner}({string.Join(' ', reader.FieldsOf(each.Owner)
            .Select(field => $"{field.Name}={Describe(reader, Get(each, field))}"))})",
        _ => $"{value ?? "null"}",
    };

    /// <summary>A new object has the stand-ins for the properties that its writer has removed.</summary>
    public Value New(Owner owner, Design writer) => new(
        owner,
        writer.Upgrades.Where(each => each.Field.Owner == owner && _recorded.ContainsKey(each.Edit.Id))
            .Select(static each => each.Edit).Where(static edit => edit.Number is not null)
            .ToImmutableDictionary(static edit => edit.Id, static edit => (object?)edit.Number),
        IsNew: true);

    /// <summary>Rule 6. A refused version has changed nothing, so the earlier one of its member still counts.</summary>
    public bool CanStore(Value value) => _admitted.Where(IsKnown).All(design => CanRead(design, value));

    /// <summary>The rule that a version breaks if it starts on a member now, or null.</summary>
    public string? Judge(int member, Design design)
    {
        if (IsRunning(member) && _admitted[member].Source == design.Source)
        {
            return null;
        }
        var pending = design.Upgrades.Skip(AgreedWith(member, design)).ToList();
        return design switch
        {
            { Fault: not Fault.None } => $"{design.Fault}",
            _ when !Begins(design, _agreed) => "an agreed upgrade is missing",
            _ when !Rows.Values.All(row => CanRead(design, row)) => "a row has a new kind of value",
            { IsUnique: true } when HasDuplicates(Rows) => "the rows have duplicates",
            _ when IsKnown(design) => null,
            _ when !Others(member).All(other => Begins(design, EditsOf(other))) => "a member's upgrade is missing",
            _ when !_recorded.Values.All(field => Keeps(design, field)) => "something recorded is missing",
            _ when pending.Exists(upgrade => ReusesName(design, upgrade)) => "a name is reused too early",
            _ when pending.Exists(upgrade => ConvertsIndexed(design, upgrade.Edit)) => "a converted value is indexed",
            _ => null,
        };
    }

    public void Refuse(int member, Design design) => _refused[member] = design;

    public void Admit(int member, Design design)
    {
        if (!IsKnown(design))
        {
            // Rule 7: the upgrades that no member has are withdrawn, but what was added stays.
            var kept = Others(member).Select(static other => other.Upgrades.Count).Append(Agreed).Max();
            _known.RemoveAll(each => each.Upgrades.Count > kept);
            _known.Add(design);
            foreach (var (id, field) in design.Fields)
            {
                _recorded[id] = field with { Default = _recorded.GetValueOrDefault(id, field).Default };
            }
        }
        _agreed = EditsOf(design)[..AgreedWith(member, design)];
        _known.RemoveAll(each => each.Upgrades.Count < Agreed);
        _admitted[member] = design;
        _refused[member] = null;
    }

    private static List<Edit> EditsOf(Design design) => design.Upgrades.ConvertAll(static each => each.Edit);

    private static bool Begins(Design design, List<Edit> edits) =>
        EditsOf(design).Take(edits.Count).SequenceEqual(edits);

    private static bool Keeps(Design design, Field recorded) => design.Fields.TryGetValue(recorded.Id, out var own)
        ? own.Width >= recorded.Width
        : design.Edits.Exists(edit => edit.Verb == Verb.Remove && edit.Id == recorded.Id);

    private static bool ReusesName(Design design, Upgrade upgrade) => upgrade.Edit.Verb != Verb.Convert
        && design.Edits.SkipWhile(edit => edit != upgrade.Edit).Any(edit => edit.Added?.Name == upgrade.Field.Name);

    private static bool ConvertsIndexed(Design design, Edit edit) =>
        edit.Verb == Verb.Convert && (edit.Id == design.Indexed?.Id || (edit.Id == Design.Code && design.IsUnique));

    private bool IsKnown(Design design) => _known.Exists(each => each.Source == design.Source);

    private IEnumerable<Design> Others(int self) => _admitted.Where((_, member) => member != self && IsRunning(member));

    /// <summary>After a stop of all members, the last one that starts finds the others waiting for it.</summary>
    private int AgreedWith(int self, Design design)
    {
        var starts = !IsRunning(self) || _admitted[self].Source != design.Source;
        var counts = _refused.Select((refused, member) =>
            member == self || (starts && refused?.Source == design.Source) ? design.Upgrades.Count
            : refused is null ? _admitted[member].Upgrades.Count
            : 0);
        return Math.Max(Agreed, counts.Min());
    }
}
