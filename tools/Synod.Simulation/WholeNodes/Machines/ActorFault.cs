namespace Synod.Simulation.WholeNodes.Machines;

/// <summary>A lasting fault of one actor, while the rest of its process runs.</summary>
/// <param name="Name">The name of the actor.</param>
/// <param name="Number">See <see cref="TimedActor.Number"/>; null for all actors of this name.</param>
internal sealed record ActorFault(string Name, int? Number)
{
    /// <summary>The actor has no turn.</summary>
    public bool Hangs { get; init; }

    /// <summary>Its next turn throws.</summary>
    public bool Throws { get; init; }

    /// <summary>The time that each turn takes.</summary>
    public TimeSpan Pause { get; init; }
}
