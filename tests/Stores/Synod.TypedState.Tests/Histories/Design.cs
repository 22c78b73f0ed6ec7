
namespace Synod.TypedState.Tests.Histories;

/// <summary>The classes of the application. Only a price is a closed value.</summary>
internal enum Owner { Part, Price, Card, Cash, Order }

/// <summary>A count and a stage can get wider, and an amount can be converted.</summary>
internal enum Kind { Count, Stage, Amount, Part, Parts, PartsByName, Payment, Price }

/// <summary>A property. The model knows it by its id, and its values without their conversions.</summary>
internal sealed record Field(int Id, Owner Owner, string Name, Kind Kind, long? Default = null)
{
    /// <summary>Each conversion adds this.</summary>
    public const int Shift = 1000;

    /// <summary>How often it has allowed more values.</summary>
    public int Width { get; init; }

    public int Conversions { get; init; }

    public bool IsScalar => Kind <= Kind.Amount;

    public bool Allows(object? value) => (Kind, value) switch
    {
        (Kind.Count, null) => Width > 1,
        (Kind.Count, long and > int.MaxValue) or (Kind.Stage, 2L) or (_, Value { Owner: Owner.Cash }) => Width > 0,
        _ => true,
    };
}

internal enum Verb { Add, Widen, SetDefault, Index, Unique, Rename, Remove, Convert }

/// <summary>A change of the source code.</summary>
/// <param name="Verb">What changes.</param>
/// <param name="Id">The property.</param>
/// <param name="Name">Its new name.</param>
/// <param name="Number">Its new default, or its stand-in.</param>
/// <param name="Added">A new property.</param>
internal sealed record Edit(Verb Verb, int Id, string? Name = null, long? Number = null, Field? Added = null)
{
    public bool IsUpgrade => Verb >= Verb.Rename;

    public override string ToString() => $"{Verb}({Id} {Name}{Number}{Added?.Owner} {Added?.Name})";
}

/// <summary>An upgrade, with its property as it was, and the paths of that in an order.</summary>
internal sealed record Upgrade(Edit Edit, Field Field, string[] Paths);

/// <summary>What the page forbids in every version but the first.</summary>
internal enum Fault { None, Loss, Rename, OtherType, NoDefault, GrownValue, OneTableConverts }

/// <summary>One version of the application as data.</summary>
internal sealed class Design
{
    /// <summary>The property that can have a unique index. No version removes it.</summary>
    public const int Code = 0;

    /// <summary>The property that the faults use. No version removes it.</summary>
    public const int Weight = 1;

    public static readonly Field[] First =
    [
        new(Code, Owner.Order, "Code", Kind.Amount), new(Weight, Owner.Part, "Weight", Kind.Amount),
        new(2, Owner.Order, "Home", Kind.Part), new(3, Owner.Order, "Lines", Kind.Parts),
        new(4, Owner.Order, "Slots", Kind.PartsByName), new(5, Owner.Order, "Payment", Kind.Payment),
        new(6, Owner.Order, "Price", Kind.Price), new(7, Owner.Price, "Cents", Kind.Amount),
        new(8, Owner.Order, "Stage", Kind.Stage), new(9, Owner.Part, "Count", Kind.Count),
        new(10, Owner.Card, "Limit", Kind.Amount), new(11, Owner.Order, "Days", Kind.Count),
    ];

    public Design(IEnumerable<Edit> edits, Fault fault = Fault.None)
    {
        Fault = fault;
        foreach (var edit in edits.Where(IsPossible))
        {
            Apply(edit);
        }
        Break(Fields[Weight]);
    }

    public Fault Fault { get; }

    public List<Edit> Edits { get; } = [];

    public SortedDictionary<int, Field> Fields { get; } = new(First.ToDictionary(static each => each.Id));

    public List<Upgrade> Upgrades { get; } = [];

    public Field? Indexed => Fields.GetValueOrDefault(Edits.FindLast(static e => e.Verb == Verb.Index)?.Id ?? -1);

    public bool IsUnique => Edits.Count(static each => each.Verb == Verb.Unique) % 2 == 1;

    /// <summary>Equal for two designs with the same source code.</summary>
    public string Source => field ??= $"{string.Join(' ', Fields.Values)} {Indexed?.Id} {IsUnique} {Fault} "
        + $"{string.Join(' ', Upgrades.Select(static each => each.Edit))}";

    public IEnumerable<Field> FieldsOf(Owner owner) => Fields.Values.Where(each => each.Owner == owner);

    public string[] PathsOf(Field field) => field.Owner switch
    {
        Owner.Order => [field.Name],
        Owner.Price => [$"{Fields[6].Name}.{field.Name}"],
        Owner.Card => [$"{Fields[5].Name}(Card).{field.Name}"],
        _ => [$"{Fields[2].Name}.{field.Name}", $"{Fields[3].Name}[].{field.Name}", $"{Fields[4].Name}[].{field.Name}"],
    };

    public override string ToString() => $"[{string.Join(", ", Edits)}] {Fault}";

    private bool IsPossible(Edit edit) => edit.Added is { } added
        ? !Edits.Exists(each => each.Id == added.Id) && FieldsOf(added.Owner).All(each => each.Name != added.Name)
        : Fields.ContainsKey(edit.Id);

    private void Apply(Edit edit)
    {
        var field = edit.Added ?? Fields[edit.Id];
        Edits.Add(edit);
        if (edit.IsUpgrade)
        {
            Upgrades.Add(new(edit, field, PathsOf(field)));
        }
        Fields[edit.Id] = edit.Verb switch
        {
            Verb.Widen => field with { Width = Math.Min(field.Width + 1, field.Kind == Kind.Count ? 2 : 1) },
            Verb.SetDefault => field with { Default = edit.Number },
            Verb.Rename => field with { Name = edit.Name! },
            Verb.Convert => field with { Conversions = field.Conversions + 1 },
            _ => field,
        };
        if (edit.Verb == Verb.Remove)
        {
            Fields.Remove(edit.Id);
        }
    }

    private void Break(Field weight)
    {
        switch (Fault)
        {
            case Fault.Loss:
                Fields.Remove(Weight);
                break;
            case Fault.Rename:
                Fields[Weight] = weight with { Name = "Mass", Default = 0 };
                break;
            case Fault.OtherType:
                Fields[Weight] = weight with { Kind = Kind.Count };
                break;
            case Fault.NoDefault:
                Fields[-2] = new(-2, Owner.Card, "Year", Kind.Count);
                break;
            case Fault.GrownValue:
                Fields[-2] = new(-2, Owner.Price, "Scale", Kind.Count, 2);
                break;
            case Fault.OneTableConverts:
                Apply(new(Verb.Convert, Weight));
                break;
        }
    }
}
