using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Synod.Client;

namespace Synod;

/// <summary>The calls of <see cref="IRegisters"/> for values that are stored as JSON. They use no reflection.</summary>
public static class JsonRegisterExtensions
{
    /// <summary>Like <see cref="IRegisters.GetAsync"/>.</summary>
    /// <exception cref="JsonException">The stored value does not have this type.</exception>
    public static async Task<Versioned<T>?> GetAsync<T>(
        this IRegisters registers, string key, JsonTypeInfo<T> type, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(registers);
        var found = await registers.GetAsync(key, cancellationToken).ConfigureAwait(false);
        return found is null ? null : new Versioned<T>(Read(found.Value, type), found.Version);
    }

    /// <summary>Like <see cref="IRegisters.PutAsync"/>.</summary>
    public static Task<ChangeResult> PutAsync<T>(
        this IRegisters registers, string key, T value, JsonTypeInfo<T> type, TimeSpan? timeToLive = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(registers);
        return registers.PutAsync(key, Write(value, type), timeToLive, cancellationToken);
    }

    /// <summary>Like <see cref="IRegisters.CompareAndSetAsync"/>.</summary>
    public static Task<ChangeResult> CompareAndSetAsync<T>(
        this IRegisters registers, string key, long expectedVersion, T value, JsonTypeInfo<T> type,
        TimeSpan? timeToLive = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(registers);
        return registers.CompareAndSetAsync(key, expectedVersion, Write(value, type), timeToLive, cancellationToken);
    }

    /// <summary>
    /// Like <see cref="IRegisters.UpdateAsync"/>. If the key does not exist, the function gets the default of the type,
    /// such as null or 0. Each run gets an object of its own.
    /// </summary>
    /// <exception cref="JsonException">The stored value does not have this type. Nothing has changed.</exception>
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
            result = update(stored is { } present ? Read(present, type) : default);
            return Write(result, type);
        }
    }

    private static T Read<T>(StoredValue value, JsonTypeInfo<T> type) =>
        JsonSerializer.Deserialize(value.Bytes.Span, type)!;

    private static StoredValue Write<T>(T value, JsonTypeInfo<T> type) =>
        JsonSerializer.SerializeToUtf8Bytes(value, type);
}
