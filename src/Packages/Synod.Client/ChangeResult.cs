namespace Synod.Client;

/// <summary>
/// Whether the conditions of a change were met: <see cref="Done"/> or <see cref="NotDone"/>. A change that fails for
/// any other reason throws a <see cref="SynodException"/>.
/// </summary>
public abstract record ChangeResult
{
    private protected ChangeResult()
    {
    }

    /// <summary>Returns the result of a change that was made.</summary>
    /// <exception cref="SynodException">A condition of the change was not met.</exception>
    public Done EnsureDone() => this as Done ?? throw new SynodException(((NotDone)this).Reason);
}

/// <summary>The change was made and survives the failure of a minority of the servers.</summary>
/// <param name="Revision">The revision of the store after the change.</param>
public sealed record Done(long Revision) : ChangeResult
{
    /// <summary>The answer of a state machine of your own; empty for changes of keys.</summary>
    public ReadOnlyMemory<byte> Answer { get; init; }
}

/// <summary>A condition that the caller has written was not met, so nothing was changed.</summary>
/// <param name="Reason">The reason, in one line.</param>
public sealed record NotDone(string Reason) : ChangeResult
{
    /// <summary>The present keys among those that the change had conditions for.</summary>
    public IReadOnlyList<KeyEntry> Current { get; init; } = [];
}
