using System.Text.Json;
using System.Text.Json.Serialization;

namespace Synod.Embedding.Tests.Versions;

/// <summary>Each generic class below is one way to declare a property Value.</summary>
internal abstract class Form
{
    public int Edits { get; set; }
}

/// <summary>The application takes its Value for data of the row.</summary>
internal abstract class Showing : Form;

/// <summary>The application also gives it a Value.</summary>
internal abstract class Storing : Showing;

internal sealed class Settable<T> : Storing
{
    public T? Value { get; set; }
}

internal sealed class SettableWithInitializer<T> : Storing
{
    public T? Value { get; set; } = Initial<T>.Value;
}

internal sealed class Init<T> : Storing
{
    public T? Value { get; init; }
}

internal sealed class InitWithInitializer<T> : Storing
{
    public T? Value { get; init; } = Initial<T>.Value;
}

internal sealed class PrivateSet<T> : Storing
{
    public T? Value { get; private set; }
}

internal sealed class PrivateInit<T> : Storing
{
    public T? Value { get; private init; } = Initial<T>.Value;
}

internal sealed class Required<T> : Storing
{
    public required T Value { get; set; }
}

internal sealed class Parameter<T>(T value) : Storing
{
    public T Value { get; } = value;
}

internal sealed class OptionalParameter<T>(T? value = default) : Storing
{
    public T? Value { get; } = value;
}

internal sealed class Omitted<T> : Storing
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public T? Value { get; set; }
}

internal sealed class OmittedInit<T> : Storing
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public T? Value { get; init; }
}

internal sealed class Renamed<T> : Storing
{
    [JsonPropertyName("Amount")]
    public T? Value { get; set; }
}

[JsonNumberHandling(JsonNumberHandling.WriteAsString | JsonNumberHandling.AllowReadingFromString)]
internal sealed class Quoted<T> : Storing
{
    public T? Value { get; set; }
}

internal sealed class Unstable<T> : Storing
{
    public T? Value { get; set; }

    public Guid Id { get; set; } = Guid.NewGuid();
}

internal sealed class Grown<T> : Storing
{
    public T? Value { get; set; }

    public string Currency { get; init; } = "EUR";
}

internal sealed class Calculated<T> : Showing
{
    public T? Value => Edits < 0 ? default : Initial<T>.Value;
}

internal sealed class GetOnly<T> : Showing
{
    public T? Value { get; } = Initial<T>.Value;
}

internal sealed class NeverRead<T> : Showing
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenReading)]
    public T? Value { get; set; }
}

internal sealed class NeverWritten<T> : Form
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
    public T? Value { get; set; }
}

internal sealed class Ignored<T> : Form
{
    [JsonIgnore]
    public T? Value { get; set; }
}

internal sealed class IgnoredBesideRest<T> : Form
{
    [JsonIgnore]
    public T? Value { get; set; }

    [JsonExtensionData]
    public Dictionary<string, JsonElement>? Rest { get; set; }
}

internal sealed class Lacking<T> : Form;

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(Act))]
[JsonSerializable(typeof(Settable<int>))]
[JsonSerializable(typeof(SettableWithInitializer<int>))]
[JsonSerializable(typeof(Init<int>))]
[JsonSerializable(typeof(InitWithInitializer<int>))]
[JsonSerializable(typeof(PrivateSet<int>))]
[JsonSerializable(typeof(PrivateInit<int>))]
[JsonSerializable(typeof(Required<int>))]
[JsonSerializable(typeof(Parameter<int>))]
[JsonSerializable(typeof(OptionalParameter<int>))]
[JsonSerializable(typeof(Omitted<int>))]
[JsonSerializable(typeof(OmittedInit<int>))]
[JsonSerializable(typeof(Renamed<int>))]
[JsonSerializable(typeof(Quoted<int>))]
[JsonSerializable(typeof(Unstable<int>))]
[JsonSerializable(typeof(Grown<int>))]
[JsonSerializable(typeof(Calculated<int>))]
[JsonSerializable(typeof(GetOnly<int>))]
[JsonSerializable(typeof(NeverRead<int>))]
[JsonSerializable(typeof(NeverWritten<int>))]
[JsonSerializable(typeof(Ignored<int>))]
[JsonSerializable(typeof(IgnoredBesideRest<int>))]
[JsonSerializable(typeof(Lacking<int>))]
internal sealed partial class GeneratedForms : JsonSerializerContext;
