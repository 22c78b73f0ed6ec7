namespace Synod.Registers;

/// <summary>The state of a register before a change, as the change function sees it.</summary>
/// <param name="Payload">The content; null if the register is empty.</param>
/// <param name="Version">Grows with each change of the register; 0 if it never had content.</param>
/// <param name="NextVersion">The version that this change gives to the register, if it writes.</param>
/// <param name="TimeToLive">The register does not expire within this time. Null if it never expires.</param>
internal readonly record struct RegisterView(
    ReadOnlyMemory<byte>? Payload, ulong Version, ulong NextVersion, TimeSpan? TimeToLive)
{
    /// <summary>In a round: memory for the new payload, so that a long one makes no garbage.</summary>
    internal Contents.PayloadBuffers? Buffers { get; init; }
}

/// <summary>What happens to the time to live of a register.</summary>
internal enum ExpiryChange : byte
{
    /// <summary>The register expires when it would have expired without the change.</summary>
    Keep,

    /// <summary>The register does not expire any more.</summary>
    Clear,

    /// <summary>The register expires after <see cref="ChangeResult.TimeToLive"/>.</summary>
    Set,
}

/// <summary>The result of a change function.</summary>
internal readonly record struct ChangeResult
{
    /// <summary>Whether the register changes. Otherwise only <see cref="Outcome"/> counts.</summary>
    public bool Writes { get; init; }

    /// <summary>The new content; null deletes the register.</summary>
    public ReadOnlyMemory<byte>? Payload { get; init; }

    /// <summary>What happens to the time to live.</summary>
    public ExpiryChange Expiry { get; init; }

    /// <summary>The time to live, if <see cref="Expiry"/> sets it; above zero.</summary>
    public TimeSpan TimeToLive { get; init; }

    /// <summary>The answer to the client. Registers keep the outcomes of recent changes, so it should be
    /// short.</summary>
    public ReadOnlyMemory<byte> Outcome { get; init; }

    /// <summary>Whether the payload is a lock, for which a full store has a reserve.</summary>
    internal bool IsLock { get; init; }

    /// <summary>If set, the caller keeps its place in the queue of the key until its change writes.</summary>
    internal Queues.Contender Contender { get; init; }
}

/// <summary>
/// Interprets the bytes of changes. A node has one function for all its registers, and all nodes have the same one.
/// </summary>
internal interface IChangeFunction
{
    /// <summary>
    /// Computes the next state of a register. The result must depend on the arguments only. The node can call the
    /// method several times for one change, and discards all results but one. It must not throw and must end soon.
    /// </summary>
    /// <param name="current">The state before the change.</param>
    /// <param name="change">The bytes of the change, as the client gave them.</param>
    ChangeResult Apply(in RegisterView current, ReadOnlySpan<byte> change);

    /// <summary>
    /// Whether a change uses the length of <see cref="RegisterView.TimeToLive"/>. If not, that length can be too high,
    /// and the change can save a round trip. The method must not throw.
    /// </summary>
    /// <param name="change">The bytes of the change, as the client gave them.</param>
    bool ReadsTimeToLive(ReadOnlySpan<byte> change) => true;

    /// <summary>Whether a change can add content. The others, such as deletions, are accepted on a full disk.</summary>
    /// <param name="change">The bytes of the change, as the client gave them.</param>
    bool TakesSpace(ReadOnlySpan<byte> change) => true;

    /// <summary>
    /// Raises the versions that a payload contains, such as a fencing token. The recovery of a single member does that
    /// to the version of every register, because it cannot tell which of its values were chosen.
    /// </summary>
    /// <param name="payload">The payload.</param>
    /// <param name="version">The version of the register with this payload, before it is raised.</param>
    /// <param name="moved">The new version of the register. No lost write had it, or a higher one.</param>
    /// <returns>The new payload.</returns>
    ReadOnlyMemory<byte> MoveVersions(ReadOnlyMemory<byte> payload, ulong version, ulong moved) => payload;
}
