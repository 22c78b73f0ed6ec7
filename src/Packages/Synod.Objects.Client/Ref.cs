using System.Diagnostics.CodeAnalysis;
using Synod.Objects.Client.Records;
using Synod.Objects.Client.Sessions;

namespace Synod.Objects.Client;

/// <summary>
/// A reference to an object that is stored by itself. It is loaded on demand. Assign the object itself:
/// <c>order.Customer = customer</c>.
/// </summary>
/// <typeparam name="T">The class of the object.</typeparam>
[StoredReference]
public sealed class Ref<T> : IStoredReference<Ref<T>>
    where T : class
{
    private readonly Tracked _target;

    /// <summary>Creates a reference to an object.</summary>
    public Ref(T value)
    {
        ArgumentNullException.ThrowIfNull(value);
        _target = Tracked.Of(value, typeof(T));
    }

    private Ref(Tracked target) => _target = target;

    /// <summary>Whether the object is in memory.</summary>
    public bool IsLoaded => _target.Value is not null;

    /// <summary>The object, after it was loaded in this transaction.</summary>
    /// <exception cref="InvalidOperationException">It was not loaded.</exception>
    public T Value => (T?)_target.Value
        ?? throw new InvalidOperationException($"The {typeof(T).Name} is not loaded. Await LoadAsync() first.");

    Tracked IStoredReference<Ref<T>>.Target => _target;

    /// <summary>
    /// Returns the object, and loads it if necessary. Within a transaction it is always the same instance.
    /// </summary>
    /// <exception cref="InvalidOperationException">The transaction has ended.</exception>
    public Task<T> LoadAsync(CancellationToken cancellationToken = default) => _target.LoadAsync<T>(cancellationToken);

    /// <summary>Creates a reference to an object.</summary>
    [return: NotNullIfNotNull(nameof(value))]
    public static implicit operator Ref<T>?(T? value) => value is null ? null : new Ref<T>(value);

    static Ref<T> IStoredReference<Ref<T>>.To(Tracked target) => new(target);
}
