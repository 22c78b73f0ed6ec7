namespace Synod.Client.Coordination;

/// <summary>How many candidates of an <see cref="OwnershipQueue"/> can own a name at the same time.</summary>
/// <param name="Holders">The number of owners.</param>
/// <param name="IsReader">Whether readers do not count each other.</param>
internal readonly record struct OwnershipMode(int Holders, bool IsReader = false)
{
    /// <summary>One owner: a lock, an election, or the writer of a reader-writer lock.</summary>
    public static readonly OwnershipMode Exclusive = new(1);

    /// <summary>A reader, which waits only for older writers.</summary>
    public static readonly OwnershipMode Reader = new(1, IsReader: true);
}
