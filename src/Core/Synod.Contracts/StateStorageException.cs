namespace Synod.Contracts;

/// <summary>
/// A state machine cannot read or write its own files, although they are not damaged. Its group stops. A snapshot from
/// which the state machine was being built stays valid.
/// </summary>
/// <param name="message">The cause, in one line for the operator.</param>
/// <param name="isTemporary">See <see cref="IsTemporary"/>.</param>
public class StateStorageException(string message, bool isTemporary) : Exception(message)
{
    /// <summary>
    /// Whether the cause can go away, as a full disk can. The host then disposes the state machine, and creates it
    /// again after a pause, until that succeeds or finds damage. Otherwise the group stays stopped until a restart.
    /// </summary>
    public bool IsTemporary => isTemporary;
}
