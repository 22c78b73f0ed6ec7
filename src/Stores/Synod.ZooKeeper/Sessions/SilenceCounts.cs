namespace Synod.ZooKeeper.Sessions;

/// <summary>
/// The sessions that no leader renews before the log has the verdict <see cref="Verdict.Heard"/>. So each member can
/// count their silence. The counts follow from the log and the local clock. They are neither in snapshots nor in the
/// checksum, because they differ between members.
/// </summary>
internal sealed class SilenceCounts
{
    private readonly Dictionary<long, TimeSpan> _heardAt = [];

    /// <summary>The local clock. It stands still while the journal is recovered.</summary>
    public TimeSpan Now { get; set; }

    /// <summary>
    /// Whether no other member counts a session that is missing here. After a snapshot, that needs a new keeper.
    /// </summary>
    public bool IsComplete { get; private set; }

    /// <summary>The least time since the last renewal; null if the session is not counted.</summary>
    public TimeSpan? Of(long session) => _heardAt.TryGetValue(session, out var at) ? Now - at : null;

    /// <summary>The log names a keeper.</summary>
    /// <param name="counted">The sessions that it promises not to renew without a verdict; null for none.</param>
    public void Begin(IEnumerable<Session>? counted)
    {
        IsComplete = true;
        if (counted is null)
        {
            _heardAt.Clear();
        }
        foreach (var session in counted ?? [])
        {
            _heardAt.TryAdd(session.Id, Now - (session.IsSilent ? session.Life / 2 : TimeSpan.Zero));
        }
    }

    /// <summary>The log has lost commands, and one of them can have ended the silence of a session.</summary>
    public void Restart(IEnumerable<Session> sessions)
    {
        foreach (var session in sessions.Where(static session => session.IsSilent))
        {
            _heardAt[session.Id] = Now;
        }
    }

    /// <summary>A session was silent for at least this time.</summary>
    public void Raise(long session, TimeSpan silence)
    {
        if (Of(session) is not { } known || known < silence)
        {
            _heardAt[session] = Now - silence;
        }
    }

    /// <summary>The session has ended, or may be renewed from now on.</summary>
    public void Forget(long session) => _heardAt.Remove(session);
}
