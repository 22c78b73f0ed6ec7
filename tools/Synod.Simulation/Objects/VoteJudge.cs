using Synod.Objects;
using Synod.Objects.Transactions;
using Synod.Simulation.Judges;

namespace Synod.Simulation.Objects;

/// <summary>
/// Between its vote and its end, no other transaction may write what a transaction writes or has checked. The judge
/// also counts the transactions that have met each other in these ways.
/// </summary>
internal sealed class VoteJudge(Ledger ledger, Verdicts verdicts)
{
    private readonly HashSet<ulong> _sharedReads = [];
    private readonly HashSet<ulong> _writersBehindReaders = [];
    private readonly HashSet<ulong> _readersBehindWriters = [];
    private readonly HashSet<ulong> _readConflicts = [];
    private readonly HashSet<ulong> _undos = [];

    public int SharedReads => _sharedReads.Count;

    public int WritersBehindReaders => _writersBehindReaders.Count;

    public int ReadersBehindWriters => _readersBehindWriters.Count;

    public int ReadConflicts => _readConflicts.Count;

    public int Undos => _undos.Count;

    public void Ended(TransactionKey key, VoteResult result)
    {
        if (result is VoteRefused { Reason: VoteRefusal.ReadConflict })
        {
            _readConflicts.Add(key.Number);
        }
        if (result is VoteGranted && ledger.IntentOf(key).Undoes != 0)
        {
            _undos.Add(key.Number);
        }
    }

    /// <summary>Looks at the open transactions of a node, between two commands.</summary>
    public void Look(string node, IEnumerable<OpenTransactionInfo> open)
    {
        foreach (var holder in InState(open, OpenState.Voted))
        {
            foreach (var other in InState(open, OpenState.Voted).Where(other => other != holder))
            {
                JudgeHolders(node, holder, other);
            }
            foreach (var waiter in InState(open, OpenState.Waiting))
            {
                NoteWait(holder, waiter);
            }
        }
    }

    private static bool Overlap(IEnumerable<ulong> some, IEnumerable<ulong> others) => some.Any(others.Contains);

    private IEnumerable<IntendedTransaction> InState(IEnumerable<OpenTransactionInfo> open, OpenState state) =>
        open.Where(each => each.State == state).Select(each => ledger.IntentOf(each.Key));

    private void JudgeHolders(string node, IntendedTransaction holder, IntendedTransaction other)
    {
        if (Overlap(other.Writes.Keys, holder.Writes.Keys) || Overlap(other.Writes.Keys, holder.Checks.Keys))
        {
            verdicts.Add("votes", $"{node} lets transaction {other.Number} write an object of {holder.Number}");
        }
        if (Overlap(other.Checks.Keys, holder.Checks.Keys))
        {
            _sharedReads.Add(holder.Number);
        }
    }

    private void NoteWait(IntendedTransaction holder, IntendedTransaction waiter)
    {
        if (Overlap(waiter.Writes.Keys, holder.Checks.Keys))
        {
            _writersBehindReaders.Add(waiter.Number);
        }
        if (Overlap(waiter.Checks.Keys, holder.Writes.Keys))
        {
            _readersBehindWriters.Add(waiter.Number);
        }
    }
}
