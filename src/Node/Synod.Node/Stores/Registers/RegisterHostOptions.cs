using Synod.Registers;

namespace Synod.Node.Stores.Registers;

/// <summary>
/// A leaderless key-value store that a node has beside its log. All members of the cluster must have the same one.
/// </summary>
internal sealed record RegisterHostOptions
{
    /// <summary>Interprets the changes of clients; the same on every member.</summary>
    public required IChangeFunction Function { get; init; }

    /// <summary>Limits and times.</summary>
    public RegisterOptions Limits { get; init; } = new();

    /// <summary>Whether other members can lack the code, so that a new store must wait for the voters.</summary>
    internal bool AwaitsVoters { get; init; }
}
