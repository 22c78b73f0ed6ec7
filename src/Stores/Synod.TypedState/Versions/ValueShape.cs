using System.Text.Json.Serialization;
using Synod.Contracts.Typed;
using Synod.Primitives.Json;

namespace Synod.TypedState.Versions;

/// <summary>One place in the JSON of a type.</summary>
/// <remarks>
/// Only a stored shape from before the contract has another role than <see cref="PropertyRole.Stored"/>, or says what
/// is required, absent, omitted or derived. In format 6, it has only the first four values.
/// </remarks>
/// <param name="Path">Its <see cref="JsonPlace.Path"/>.</param>
/// <param name="Type">What it holds. It names no class of the application, because those may be renamed.</param>
/// <param name="IsRequired">Whether the serializer refuses a value without it.</param>
/// <param name="Members">For an enum, each number with its names.</param>
/// <param name="Role">That of its property. Nothing inside a property that is not stored is stored.</param>
/// <param name="Absent">What a value without it reads.</param>
/// <param name="IsOmitted">Whether null or 0 is left out.</param>
/// <param name="CanBeNull">Whether an omitted value is null, and not 0.</param>
/// <param name="Detail">What else two versions must agree on, such as the type of a dictionary's keys.</param>
/// <param name="IsDerived">Whether it has a setter, although its value comes only from other properties.</param>
internal sealed record ValueShape(
    string Path, string Type, bool IsRequired = false, string[]? Members = null,
    PropertyRole Role = PropertyRole.Unknown, Absence Absent = Absence.Zero, bool IsOmitted = false,
    bool CanBeNull = false, string? Detail = null, bool IsDerived = false)
{
    public const string Object = "object";
    public const string List = "list";
    public const string Map = "dictionary";
    public const string Converted = "converted";
    public const string NumberEnum = "enum";
    public const string Subtype = "subtype";
    public const string TextEnum = "enum as text";

    /// <summary>Begins the detail of a dictionary whose keys are no enum.</summary>
    public const string PlainKeys = "keys of ";

    /// <summary>Precedes the names of an enum in the detail of a dictionary with such keys.</summary>
    public const string EnumKeys = "keys ";

    /// <summary>Precedes the name of the discriminator in the detail of an object.</summary>
    public const string SubtypesIn = "subtypes in ";

    /// <summary>The JSON that an object without it reads.</summary>
    public string? Default { get; init; }

    /// <summary>Whether its default is that of a struct or a number, which a serializer can omit.</summary>
    public bool IsDefaultZero { get; init; }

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

    /// <summary>The class and the property that declare it, or the class of a row. It is not stored.</summary>
    internal (Type Owner, string? Name)? Source { get; init; }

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

    public string Describe() =>
        Type + (Members is null ? "" : $" {{{string.Join(", ", Members)}}}") + (Detail is null ? "" : $" ({Detail})");
}
