namespace Synod.Registers.Requests;

/// <summary>
/// Reads a register, so that a later change or transaction through the same node can tell whether it has changed
/// (<see cref="WatchedState"/>). The register is not removed after a deletion until <see cref="Release"/>. Otherwise a
/// register that was written, deleted and removed would look as if it had always been empty.
/// </summary>
/// <param name="key">The key; must not change after this call.</param>
internal abstract class WatchRequest(ReadOnlyMemory<byte> key) : ReadRequest(key)
{
    private volatile bool _isReleased;

    /// <inheritdoc/>
    public override bool ReadsTimeToLive => false;

    internal bool IsReleased => _isReleased;

    /// <summary>
    /// Ends the watch. Call it after the later request has ended, and also if this one fails. Any thread may call it.
    /// </summary>
    public void Release() => _isReleased = true;
}

/// <summary>What a <see cref="WatchRequest"/> has read.</summary>
/// <param name="Version">The version of the register.</param>
/// <param name="IsEmpty">Whether it had no content.</param>
internal readonly record struct WatchedState(ulong Version, bool IsEmpty)
{
    /// <summary>Takes the result of the request.</summary>
    public static WatchedState Of(in RegisterView state) => new(state.Version, state.Payload is null);

    /// <summary>Whether the register has not changed. The watch must not be released yet.</summary>
    /// <param name="version">The present version. It falls to 0 if a removal had begun before the watch.</param>
    public bool IsUnchanged(ulong version) => version == Version || (IsEmpty && version == 0);
}
