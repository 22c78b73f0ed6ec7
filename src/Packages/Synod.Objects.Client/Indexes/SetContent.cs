using Synod.Objects.Client.Sessions;

namespace Synod.Objects.Client.Indexes;

/// <summary>The stored part of a <see cref="PersistentSet{T}"/>.</summary>
internal sealed class SetContent
{
    /// <summary>The tree of all members by their ids.</summary>
    public required Tracked Members { get; set; }

    /// <summary>The trees of the indexes by the names of the properties.</summary>
    public required Dictionary<string, Tracked> Indexes { get; set; }

    /// <summary>
    /// Drops the indexes that the class of a changed member does not have, because this program cannot keep them up to
    /// date. Otherwise the queries of a newer program would miss the change.
    /// </summary>
    /// <returns>Whether there were any.</returns>
    public bool DropIndexesUnknownTo(Tracked member)
    {
        var unknown = Indexes.Keys.Except(PropertyIndex.Of(member.Value!.GetType()).Keys).ToList();
        unknown.ForEach(name => Indexes.Remove(name));
        return unknown.Count > 0;
    }
}

/// <summary>An object is in a set. Its record says so, because its properties can be changed without the set.</summary>
/// <param name="set">The set.</param>
/// <param name="id">The id of the object in the set.</param>
/// <param name="keys">The values of the indexed properties that are in the indexes.</param>
internal sealed class Membership(Tracked set, long id, Dictionary<string, object?> keys)
{
    /// <summary>The set.</summary>
    public Tracked Set => set;

    /// <summary>The id of the object in the set.</summary>
    public long Id => id;

    /// <summary>Brings the indexes up to date with the properties of the object.</summary>
    /// <returns>Whether an index has changed.</returns>
    public async Task<bool> RefreshAsync(Tracked member, CancellationToken cancellationToken)
    {
        var present = PropertyIndex.KeysOf(member.Value!);
        if (present.All(pair => Equals(pair.Value, keys.GetValueOrDefault(pair.Key))))
        {
            return false;
        }
        if (await set.TryLoadAsync(typeof(SetContent), cancellationToken).ConfigureAwait(false) is SetContent content)
        {
            await ReplaceAsync(content, member, present, cancellationToken).ConfigureAwait(false);
        }
        keys = present;
        return true;
    }

    /// <summary>Removes the object from all indexes.</summary>
    public Task RemoveAsync(SetContent content, Tracked member, CancellationToken cancellationToken) =>
        ReplaceAsync(content, member, [], cancellationToken);

    private async Task ReplaceAsync(
        SetContent content, Tracked member, Dictionary<string, object?> present, CancellationToken cancellationToken)
    {
        var properties = PropertyIndex.Of(member.Value!.GetType());
        foreach (var (name, index) in content.Indexes)
        {
            var (before, now) = (keys.GetValueOrDefault(name), present.GetValueOrDefault(name));
            if (Equals(before, now) || !properties.TryGetValue(name, out var property))
            {
                continue;
            }
            if (before is not null)
            {
                await property.RemoveAsync(index, before, id, cancellationToken).ConfigureAwait(false);
            }
            if (now is not null)
            {
                await property.AddAsync(index, now, id, member, cancellationToken).ConfigureAwait(false);
            }
        }
    }
}
