using Synod.Client.Coordination;

namespace Synod.Client.Keys;

/// <summary>A condition of a transaction. The servers only say that one has failed, so the client finds it.</summary>
/// <param name="Key">The key that it is about.</param>
/// <param name="IsMet">Gets the key, or null if it does not exist.</param>
/// <param name="Lock">The lock, if the condition is <see cref="KeyTransaction.IfHeld"/>.</param>
internal sealed record KeyCondition(string Key, Func<KeyEntry?, bool> IsMet, Place? Lock = null);
