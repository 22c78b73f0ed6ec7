namespace Synod.Client;

/// <summary>
/// Whether a change was made: <see cref="Done"/>, <see cref="NotDone"/> or <see cref="OutcomeUnknown"/>. Check it with
/// a <c>switch</c>, or call <see cref="EnsureDone"/>.
/// </summary>
public abstract record ChangeResult
{
    private protected ChangeResult()
    {
    }

    /// <summary>Returns the result of a change that was made.</summary>
    /// <exception cref="SynodException">The change was not made, or this is not known.</exception>
    public Done EnsureDone() => this switch
    {
        Done done => done,
        NotDone refused => throw new SynodException(refused.Reason),
        _ => throw new SynodException(((OutcomeUnknown)this).Reason) { IsOutcomeUnknown = true },
    };
}

/// <summary>The change was made and survives the failure of a minority of the servers.</summary>
/// <param name="Revision">The revision of the store after the change.</param>
public sealed record Done(long Revision) : ChangeResult
{
    /// <summary>The answer of a state machine of your own; empty for changes of keys.</summary>
    public ReadOnlyMemory<byte> Answer { get; init; }
}

/// <summary>The change was not made and will not be made.</summary>
/// <param name="Reason">The reason, in one line.</param>
public sealed record NotDone(string Reason) : ChangeResult
{
    /// <summary>Whether a condition of the change was not met. A retry without other conditions is useless.</summary>
    public bool IsConflict { get; init; }

    /// <summary>After a conflict: the present keys among those that the change had conditions for.</summary>
    public IReadOnlyList<KeyEntry> Current { get; init; } = [];
}

/// <summary>
/// No answer came in time. The change may have been made, or may still be made. Read the keys before you try again.
/// </summary>
/// <param name="Reason">The reason, in one line.</param>
public sealed record OutcomeUnknown(string Reason) : ChangeResult;
