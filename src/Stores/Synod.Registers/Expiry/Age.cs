namespace Synod.Registers.Expiry;

/// <summary>What a node knows about the age of a time to live.</summary>
/// <param name="Stamp">Identifies the time to live.</param>
/// <param name="Least">One node has counted this long. Expiry uses it, because a register must not expire early.</param>
/// <param name="Most">
/// No node has counted longer; null if that is unknown. Answers use it, because a client relies on the time that remains.
/// </param>
internal readonly record struct Age(ulong Stamp, TimeSpan Least, TimeSpan? Most);
