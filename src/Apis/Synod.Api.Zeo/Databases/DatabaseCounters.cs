namespace Synod.Api.Zeo.Databases;

internal enum Counted
{
    Loads,
    Stores,
    Commits,

    /// <summary>Transactions that have ended without a commit, also those that the cluster has refused.</summary>
    Aborts,
    Conflicts,

    /// <summary>Conflicts that the clients have merged.</summary>
    Resolved,
}

/// <summary>What the clients of this node have done with a database. Monitoring tools of ZEO read these numbers.</summary>
internal sealed class DatabaseCounters
{
    private readonly long[] _counts = new long[(int)Counted.Resolved + 1];

    public DateTime Start { get; } = DateTime.UtcNow;

    public long this[Counted what] => Interlocked.Read(ref _counts[(int)what]);

    public void Add(Counted what, int count = 1) => Interlocked.Add(ref _counts[(int)what], count);
}
