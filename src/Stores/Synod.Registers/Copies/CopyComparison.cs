using Synod.Paxos;
using Synod.Registers.Core;
using Synod.Registers.Messages;
using Synod.Registers.Repair;
using Synod.Registers.Scans;

namespace Synod.Registers.Copies;

/// <summary>
/// Finds the keys in which this node's acceptor differs from a quorum. Equal digests of durable states stand for equal
/// reports, so the comparison is a read of all other keys. It writes nothing.
/// </summary>
internal sealed class CopyComparison
{
    private readonly RegisterContext _context;
    private readonly RangeSearch _search;
    private readonly Repetitions _repetitions;
    private readonly List<RangeAnswer> _answers = [];

    /// <summary>This node, and the senders of the answers.</summary>
    private MemberSet _reporters;
    private ulong _ticket;
    private Instant _deadline;
    private bool _hasOpenRanges = true;
    private bool _hasIndivisibleRange;

    /// <summary>Begins the comparison. The caller must report each change of a register to the copy.</summary>
    public CopyComparison(RegisterContext context)
    {
        _context = context;
        _search = new RangeSearch(context.Acceptor.Digests);
        _repetitions = new Repetitions(context.Configuration);
        Copy = new OwnCopy(context.Acceptor);
        foreach (var key in context.Transactions.UnfinishedKeys)
        {
            Copy.Doubt(key, context.Acceptor.LengthOf(key.Span)); // Another register has the transaction's outcome.
        }
        Ask();
    }

    public OwnCopy Copy { get; }

    /// <summary>When the next turn is due.</summary>
    public Instant Next { get; private set; }

    public bool HasFailed => _hasIndivisibleRange || Copy.HasTooManyDoubts || _context.IsOver(_deadline);

    /// <summary>Whether equal reports of these voters prove that a value is chosen, and that no later one is.</summary>
    public static bool IsQuorum(Configuration configuration, MemberSet voters) =>
        configuration.Quorums.IsPhase1Quorum(voters) && configuration.Quorums.IsPhase2Quorum(voters);

    /// <summary>This node is one of the quorum, so its states must be durable too.</summary>
    public bool IsComplete(ulong persistedUpTo) => !_hasOpenRanges && Copy.Record <= persistedUpTo;

    /// <returns>False if no correct peer sends the answer.</returns>
    public bool TryTake(NodeId from, ulong ticket, RangeAnswer answer)
    {
        var place = _context.Configuration.PlaceOf(from);
        if (ticket != _ticket || !_hasOpenRanges || _reporters.Contains(place))
        {
            return true;
        }
        if (!answer.Fits(_search.Asked))
        {
            return false;
        }
        _reporters = _reporters.With(place);
        _answers.Add(answer);
        if (IsQuorum(_context.Configuration, _reporters))
        {
            Compare();
        }
        return true;
    }

    public void RepeatIfDue()
    {
        if (_context.Now >= Next)
        {
            SendTo(_hasOpenRanges ? _repetitions.Repeat(_context) : MemberSet.Empty);
        }
    }

    private void Ask()
    {
        _ticket = _context.DrawTicket();
        _deadline = _context.Now + _context.Options.ForwardPatienceMax;
        _answers.Clear();
        _reporters = MemberSet.Empty.With(_context.Configuration.PlaceOf(_context.Self));
        _hasOpenRanges = !IsQuorum(_context.Configuration, _reporters);
        SendTo(_repetitions.Begin(_context));
    }

    private void SendTo(MemberSet receivers)
    {
        Next = _context.Now + _context.Options.ResendAfter;
        MessageWriter.Confirm(_context.Outbox, _ticket, _search.Asked);
        _context.Outbox.Send(receivers.Intersect(_context.Peers.Connected), after: 0);
    }

    private void Compare()
    {
        List<ScanEntry> held = [];
        _hasIndivisibleRange |= !_search.TryCompare(_answers, held);
        foreach (var answer in _answers)
        {
            DoubtDifferences(answer.Page, held);
        }
        _hasOpenRanges = !_hasIndivisibleRange && _search.TryAdvance();
        if (_hasOpenRanges)
        {
            Ask();
        }
    }

    /// <param name="page">The registers of a peer.</param>
    /// <param name="held">This node's registers in the ranges that all peers have listed.</param>
    private void DoubtDifferences(ScanPage page, List<ScanEntry> held)
    {
        KeySet listed = [.. page.Entries.Select(static entry => entry.Key)];
        var unequal = page.Entries.Where(entry => _context.Acceptor.AcceptedOf(entry.Key.Span) != entry.Accepted);
        var onlyHere = held.Where(entry => !listed.Contains(entry.Key));
        foreach (var entry in unequal.Concat(onlyHere))
        {
            Copy.Doubt(entry.Key, Math.Max(entry.Length, _context.Acceptor.LengthOf(entry.Key.Span)));
        }
    }
}
