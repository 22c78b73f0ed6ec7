using Synod.Engine.Groups;

namespace Synod.Engine.Lifecycle;

/// <summary>Identifies a store in a cluster. It is the same on every member.</summary>
/// <param name="Number">The number of the store in the shared links.</param>
/// <param name="Text">The name that operators see.</param>
/// <param name="HasLog">Whether the store is a group with a log. Otherwise it has no leader.</param>
internal sealed record StoreName(uint Number, string Text, bool HasLog)
{
    /// <summary>The key-value store, which is group 0. Every member has it, so it is in no catalogue.</summary>
    public static StoreName Keys { get; } = new(0, "keys", HasLog: true);

    /// <summary>The leaderless key-value store.</summary>
    public static StoreName Registers { get; } = new(SharedLinks.GroupsMax - 1, "registers", HasLog: false);

    /// <summary>The object store, with its metadata and its chunks.</summary>
    public static StoreName Objects { get; } = new(SharedLinks.GroupsMax - 2, "s3", HasLog: false);

    /// <inheritdoc/>
    public override string ToString() => Text;
}
