using System.Text.Json.Serialization;

namespace Synod.Contracts.Typed;

/// <summary>One place in the JSON of a type. The release 0.3.0 has stored only the first four values.</summary>
/// <param name="Path">Its <see cref="JsonPlace.Path"/>.</param>
/// <param name="Type">What it holds. It names no class of the application, because those may be renamed.</param>
/// <param name="IsRequired">Whether the serializer refuses a value without it.</param>
/// <param name="Members">For an enum, each number with its names.</param>
/// <param name="Role">That of its property. Nothing inside a property that is not stored is stored.</param>
/// <param name="Absent">What a value without it reads.</param>
/// <param name="IsOmitted">Whether null or 0 is left out.</param>
/// <param name="CanBeNull">Whether an omitted value is null, and not 0.</param>
/// <param name="Detail">What else two versions must agree on, such as the type of a dictionary's keys.</param>
/// <param name="IsDerived">See <see cref="PropertyModel.IsDerived"/>.</param>
/// <param name="HasOwnGetter">See <see cref="PropertyModel.HasOwnGetter"/>.</param>
internal sealed record ValueShape(
    string Path, string Type, bool IsRequired = false, string[]? Members = null,
    PropertyRole Role = PropertyRole.Unknown, Absence Absent = Absence.Zero, bool IsOmitted = false,
    bool CanBeNull = false, string? Detail = null, bool IsDerived = false, bool HasOwnGetter = false)
{
    public const string Object = "object";
    public const string List = "list";
    public const string Map = "dictionary";
    public const string Converted = "converted";
    public const string NumberEnum = "enum";
    public const string Subtype = "subtype";
    public const string TextEnum = "enum as text";

    /// <summary>The detail of an object that cannot keep unknown properties.</summary>
    public const string WithReferences = "with references";

    /// <summary>Begins the detail of a dictionary whose keys are no enum.</summary>
    public const string PlainKeys = "keys of ";

    /// <summary>Precedes the names of an enum in the detail of a dictionary with such keys.</summary>
    public const string EnumKeys = "keys ";

    /// <summary>Precedes the name of the discriminator in the detail of an object.</summary>
    public const string SubtypesIn = "subtypes in ";

    /// <summary>The JSON that an object without it reads. This and the next ones exist with the contract.</summary>
    public string? Default { get; init; }

    /// <summary>Whether no declaration states its default, so that new objects can get another value.</summary>
    public bool MayHaveInitializer { get; init; }

    public bool IsNeverNull { get; init; }

    /// <summary>Whether its object is an <see cref="OpenRecord"/>.</summary>
    public bool IsOpen { get; init; }

    public bool IsAbstract { get; init; }

    public bool IsFlags { get; init; }

    /// <summary>The members of an enum that is stored as text, also in the keys of a dictionary.</summary>
    public string[]? Texts { get; init; }

    /// <summary>For a type inside itself, the path of the outer one.</summary>
    public string? SameAs { get; init; }

    /// <summary>The type without its mark for null.</summary>
    internal string Kind => Type.TrimEnd('?');

    internal string? Discriminator =>
        Detail?.StartsWith(SubtypesIn, StringComparison.Ordinal) == true ? Detail[SubtypesIn.Length..] : null;

    internal bool HasEnumKeys => Detail?.StartsWith(EnumKeys, StringComparison.Ordinal) == true
        && !Detail.StartsWith(PlainKeys, StringComparison.Ordinal);

    [JsonIgnore]
    public bool IsStored => Role == PropertyRole.Stored || (Role == PropertyRole.Unknown && IsRequired);

    [JsonIgnore]
    public bool IsCalculated => IsDerived || Role == PropertyRole.Calculated;

    /// <summary>Whether its value is certain to be more than the result of a calculation.</summary>
    [JsonIgnore]
    public bool IsData => IsStored && !IsDerived;

    public bool IsWithin(string path) =>
        Path.StartsWith(path, StringComparison.Ordinal) && Path[path.Length..] is "" or ['.' or '[' or '(', ..];

    /// <summary>Why two versions that both have this place cannot share it; null if they can.</summary>
    /// <param name="other">The place in the other version.</param>
    /// <param name="isRoleInherited">Whether one of them lies inside a property that is not stored.</param>
    public string? ConflictWith(ValueShape other, bool isRoleInherited)
    {
        var haveRoles = Role != PropertyRole.Unknown && other.Role != PropertyRole.Unknown;
        if (Type != other.Type || !HasMembersOf(other) || (haveRoles && Detail != other.Detail))
        {
            return $"{Path} is {Describe()} in one version, and {other.Describe()} in the other";
        }
        if (!isRoleInherited && DescribeRole() is { } role && other.DescribeRole() is { } otherRole
            && role != otherRole)
        {
            return $"{Path} is {role} in one version, and {otherRole} in the other";
        }
        return haveRoles && (OmitsAgainst(other) || other.OmitsAgainst(this))
            ? $"one version omits {Path} if it is null or 0, and the other does not have that default"
            : null;
    }

    /// <summary>This place with the enum of another version, if its own enum only has further members.</summary>
    public ValueShape WithoutNewMembers(ValueShape other)
    {
        if (other.Detail is { } keys && keys.StartsWith(EnumKeys, StringComparison.Ordinal)
            && Detail?.StartsWith(keys + ", ", StringComparison.Ordinal) == true)
        {
            return this with { Detail = keys };
        }
        // A new member 0 stays a conflict, because rows have that value without any use of the member.
        var numbers = (other.Members ?? []).Select(static member => PartsOf(member)[0]).Append("0").ToList();
        var common = this with { Members = Members?.Where(member => numbers.Contains(PartsOf(member)[0])).ToArray() };
        return common.HasMembersOf(other) ? common : this;
    }

    /// <summary>Why another version must not lack this place; null if it may.</summary>
    /// <param name="parent">The object around it.</param>
    public string? ConflictWithout(ValueShape parent) => this switch
    {
        { IsRequired: true } => $"only one version has {Path}, and it has no default",
        { Type: Subtype } => $"only one version has {Path}",
        { Absent: Absence.Refused } => $"only one version has {Path}, and its default is not certain",
        { Role: PropertyRole.GetOnly } => $"only one version has {Path}, and it has no setter",
        _ when parent.Detail == WithReferences => $"only one version has {Path}, and references are preserved",
        _ => null,
    };

    /// <summary>Whether its omitted value is another one for a reader: null for 0, or another member.</summary>
    public bool OmitsOtherZeroThan(ValueShape reader)
    {
        if (!IsStored || !IsOmitted || (CanBeNull && reader.CanBeNull))
        {
            return false;
        }
        return CanBeNull != reader.CanBeNull || (Members is null
            ? Type != reader.Type && !(IsNumber(Type) && IsNumber(reader.Type))
            : !NamesOfZero().Intersect(reader.NamesOfZero()).Any());
    }

    /// <summary>Whether a reader calculates another enum here, so that an equal number proves nothing.</summary>
    public bool HasOtherEnumThan(ValueShape reader) => IsStored && !reader.IsStored && !HasMembersOf(reader);

    private static bool IsNumber(string type) =>
        Enum.TryParse(type, out TypeCode code) && code is >= TypeCode.SByte and <= TypeCode.Decimal;

    private static string[] PartsOf(string member) => member.Split('=', EnumMembers.Separator);

    private string[] NamesOfZero() =>
        (Members ?? []).Select(PartsOf).FirstOrDefault(static parts => parts[0] == "0")?[1..] ?? ["0"];

    private bool OmitsAgainst(ValueShape reader) =>
        OmitsOtherZeroThan(reader)
        || (IsOmitted && reader.Absent != Absence.Zero && !(reader.IsOmitted && reader.Absent == Absent));

    /// <summary>A number may have gained second names.</summary>
    private bool HasMembersOf(ValueShape other) => Members?.Length == other.Members?.Length
        && (Members ?? []).Select(PartsOf).Zip((other.Members ?? []).Select(PartsOf))
            .All(static pair => pair.First.All(pair.Second.Contains) || pair.Second.All(pair.First.Contains));

    public string Describe() =>
        Type + (Members is null ? "" : $" {{{string.Join(", ", Members)}}}") + (Detail is null ? "" : $" ({Detail})");

    private string? DescribeRole() => Role switch
    {
        PropertyRole.Calculated => "calculated",
        PropertyRole.GetOnly => "without a setter",
        PropertyRole.SetOnly => "never written",
        _ => IsStored ? "stored" : null,
    };
}
