namespace Synod.Storage.Recovery;

/// <summary>
/// Recovery refuses to open the journal. The message is for the operator: the damage, its position, what may be lost,
/// and the remedy.
/// </summary>
/// <param name="decision">The decision of recovery, or null if a disk operation failed.</param>
/// <param name="message">The message.</param>
internal sealed class JournalRefusedException(RecoveryDecision? decision, string message) : Exception(message)
{
    /// <summary>The decision of <see cref="RecoveryTable"/>, or null if a disk operation failed.</summary>
    public RecoveryDecision? Decision { get; } = decision;

    /// <summary>Whether data is lost. Other reasons, such as a newer format or a failed write, leave it intact.</summary>
    public bool IsDamage { get; private init; } = decision is not null;

    /// <summary>Creates the exception for damage that the reader of the records has found.</summary>
    public static JournalRefusedException Damage(string message) => new(null, message) { IsDamage = true };
}
