using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Changes;
using Synod.Registers.Core;
using Synod.Registers.Scans;

namespace Synod.Registers.Repair;

/// <summary>
/// The stage of a pass that fetches the registers which this acceptor lacks. It writes each one again in a round of
/// CASPaxos, so the acceptor needs no rule of its own for them.
/// </summary>
internal sealed class CatchUpFetch : ICatchUpStage
{
    private readonly RegisterContext _context;
    private readonly Rewrites _writes;
    private readonly Queue<ScanEntry> _missed;
    private Instant _due;

    public CatchUpFetch(RegisterContext context, ChangeRounds rounds, MergedPage page)
    {
        _context = context;
        _writes = new Rewrites(context, rounds, Written);
        _missed = new Queue<ScanEntry>(page.Entries.Where(Lacks));
        _due = context.Now;
        Page = page;
    }

    public MergedPage Page { get; }

    /// <summary>Whether the acceptor may still lack a register of the page.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>The end of a write needs no timer, because it happens in a turn.</summary>
    public Instant Next => _writes.Count == 0 || (_missed.Count > 0 && _writes.HasRoom) ? _due : Instant.Never;

    /// <summary>Begins further writes, and returns whether all have ended.</summary>
    public bool TryEnd()
    {
        if (_context.Now < _due)
        {
            return false;
        }
        while (_writes.HasRoom && _missed.TryDequeue(out var entry))
        {
            if (Lacks(entry)) // A change that was on its way may have arrived.
            {
                _writes.Begin(entry);
            }
        }
        Check.That(_writes.Count > 0 || _missed.Count == 0);
        return _writes.Count == 0;
    }

    /// <summary>
    /// An acceptor without the register needs it if it has a payload, or the state of an unfinished transaction. Any
    /// other entry is a tombstone, which equals a missing register.
    /// </summary>
    private bool Lacks(ScanEntry entry) => HorizonRule.MustFetch(
        _context.Acceptor.AcceptedOf(entry.Key.Span), entry.Accepted, isNeeded: entry.HasPayload || entry.IsUnfinished);

    /// <summary>A quorum can choose the value without this acceptor, so the acceptor is checked again.</summary>
    private void Written(ScanEntry? written)
    {
        if (written is { } entry && !Lacks(entry))
        {
            _context.Counters.CaughtUp++;
            return;
        }
        HasFailed = true;
        _missed.Clear();
        _due = _context.Now + _context.Options.ResendAfter;
    }
}
