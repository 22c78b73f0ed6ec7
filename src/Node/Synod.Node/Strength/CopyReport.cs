using Synod.Engine.Lifecycle;
using Synod.Node.Stores;

namespace Synod.Node.Strength;

/// <summary>A store that can know of trouble although its copy is ready. Any thread may read it.</summary>
internal interface IStoreShortage
{
    /// <summary>Whether the copy takes no further data, because the disk lacks space.</summary>
    bool IsDiskFull { get; }

    /// <summary>The chunks that the last repair could not fetch.</summary>
    long MissingChunks => 0;

    /// <summary>The free bytes that it needs for new data; 0 if it writes until the disk is full.</summary>
    long FreeBytesMin => 0;

    /// <summary>Null if every voter keeps all of the store.</summary>
    ContentReport? Content => null;
}

/// <summary>What a member says about its copy of a store.</summary>
/// <param name="Store">The name of the store.</param>
/// <param name="Condition">See <see cref="StoreStatus"/>.</param>
/// <param name="Problem">What the copy lacks, or the free space of a full disk; empty if that is not known.</param>
/// <param name="IsDiskFull">See <see cref="IStoreShortage"/>.</param>
/// <param name="MissingChunks">Likewise.</param>
internal sealed record CopyReport(
    string Store, StoreCondition Condition, string Problem = "", bool IsDiskFull = false, long MissingChunks = 0)
{
    /// <summary>Stands for the reports of a member that is one of the <see cref="WaitingCopies"/>.</summary>
    public static IReadOnlyList<CopyReport> OfWaitingCopy { get; } = [new("", StoreCondition.Incomplete)];

    public StalledPart Stalled { get; init; }

    public bool IsSound => this is { Condition: StoreCondition.Ready, IsDiskFull: false, MissingChunks: 0 };

    public static CopyReport Of(StoreStatus status, IStoreShortage? shortage = null) => new(
        status.Store.Text, status.Condition, status.Problem, shortage?.IsDiskFull ?? false,
        shortage?.MissingChunks ?? 0);
}
