namespace Synod.Objects.Client;

/// <summary>An operation of an <see cref="ObjectStore{TRoot}"/> has failed.</summary>
/// <param name="message">What has failed, and the remedy.</param>
/// <param name="cause">The exception that is the reason; null if there is none.</param>
public class ObjectStoreException(string message, Exception? cause = null) : Exception(message, cause);

/// <summary>
/// Other transactions have changed what this one has read, again and again. Nothing of it was committed.
/// </summary>
/// <param name="message">What was changed.</param>
public sealed class ConflictException(string message) : ObjectStoreException(message)
{
    /// <summary>The objects that both transactions have written; empty if there are other conflicts.</summary>
    internal IReadOnlyList<ulong> Oids { get; init; } = [];
}

/// <summary>
/// The connection was lost during a commit, and no server could say in time whether the transaction was committed. Read
/// the objects before you repeat it.
/// </summary>
/// <param name="message">What is known.</param>
/// <param name="cause">How the connection was lost.</param>
public sealed class OutcomeUnknownException(string message, Exception cause) : ObjectStoreException(message, cause);
