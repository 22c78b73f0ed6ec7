using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.TypedState.Tests.Values;

// The classes from which RandomRows builds types. Some lose data, so the contract must refuse them or their values.
internal sealed record Open<T>(T Value, string? Note) : OpenRecord;

internal readonly record struct Closed<T>(T Value);

internal sealed class Settable<T>
{
    public T? Value { get; private set; }
}

internal sealed record QuotedValue<T>([property: JsonNumberHandling(JsonNumberHandling.WriteAsString)] T Value);

[JsonNumberHandling(JsonNumberHandling.WriteAsString)]
internal sealed record QuotedOwner<T>(T Value);

internal sealed record Omitted<T>([property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] T Value);

internal sealed record Unread<T>([property: JsonIgnore(Condition = JsonIgnoreCondition.WhenReading)] T Value);

internal sealed record Unwritten<T>([property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)] T Value);

internal record Inherited<T>(T Value);

internal sealed record Derived<T>(T Value, int More) : Inherited<T>(Value);

internal class Hidden<T>
{
    public T? Value { get; init; }
}

internal sealed class Hider<T> : Hidden<T>
{
    public new T? Value { get; init; }
}

internal sealed class Secretive<T>
{
    internal T? Value { get; init; }
}

/// <summary>Each read would add another item.</summary>
internal sealed class Prefilled<T> : List<T?>
{
    public Prefilled() => Add(default);
}

internal sealed class OrdinalSet() : SortedSet<string>(StringComparer.Ordinal);

[Flags]
internal enum Rights { None = 0, Read = 1, Write = 2 }

[JsonConverter(typeof(JsonStringEnumConverter<Mood>))]
internal enum Mood { Calm, Busy }
