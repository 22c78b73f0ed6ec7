namespace Synod.Hosting.Backup;

/// <summary>What a backup holds.</summary>
/// <param name="Began">
/// When it began, by the clock of its member. It has all writes that were acknowledged before.
/// </param>
/// <param name="Member">The name of the member that wrote it.</param>
/// <param name="Stores">All stores of the cluster, the keys first.</param>
public sealed record BackupSummary(DateTimeOffset Began, string Member, IReadOnlyList<SavedStore> Stores)
{
    /// <summary>What the operator must still know, such as the objects that lack content; usually null.</summary>
    public string? Warning { get; init; }

    /// <summary>The backup and its stores in one line.</summary>
    public override string ToString() =>
        $"backup of {Began:u} from {Member}: {string.Join(", ", Stores.Select(static store => store.Name))}";
}

/// <summary>One store in a backup.</summary>
/// <param name="Name">The name of the store.</param>
/// <param name="Content">What it holds, in a few words.</param>
/// <param name="Bytes">The length of its part.</param>
public sealed record SavedStore(string Name, string Content, long Bytes);

/// <summary>How far a backup was read.</summary>
/// <param name="Store">The name of the present store.</param>
/// <param name="Bytes">The bytes of the backup so far.</param>
/// <param name="BytesEstimated">
/// The length of the whole backup, as its member has estimated it at the beginning.
/// </param>
internal readonly record struct BackupProgress(string Store, long Bytes, long BytesEstimated);
