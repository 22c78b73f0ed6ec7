using System.Linq.Expressions;
using System.Runtime.CompilerServices;
using Synod.Objects.Client.Collections;
using Synod.Objects.Client.Indexes;
using Synod.Objects.Client.Records;
using Synod.Objects.Client.Sessions;

namespace Synod.Objects.Client;

/// <summary>
/// A set of objects of any size, without an order. Properties with the attribute <see cref="IndexedAttribute"/> have
/// indexes, which always fit the objects, however these are changed.
/// </summary>
/// <typeparam name="T">The class of the objects.</typeparam>
[StoredReference]
public sealed class PersistentSet<T> : IAsyncEnumerable<T>, IStoredReference<PersistentSet<T>>
    where T : class
{
    private readonly Tracked _content;

    /// <summary>Creates an empty set.</summary>
    public PersistentSet()
        : this(Tracked.Of(new SetContent { Members = Tree<long, Tracked>.CreateRoot(), Indexes = CreateIndexes() }))
    {
    }

    private PersistentSet(Tracked content) => _content = content;

    Tracked IStoredReference<PersistentSet<T>>.Target => _content;

    /// <summary>Adds an object.</summary>
    /// <returns>False if the set has contained it.</returns>
    public async Task<bool> AddAsync(T item, CancellationToken cancellationToken = default)
    {
        var content = await LoadContentAsync(cancellationToken).ConfigureAwait(false);
        var member = Tracked.Of(item, typeof(T));
        if (_content.Current.Session is { IsEnded: false } session)
        {
            member = session.Adopt(member); // So that queries see changes of its properties.
        }
        if (MembershipOf(member) is not null)
        {
            return false;
        }
        // Random ids, because transactions that add to the same part of the set would conflict.
        var membership = new Membership(_content.Current, Random.Shared.NextInt64(), []);
        member.Memberships.Add(membership);
        await TreeOf(content).SetAsync(membership.Id, member, cancellationToken).ConfigureAwait(false);
        await membership.RefreshAsync(member, cancellationToken).ConfigureAwait(false);
        return true;
    }

    /// <summary>Removes an object.</summary>
    /// <returns>Whether the set has contained it.</returns>
    public async Task<bool> RemoveAsync(T item, CancellationToken cancellationToken = default)
    {
        var content = await LoadContentAsync(cancellationToken).ConfigureAwait(false);
        var member = Tracked.Of(item);
        if (MembershipOf(member) is not { } membership)
        {
            return false;
        }
        member.Memberships.Remove(membership);
        content.DropIndexesUnknownTo(member);
        await TreeOf(content).RemoveAsync(membership.Id, cancellationToken).ConfigureAwait(false);
        await membership.RemoveAsync(content, member, cancellationToken).ConfigureAwait(false);
        return true;
    }

    /// <summary>Whether the set contains an object.</summary>
    public bool Contains(T item) => MembershipOf(Tracked.Of(item)) is not null;

    /// <summary>
    /// Returns the objects that match a condition. If it compares an indexed property with a value (<c>==</c>,
    /// <c>&lt;</c>, <c>&lt;=</c>, <c>&gt;</c>, <c>&gt;=</c>), alone or before or after <c>&amp;&amp;</c>, only the
    /// objects in that part of the index are loaded; otherwise all objects of the set.
    /// </summary>
    /// <param name="condition">The condition.</param>
    /// <param name="cancellationToken">Ends the wait for servers.</param>
    public async IAsyncEnumerable<T> Where(
        Expression<Func<T, bool>> condition, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(condition);
        var content = await LoadContentAsync(cancellationToken).ConfigureAwait(false);
        var members = MembersOf(content, cancellationToken);
        if (_content.Current.Session is { } session)
        {
            await session.RefreshIndexesAsync(cancellationToken).ConfigureAwait(false);
            var properties = PropertyIndex.Of(typeof(T));
            var usable = properties.Where(pair => content.Indexes.ContainsKey(pair.Key)).ToDictionary();
            if (IndexPlan.Find(condition, usable) is { } plan)
            {
                members = properties[plan.Property].FindAsync(
                    content.Indexes[plan.Property], plan.From, plan.To, cancellationToken);
            }
        }
        var isMatch = condition.Compile(preferInterpretation: true);
        await foreach (var item in members
            .LoadAsync(member => member.LoadAsync<T>(cancellationToken), cancellationToken).ConfigureAwait(false))
        {
            if (isMatch(item))
            {
                yield return item;
            }
        }
    }

    /// <summary>Counts the objects, without loading them.</summary>
    public async Task<long> CountAsync(CancellationToken cancellationToken = default)
    {
        var content = await LoadContentAsync(cancellationToken).ConfigureAwait(false);
        var count = 0L;
        await foreach (var part in MembersOf(content, cancellationToken).ConfigureAwait(false))
        {
            count += part.Count;
        }
        return count;
    }

    /// <summary>
    /// Creates all indexes again. Call it once after another property of the class got the attribute
    /// <see cref="IndexedAttribute"/>; until then, queries do not use that index.
    /// </summary>
    public async Task RebuildIndexesAsync(CancellationToken cancellationToken = default)
    {
        var content = await LoadContentAsync(cancellationToken).ConfigureAwait(false);
        content.Indexes = CreateIndexes();
        await foreach (var part in MembersOf(content, cancellationToken).ConfigureAwait(false))
        {
            foreach (var member in part)
            {
                await member.LoadAsync<T>(cancellationToken).ConfigureAwait(false);
                var membership = new Membership(_content.Current, MembershipOf(member)!.Id, []);
                member.Memberships[member.Memberships.IndexOf(MembershipOf(member)!)] = membership;
                await membership.RefreshAsync(member, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns all objects.</summary>
    public async IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default)
    {
        var content = await LoadContentAsync(cancellationToken).ConfigureAwait(false);
        await foreach (var item in MembersOf(content, cancellationToken)
            .LoadAsync(member => member.LoadAsync<T>(cancellationToken), cancellationToken).ConfigureAwait(false))
        {
            yield return item;
        }
    }

    static PersistentSet<T> IStoredReference<PersistentSet<T>>.To(Tracked target) => new(target);

    private static Dictionary<string, Tracked> CreateIndexes() =>
        PropertyIndex.Of(typeof(T)).ToDictionary(static pair => pair.Key, static pair => pair.Value.Create());

    private static Tree<long, Tracked> TreeOf(SetContent content) => new(content.Members);

    private static IAsyncEnumerable<IReadOnlyList<Tracked>> MembersOf(
        SetContent content, CancellationToken cancellationToken) =>
        TreeOf(content).ScanAsync(default, default, cancellationToken)
            .Select(static part => (IReadOnlyList<Tracked>)[.. part.Select(static entry => entry.Value)]);

    private Task<SetContent> LoadContentAsync(CancellationToken cancellationToken) =>
        _content.LoadAsync<SetContent>(cancellationToken);

    private Membership? MembershipOf(Tracked member) =>
        member.Memberships.Find(membership => membership.Set.Current == _content.Current);
}
