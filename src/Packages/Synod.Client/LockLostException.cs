namespace Synod.Client;

/// <summary>A change needed a lock or a leadership that this process no longer has. Nothing was changed.</summary>
/// <param name="name">The name of the lock or the election.</param>
public sealed class LockLostException(string name)
    : SynodException($"this process no longer holds {name}, so nothing was changed; stop the work that needs it")
{
    /// <summary>The name of the lock or the election.</summary>
    public string Name { get; } = name;
}
