using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Synod.Contracts.Typed;
using Synod.TypedState.Json;
using Synod.TypedState.Versions;

namespace Synod.TypedState.RequestIds;

/// <summary>
/// The exception of a command, in the place of its answer. A repetition gets a copy with the same class, message and
/// fields. Where such a copy cannot be made, it gets a <see cref="RequestRefusedException"/> with the message.
/// </summary>
/// <param name="Class">The class of the exception, with its assembly.</param>
/// <param name="Message">Its <see cref="Exception.Message"/>.</param>
/// <param name="Given">The message that its constructor has passed on, to which a class can add.</param>
/// <param name="Fields">Those of its subclasses; null if JSON cannot hold them.</param>
internal sealed record KeptRefusal(string Class, string Message, string? Given, KeptField[]? Fields)
{
    /// <summary>No JSON begins with it.</summary>
    private const byte Mark = (byte)'!';

    private const int BytesMax = 16 << 10;

    /// <summary>A character takes up to six bytes in JSON.</summary>
    private const int ShortMessageLength = BytesMax / 8;

    private const string Trimmed = "Without the class or a field, the repetition gets a RequestRefusedException.";

    public static byte[] Write(Exception error, StateJson json)
    {
        var kept = new KeptRefusal(NameOf(error.GetType()), error.Message, GivenMessage(error), FieldsOf(error, json));
        var bytes = ShapeJson.RowOf(kept).Json;
        if (bytes.Length > BytesMax)
        {
            var message = kept.Message[..Math.Min(kept.Message.Length, ShortMessageLength)];
            bytes = ShapeJson.RowOf(new KeptRefusal(kept.Class, message, null, null)).Json;
        }
        return [Mark, .. bytes];
    }

    /// <summary>Null if the bytes are an answer.</summary>
    public static Exception? Read(byte[] stored, string requestId, StateJson json)
    {
        if (stored is not [Mark, ..])
        {
            return null;
        }
        var kept = JsonSerializer.Deserialize(stored.AsSpan(1), ShapeJson.Default.KeptRefusal)!;
        return kept.CopyFor(json)
            ?? new RequestRefusedException(requestId, $"{kept.Class.Split(',', '[')[0]}: {kept.Message}");
    }

    /// <summary>A constructor could take its text for something else, such as the name of a card.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_message")]
    private static extern ref string? GivenMessage(Exception error);

    private static string NameOf(Type type) => $"{type.FullName}, {type.Assembly.GetName().Name}";

    [UnconditionalSuppressMessage("Trimming", "IL2057", Justification = Trimmed)]
    private static Type? TypeNamed(string name) => Type.GetType(name, throwOnError: false);

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimmed)]
    private static FieldInfo[] DeclaredFieldsOf(Type type) => type == typeof(Exception)
        ? []
        : [.. type.GetFields(StateJson.DeclaredFields), .. DeclaredFieldsOf(type.BaseType!)];

    private static KeptField[]? FieldsOf(Exception error, StateJson json)
    {
        try
        {
            return Array.ConvertAll(DeclaredFieldsOf(error.GetType()), field => field.GetValue(error) is { } value
                ? new KeptField(field.Name, NameOf(value.GetType()), TextOf(value))
                : new KeptField(field.Name, null, null));
        }
        catch (Exception e) when (e is InvalidOperationException or NotSupportedException)
        {
            return null; // The repetition gets the message.
        }

        string TextOf(object value) => value is Enum ? $"{value}"
            : Encoding.UTF8.GetString(json.Verified(json.Write(value, value.GetType()), value.GetType()));
    }

    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = Trimmed)]
    private Exception? CopyFor(StateJson json)
    {
        if (Fields is null || TypeNamed(Class) is not { IsAbstract: false } type
            || !type.IsAssignableTo(typeof(Exception)))
        {
            return null;
        }
        var fields = DeclaredFieldsOf(type);
        if (!fields.Select(static field => field.Name).SequenceEqual(Fields.Select(static field => field.Name)))
        {
            return null;
        }
        try
        {
            var copy = (Exception)RuntimeHelpers.GetUninitializedObject(type);
            GivenMessage(copy) = Given;
            foreach (var (field, kept) in fields.Zip(Fields))
            {
                field.SetValue(copy, ValueOf(kept, json));
            }
            return copy.Message == Message ? copy : null;
        }
        catch (Exception e) when (e is StateFormatException or ArgumentException or NotSupportedException)
        {
            return null; // Another version has changed the type of a field. The repetition gets the message.
        }
    }

    private static object? ValueOf(KeptField kept, StateJson json)
    {
        if (kept is not { Type: { } name, Value: { } text })
        {
            return null;
        }
        var type = TypeNamed(name) ?? throw new StateFormatException($"{name} no longer exists.");
        return type.IsEnum ? Enum.Parse(type, text) : json.Read(Encoding.UTF8.GetBytes(text), type);
    }
}

/// <param name="Name">The name of the field.</param>
/// <param name="Type">The type of its value; null for null.</param>
/// <param name="Value">The JSON of the value, or the name of a member of an enum.</param>
internal sealed record KeptField(string Name, string? Type, string? Value);
