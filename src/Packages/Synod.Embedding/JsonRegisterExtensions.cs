using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Synod.Client;
using Synod.Leaderless;

namespace Synod;

/// <summary>The calls of <see cref="IRegisters"/> for values that are stored as JSON. They use no reflection.</summary>
public static class JsonRegisterExtensions
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> s_strict = [];

    /// <summary>Like <see cref="IRegisters.GetAsync"/>.</summary>
    /// <exception cref="JsonException">The stored value does not have this type.</exception>
    public static async Task<Versioned<T>?> GetAsync<T>(
        this IRegisters registers, string key, JsonTypeInfo<T> type, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(registers);
        var found = await registers.GetAsync(key, cancellationToken).ConfigureAwait(false);
        return found is null ? null : new Versioned<T>(Read(key, found.Value, type), found.Version);
    }

    /// <summary>Like <see cref="IRegisters.PutAsync"/>.</summary>
    public static Task<Done> PutAsync<T>(
        this IRegisters registers, string key, T value, JsonTypeInfo<T> type, TimeSpan? timeToLive = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(registers);
        return registers.PutAsync(key, Write(value, type), timeToLive, cancellationToken);
    }

    /// <summary>Like <see cref="IRegisters.CompareAndSetAsync"/>. It first reads the value to replace.</summary>
    /// <exception cref="JsonException">
    /// The stored value does not have this type, or has a property that the change would lose. Nothing has changed.
    /// </exception>
    public static async Task<ChangeResult> CompareAndSetAsync<T>(
        this IRegisters registers, string key, long expectedVersion, T value, JsonTypeInfo<T> type,
        TimeSpan? timeToLive = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(registers);
        var written = Write(value, type);
        if (expectedVersion > 0)
        {
            var present = await registers.GetAsync(key, cancellationToken).ConfigureAwait(false);
            if (present?.Version != expectedVersion)
            {
                return CallResults.ConflictOf(key, present?.Value ?? default(StoredValue), present?.Version ?? 0);
            }
            ReadWhole(key, present.Value, type);
        }
        return await registers.CompareAndSetAsync(key, expectedVersion, written, timeToLive, cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Like <see cref="IRegisters.UpdateAsync"/>. If the key does not exist, the function gets the default of the type,
    /// such as null or 0. Each run gets an object of its own.
    /// </summary>
    /// <exception cref="JsonException">
    /// The stored value does not have this type, or has a property that the update would lose. Nothing has changed.
    /// </exception>
    public static async Task<T> UpdateAsync<T>(
        this IRegisters registers, string key, Func<T?, T> update, JsonTypeInfo<T> type, TimeSpan? timeToLive = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(registers);
        ArgumentNullException.ThrowIfNull(update);
        T result = default!;
        await registers.UpdateAsync(key, Run, timeToLive, cancellationToken).ConfigureAwait(false);
        return result;

        StoredValue Run(StoredValue? stored)
        {
            result = update(stored is { } present ? ReadWhole(key, present, type) : default);
            return Write(result, type);
        }
    }

    private static T Read<T>(string key, StoredValue value, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(value.Bytes.Span, type)!;
        }
        catch (JsonException e)
        {
            throw Explain(e, $"The register {key} holds no {typeof(T).Name}: {e.Message}");
        }
    }

    /// <summary>Otherwise an older version of an application would delete what a newer one has stored.</summary>
    private static T ReadWhole<T>(string key, StoredValue value, JsonTypeInfo<T> type)
    {
        var result = Read(key, value, type);
        var strict = s_strict.GetValue(type.Options, static options =>
            new(options) { UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow });
        strict.MakeReadOnly();
        try
        {
            JsonSerializer.Deserialize(value.Bytes.Span, strict.GetTypeInfo<T>());
            return result;
        }
        catch (JsonException e)
        {
            throw Explain(e, $"The register {key} was not updated, because it would lose {e.Path}. To keep unknown "
                + "properties, give their type a [JsonExtensionData]. To drop them, give it "
                + "[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Skip)].");
        }
    }

    private static JsonException Explain(JsonException cause, string message) =>
        new(message, cause.Path, cause.LineNumber, cause.BytePositionInLine, cause);

    private static StoredValue Write<T>(T value, JsonTypeInfo<T> type) =>
        JsonSerializer.SerializeToUtf8Bytes(value, type);
}
