using Synod.Contracts;

namespace Synod.Storage.Journals;

/// <summary>The queues between a journal and its core.</summary>
/// <param name="options">The limits of the queues.</param>
/// <param name="wakeJournal">Wakes the journal's thread, or notifies the scheduler of a simulation.</param>
/// <param name="events">
/// The mailbox for the journal's events. While it is full, the journal delays events. One event can report many writes
/// as persisted.
/// </param>
internal sealed class JournalMailboxes(JournalOptions options, Action wakeJournal, Mailbox<JournalEvent> events)
{
    /// <summary>Batches that the journal must persist.</summary>
    public Mailbox<JournalBatch> Batches { get; } = new(options.BatchesWaitingMax, wakeJournal);

    /// <summary>Read requests to the journal.</summary>
    public Mailbox<JournalReadRequest> Reads { get; } = new(options.ReadsWaitingMax, wakeJournal);

    /// <summary>Events of the journal.</summary>
    public Mailbox<JournalEvent> Events { get; } = events;

    /// <summary>The pool of empty batches for reuse.</summary>
    public Mailbox<JournalBatch> Spent { get; } = new(options.BatchesWaitingMax + 2, static () => { });

    /// <summary>See <see cref="Journal.Probe"/>.</summary>
    internal Mailbox<Action> Probes { get; } = new(1, wakeJournal);

    /// <summary>Returns an empty batch from the pool, or a new one.</summary>
    public JournalBatch Rent() => Spent.TryTake(out var batch) ? batch : new JournalBatch(options);
}
