namespace Synod.Storage.Identity;

/// <summary>A copy of the identity that a running node has found to be wrong.</summary>
/// <param name="File">Its name in the data directory.</param>
/// <param name="Why">What is wrong with it.</param>
/// <param name="Obstacle">Why it was not written again; null if it is repaired.</param>
internal sealed record IdentityDamage(string File, string Why, string? Obstacle);
