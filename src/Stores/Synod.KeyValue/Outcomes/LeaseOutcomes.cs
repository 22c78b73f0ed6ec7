namespace Synod.KeyValue.Outcomes;

/// <summary>A lease was granted.</summary>
internal sealed class LeaseGrantOutcome(long revision, long id, long ttlSeconds) : StoreOutcome(revision)
{
    /// <summary>The id of the lease.</summary>
    public long Id { get; } = id;

    /// <summary>The granted time to live in seconds. It can be longer than requested.</summary>
    public long TtlSeconds { get; } = ttlSeconds;
}

/// <summary>A lease was revoked and its keys were deleted.</summary>
internal sealed class LeaseRevokeOutcome(long revision) : StoreOutcome(revision);

/// <summary>A leader's command about the time of leases was executed.</summary>
internal sealed class LeaseUpkeepOutcome(long revision, int ended) : StoreOutcome(revision)
{
    /// <summary>The number of leases that ended.</summary>
    public int Ended { get; } = ended;
}
