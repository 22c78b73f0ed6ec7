namespace Synod.Storage.Journals;

/// <summary>
/// Follows one probe through a journal. The first write that begins after it, and that covers all batches before it,
/// completes the probe. So a busy journal needs no extra write.
/// </summary>
internal sealed class JournalProbe(JournalMailboxes mailboxes)
{
    private Action? _done;
    private ulong _batchesBefore;
    private bool _isCovered;

    /// <summary>Whether a probe waits for a write.</summary>
    public bool NeedsWrite => _done is not null;

    /// <summary>Takes a new probe, if there is one.</summary>
    /// <param name="batchesTaken">How many batches the writer has taken since its start.</param>
    public void Take(ulong batchesTaken)
    {
        if (_done is null && mailboxes.Probes.TryTake(out var done))
        {
            _done = done;
            _batchesBefore = batchesTaken + (ulong)mailboxes.Batches.Count;
        }
    }

    /// <summary>A write has begun, after which so many batches are durable.</summary>
    public void WriteBegun(ulong batches) => _isCovered = _done is not null && batches >= _batchesBefore;

    public void WriteSynced()
    {
        if (_isCovered)
        {
            var done = _done!;
            _done = null;
            _isCovered = false;
            done();
        }
    }
}
