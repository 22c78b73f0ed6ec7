using System.Runtime.CompilerServices;
using Synod.Objects.Client.Indexes;
using Synod.Objects.Client.Records;

namespace Synod.Objects.Client.Sessions;

/// <summary>
/// An object that has, or will get, a record of its own. Objects of the program are plain, so what the store knows
/// about them is here.
/// </summary>
[StoredReference]
internal sealed class Tracked : IStoredReference<Tracked>
{
    private static readonly ConditionalWeakTable<object, Tracked> All = [];

    /// <summary>Creates an object that is in the database.</summary>
    public Tracked(Session session, ulong oid) => (Session, Oid) = (session, oid);

    private Tracked(object value) => Value = value;

    /// <summary>The transaction of the object; null for a new object that no stored one refers to yet.</summary>
    public Session? Session { get; set; }

    /// <summary>Its number in the database; null if it has none yet.</summary>
    public ulong? Oid { get; set; }

    /// <summary>The object of the program; null if it is not loaded.</summary>
    public object? Value { get; private set; }

    /// <summary>Its record in the database; null if it is not loaded, or new.</summary>
    public ObjectRecord? Stored { get; set; }

    /// <summary>The references with which <see cref="Stored"/> was read.</summary>
    public ReferenceList? StoredReferences { get; set; }

    /// <summary>The transaction that has written the record; 0 for a new object.</summary>
    public ulong Tid { get; set; }

    /// <summary>The sets that contain the object.</summary>
    public List<Membership> Memberships { get; } = [];

    /// <summary>
    /// What is known about the object now, after the transaction that has created it may have failed.
    /// </summary>
    public Tracked Current => Value is null ? this : Of(Value);

    Tracked IStoredReference<Tracked>.Target => this;

    static Tracked IStoredReference<Tracked>.To(Tracked target) => target;

    /// <summary>Returns what is known about an object of the program.</summary>
    public static Tracked Of(object value)
    {
        var tracked = All.GetValue(value, static value => new Tracked(value));
        if (tracked is { Stored: null, Session: { IsEnded: true, IsCommitted: false } })
        {
            // It was new in a transaction that failed, so it is still new, as are the sets that were created with it.
            var again = new Tracked(value);
            again.Memberships.AddRange(tracked.Memberships.Where(static each => each.Set.Stored is null));
            All.AddOrUpdate(value, again);
            return again;
        }
        return tracked;
    }

    /// <summary>Returns null for an object that no store has seen.</summary>
    public static Tracked? Find(object value) => All.TryGetValue(value, out var tracked) ? tracked : null;

    /// <summary>Returns what is known about an object to which a property of a class refers.</summary>
    /// <exception cref="ArgumentException">The object could not be loaded through such a property.</exception>
    public static Tracked Of(object value, Type reference)
    {
        ObjectJson.CheckReference(reference, value.GetType());
        return Of(value);
    }

    /// <summary>The object was loaded.</summary>
    public void Take(object value)
    {
        Value = value;
        All.Add(value, this);
    }

    /// <summary>Returns the object, and loads it if necessary.</summary>
    public async Task<T> LoadAsync<T>(CancellationToken cancellationToken)
        where T : class => (T)await LoadAsync(typeof(T), cancellationToken).ConfigureAwait(false);

    /// <summary>Returns the object, and loads it if necessary.</summary>
    /// <param name="type">Its class, or the class of the reference to it.</param>
    /// <param name="cancellationToken">Ends the wait for servers.</param>
    public async ValueTask<object> LoadAsync(Type type, CancellationToken cancellationToken) =>
        await TryLoadAsync(type, cancellationToken).ConfigureAwait(false) ?? throw new ObjectStoreException(
            $"A {type.Name} is missing. The transaction took so long that packing has removed its state.");

    /// <summary>Returns the object, or null if it does not exist any more.</summary>
    public async ValueTask<object?> TryLoadAsync(Type type, CancellationToken cancellationToken)
    {
        var value = Value ?? await Session!.TryLoadAsync(this, type, cancellationToken).ConfigureAwait(false);
        return value is null || type.IsInstanceOfType(value) ? value
            : throw new ObjectStoreException($"A reference to a {type} leads to a {value.GetType()}.");
    }
}
