using Synod.Contracts;

namespace Synod.Storage.Journals;

/// <summary>
/// Posts the journal's events to the core. A full mailbox delays events, but none is lost. Persisted records are
/// reported before a later fault.
/// </summary>
internal sealed class JournalReports(Mailbox<JournalEvent> events, ulong persistedUpTo)
{
    private ulong _postedUpTo = persistedUpTo;
    private bool _postedNoSpace;
    private bool _postedFault;
    private ulong _postedDamage;
    private JournalReadResult? _read;

    /// <summary>Whether no event waits.</summary>
    internal bool AllPosted { get; private set; } = true;

    /// <summary>Adds the answer to a read. The caller must check <see cref="AllPosted"/> first.</summary>
    internal void Add(JournalReadResult read)
    {
        _read = read;
        AllPosted = false;
    }

    internal void Post(ulong syncedUpTo, string? noSpace, ulong damagedUpTo, string? fault)
    {
        AllPosted = PostPersisted(syncedUpTo) && PostSpace(noSpace) && PostRead() && PostDamage(damagedUpTo)
            && PostFault(fault);
    }

    private bool PostDamage(ulong upToKey)
    {
        if (upToKey != _postedDamage
            && (upToKey == 0 || events.TryPost(new JournalEvent(JournalEventKind.Damaged, upToKey, null, null))))
        {
            _postedDamage = upToKey;
        }
        return upToKey == _postedDamage;
    }

    private bool PostPersisted(ulong syncedUpTo)
    {
        if (_postedUpTo == syncedUpTo)
        {
            return true;
        }
        if (!events.TryPost(new JournalEvent(JournalEventKind.Persisted, syncedUpTo, null, null)))
        {
            return false;
        }
        _postedUpTo = syncedUpTo;
        return true;
    }

    private bool PostSpace(string? noSpace)
    {
        if (_postedNoSpace == noSpace is not null)
        {
            return true;
        }
        var kind = noSpace is null ? JournalEventKind.SpaceAgain : JournalEventKind.NoSpace;
        var text = noSpace is null
            ? null
            : $"The next journal segment cannot be created: {noSpace}. "
                + "Free some space or file descriptors; the node then continues.";
        if (!events.TryPost(new JournalEvent(kind, 0, text, null)))
        {
            return false;
        }
        _postedNoSpace = !_postedNoSpace;
        return true;
    }

    private bool PostRead()
    {
        if (_read is null)
        {
            return true;
        }
        if (!events.TryPost(new JournalEvent(JournalEventKind.Read, 0, null, _read)))
        {
            return false;
        }
        _read = null;
        return true;
    }

    private bool PostFault(string? fault)
    {
        if (_postedFault || fault is null)
        {
            return true;
        }
        _postedFault = events.TryPost(new JournalEvent(JournalEventKind.Fault, 0, fault, null));
        return _postedFault;
    }
}
