namespace Synod.Contracts;

/// <summary>
/// The levels of the handshake. A level says which packets a process understands. A release runs only beside its
/// predecessor (decision 0126), so every connected peer has at least the level <see cref="Predecessor"/>.
/// </summary>
internal static class LinkLevel
{
    /// <summary>The level of the last release. The handshake refuses a peer with a lower one.</summary>
    public const uint Predecessor = 10;

    /// <summary>The level of this version of Synod.</summary>
    public const uint Own = 11;

    /// <summary>The release that has the level <see cref="Predecessor"/>.</summary>
    internal const string PredecessorRelease = "0.5.0";
}
