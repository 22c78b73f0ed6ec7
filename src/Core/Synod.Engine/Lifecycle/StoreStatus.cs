namespace Synod.Engine.Lifecycle;

/// <summary>The condition of one member's copy of a store. The numbers are on the wire.</summary>
internal enum StoreCondition : byte
{
    /// <summary>The member does not run the store.</summary>
    Absent = 1,

    /// <summary>A fault has stopped the store on this member.</summary>
    Stopped = 2,

    /// <summary>The copy may lack writes from before the member's start, or it has no vote yet.</summary>
    Incomplete = 3,

    /// <summary>The copy is complete, but the store cannot serve now.</summary>
    Unavailable = 4,

    /// <summary>The copy is complete and votes, unless the member is meant to stay a learner.</summary>
    Ready = 5,
}

/// <summary>What a member knows about its copy of a store.</summary>
/// <param name="Store">The store.</param>
/// <param name="Condition">The condition of the copy.</param>
/// <param name="Problem">
/// What the copy lacks, as a phrase that follows the name of the store. Peers do not get it.
/// </param>
internal sealed record StoreStatus(StoreName Store, StoreCondition Condition, string Problem = "")
{
    /// <summary>The <see cref="WrittenUnder"/> of a removed store. A log has no other use for that number.</summary>
    private const ulong RemovedMark = 1;

    /// <summary>
    /// For a store without a log: the number of the newest <see cref="Membership.MemberList.Voters"/> of which a quorum
    /// is known to have all data.
    /// </summary>
    public ulong WrittenUnder { get; init; }

    /// <summary>For a store with a log: this copy has neither founded the log nor been admitted to it.</summary>
    public bool AwaitsFounding { get; init; }

    /// <summary>The member serves the store only to clients that have logged in.</summary>
    public bool NeedsLogin { get; init; }

    /// <summary>The member's program has removed this log. It keeps a copy only while other programs use it.</summary>
    internal bool IsRemoved => Store.HasLog && WrittenUnder == RemovedMark;

    /// <summary>The status of a store that a fault has stopped.</summary>
    public static StoreStatus Faulted(StoreName store) =>
        new(store, StoreCondition.Stopped, "stopped after a fault, which the log shows; restart this member");

    /// <summary>The status of a store that the cluster has, and that this member cannot run.</summary>
    public static StoreStatus Unsupported(StoreName store) => new(
        store, StoreCondition.Absent, "not configured on this member, which therefore keeps no copy of it");

    /// <summary>What a member without a copy reports for a removed log. No release counts that as data.</summary>
    internal static StoreStatus Deleted(StoreName store) =>
        new(store, StoreCondition.Absent) { AwaitsFounding = true, WrittenUnder = RemovedMark };

    /// <summary>This status, for a removed log of which the member still has a copy.</summary>
    internal StoreStatus AsRemoved() => this with { WrittenUnder = RemovedMark };

    /// <inheritdoc/>
    public override string ToString() => $"{Store}: {(Problem.Length > 0 ? Problem : "ready")}";
}
