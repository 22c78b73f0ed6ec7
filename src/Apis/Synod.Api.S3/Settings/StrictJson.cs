using System.Text.Json;
using Synod.Api.S3.Protocol;

namespace Synod.Api.S3.Settings;

/// <summary>Reads the policy of a bucket or of a form.</summary>
internal static class StrictJson
{
    private static readonly JsonDocumentOptions Options = new() { AllowDuplicateProperties = false, MaxDepth = 8 };

    /// <summary>The function throws <see cref="JsonException"/> for a part that it does not understand.</summary>
    public static T Read<T>(string text, string errorCode, Func<JsonElement, T> read, bool allowsLastComma = false)
    {
        try
        {
            using var document = JsonDocument.Parse(
                text.TrimStart('\uFEFF'), Options with { AllowTrailingCommas = allowsLastComma });
            return read(document.RootElement);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // The second exception means that a value has another type.
            throw new S3Exception(400, errorCode, $"The policy is refused: {e.Message}");
        }
    }

    /// <summary>Checks that an object has no properties other than these.</summary>
    public static JsonElement Only(this JsonElement value, params string[] names) =>
        value.EnumerateObject().Select(static property => property.Name).Except(names).FirstOrDefault() is { } other
            ? throw new JsonException($"Synod does not support \"{other}\" here, but only {string.Join(", ", names)}.")
            : value;

    public static JsonElement Needed(this JsonElement value, string name) =>
        value.TryGetProperty(name, out var found) ? found : throw new JsonException($"\"{name}\" is missing.");

    public static string Text(this JsonElement value) =>
        value.GetString() ?? throw new JsonException("null is no text.");

    /// <summary>One value stands for a list of it.</summary>
    public static JsonElement[] Items(this JsonElement value) =>
        value.ValueKind != JsonValueKind.Array ? [value]
        : value.GetArrayLength() > 0 ? [.. value.EnumerateArray()]
        : throw new JsonException("A list is empty.");
}
