namespace Synod.Engine.Lifecycle;

/// <summary>Decides whether a node's copy of the object store is ready. Any thread may use it.</summary>
/// <param name="metadata">The registers of the object store.</param>
internal sealed class ChunkCopy(RegisterCopy metadata)
{
    private ulong _writtenUnder;

    /// <summary>The newest configuration in which every chunk is known to be on a quorum.</summary>
    public ulong WrittenUnder
    {
        get => Volatile.Read(ref _writtenUnder);
        set => Volatile.Write(ref _writtenUnder, value);
    }

    /// <summary>Whether the node gets chunks also as a learner.</summary>
    internal Func<bool> HasShare { get; init; } = static () => false;

    /// <summary>Whether the node is not ready before a pass has found all chunks.</summary>
    /// <param name="hasCaughtUp">Whether a pass has done so since the start.</param>
    public bool AwaitsChunks(bool hasCaughtUp) => !hasCaughtUp && (metadata.IsWanted || HasShare());

    /// <summary>
    /// Whether a voter that starts with a full disk is not ready yet. A rolling restart would otherwise stop a voter
    /// that uploads need. If they fail anyway, the node is ready, so that clients can read and delete.
    /// </summary>
    /// <param name="voters">All voters.</param>
    /// <param name="full">Those with a full disk, including this one.</param>
    internal static bool AwaitsRoom(int voters, int full) => voters - full > voters / 2;

    /// <summary>The present status.</summary>
    /// <param name="registers">The status of the metadata.</param>
    /// <param name="hasCaughtUp">See <see cref="AwaitsChunks"/>.</param>
    /// <param name="missing">The chunks that the last pass could not repair.</param>
    /// <param name="fetched">The chunks that the passes have fetched.</param>
    public StoreStatus Check(StoreStatus registers, bool hasCaughtUp, long missing, long fetched)
    {
        var status = registers.Condition != StoreCondition.Ready || !AwaitsChunks(hasCaughtUp) ? registers : new(
            registers.Store, StoreCondition.Incomplete,
            missing > 0
                ? $"lacks {missing} chunks that no reachable member has, or that this disk cannot take"
                : $"compares its chunks with the objects; {fetched} fetched");
        return status with { WrittenUnder = WrittenUnder };
    }
}
