namespace Synod.Transport;

/// <summary>
/// Remembers the last refusal between this node and a peer. The same refusal occurs on every lane and at every attempt,
/// but is logged once.
/// </summary>
internal sealed class RefusalMemory
{
    private volatile string? _last;

    /// <summary>
    /// Whether this refusal has not been logged yet. During the hold-off its text has a prefix, so only the ends of the
    /// texts are compared.
    /// </summary>
    public bool IsNew(string refusal)
    {
        var last = _last;
        if (last is not null
            && (refusal.EndsWith(last, StringComparison.Ordinal) || last.EndsWith(refusal, StringComparison.Ordinal)))
        {
            return false;
        }
        return Interlocked.CompareExchange(ref _last, refusal, last) == last;
    }

    /// <summary>
    /// Forgets the last refusal, so that the next one is logged. Called when a connection ended for another reason.
    /// </summary>
    public void Forget() => _last = null;
}
