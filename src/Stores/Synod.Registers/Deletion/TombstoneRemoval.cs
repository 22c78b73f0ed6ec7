using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Changes;
using Synod.Registers.Core;
using Synod.Registers.Messages;

namespace Synod.Registers.Deletion;

/// <summary>
/// Removes deleted registers from all acceptors in the background (<see cref="TombstoneCollection"/>). It needs the
/// answer of every voter except the <see cref="MissingVoters"/>. An abandoned removal begins again later.
/// </summary>
internal sealed class TombstoneRemoval
{
    /// <summary>
    /// Distinguishes the tickets of removals from those of reads, because both send the same kind of query to
    /// acceptors.
    /// </summary>
    public const ulong TicketFlag = 1UL << 63;

    private const int AttemptsMax = 256;

    private readonly RegisterContext _context;
    private readonly ChangeRounds _rounds;
    private readonly MissingVoters _missing;
    private readonly AttemptTable<RemovalAttempt> _attempts;
    private readonly Action<RemovalAttempt> _postpone;

    public TombstoneRemoval(RegisterContext context, ChangeRounds rounds)
    {
        (_context, _rounds, _missing) = (context, rounds, new MissingVoters(context));
        _attempts = new AttemptTable<RemovalAttempt>(context.DrawTicket(), static () => new RemovalAttempt());
        _postpone = Postpone;
    }

    /// <summary>When the next turn is due.</summary>
    public Instant Next => Instant.Min(
        Instant.Min(_attempts.NextDue, _missing.Next), CanBegin ? _context.Acceptor.Tombstones.Next : Instant.Never);

    private bool CanBegin =>
        _attempts.Count < AttemptsMax && (_context.Peers.AreAllUp || _missing.AreSkipped) && !_context.IsChanging;

    /// <summary>Begins removals that are due, and gives up those without an answer.</summary>
    public void Turn()
    {
        _attempts.ContinueDue(_context.Now, _postpone);
        _missing.Turn();
        while (CanBegin && _context.Acceptor.Tombstones.TryTake(_context.Now, out var register))
        {
            // One node removes the register. If that node has missed the deletion, the other nodes follow.
            if (register.Tries == 0 && _context.Owners.CaretakerOf(register.Hash) != _context.Self)
            {
                Postpone(register);
            }
            else if (_context.Acceptor.TryFindTombstone(register.Key.Span, out var tombstone, out var version))
            {
                Begin(register, tombstone, version);
            }
        }
    }

    /// <summary>Ends all removals. They begin again later, under the next configuration.</summary>
    public void Stop()
    {
        while (_attempts.Count > 0)
        {
            Postpone(_attempts.Active[0]);
        }
    }

    /// <summary>Whether this node agrees to a removal. An unfinished change or a watch needs the tombstone.</summary>
    public bool IsSettled(ReadOnlySpan<byte> key, ulong hash) =>
        !_rounds.Contains(key, hash) && !_context.Transactions.IsPinned(hash) && !_context.Watches.Contains(hash);

    /// <summary>Takes the report of an acceptor.</summary>
    public void Take(ulong ticket, in Report report)
    {
        _missing.Answered(report.From);
        if (_attempts.Find(ticket & ~TicketFlag) is not { } removal
            || removal.Collection.Phase != CollectionPhase.Spreading
            || removal.Collection.Skipped.Contains(_context.Configuration.PlaceOf(report.From)))
        {
            return;
        }
        if (report.AcceptedBallot != removal.Collection.Tombstone)
        {
            // The acceptor has missed the deletion, or there is a later change. A round without a change makes all
            // acceptors equal.
            _rounds.Add(removal.Register.Key, removal.Register.Hash, new PendingChange
            {
                Deadline = _context.Now + _context.Options.RequestTimeout,
            });
            Postpone(removal);
        }
        else if (removal.Collection.Step(report) != CollectionPhase.Spreading)
        {
            MessageWriter.Settle(
                _context.Outbox, removal.Ticket, removal.Collection.Tombstone, removal.Register.Key.Span);
            _context.Outbox.SendToOthers(after: 0);
            if (IsSettled(removal.Register.Key.Span, removal.Register.Hash))
            {
                Take(removal.Ticket, new Settled(
                    _context.Self, removal.Collection.Tombstone, _context.Acceptor.Floor));
            }
        }
    }

    /// <summary>Takes the answer of a node that has no older change of the register.</summary>
    public void Take(ulong ticket, in Settled settled)
    {
        if (_attempts.Find(ticket) is { } removal && removal.Collection.Step(settled) == CollectionPhase.Removing)
        {
            var register = removal.Register;
            var collect = removal.Collection.Remove(removal.Version);
            MessageWriter.Collect(_context.Outbox, collect, register.Key.Span);
            _context.Outbox.SendToOthers(after: 0);
            _context.Acceptor.Step(register.Key.Span, register.Hash, collect);
            _context.Counters.Removed++;
            _attempts.Release(removal);
        }
    }

    private void Begin(in EmptyRegister register, Ballot tombstone, ulong version)
    {
        if (!_context.Acceptor.IsDurable(register.Hash))
        {
            Postpone(register);
            return;
        }
        if (_missing.SkippedFor(tombstone) is not { } skipped)
        {
            _context.Acceptor.Tombstones.Add(register, _context.Now + _missing.RaiseEvery);
            return;
        }
        _missing.Asked();
        var removal = _attempts.Rent();
        (removal.Register, removal.Version) = (register, version);
        removal.Collection = new TombstoneCollection(
            _context.Configuration, _context.Configuration.Voters, tombstone)
        {
            Skipped = skipped,
        };
        _attempts.SetDue(removal, _context.Now + _context.Options.RequestTimeout);
        MessageWriter.Query(_context.Outbox, removal.Ticket | TicketFlag, tombstone, register.Key.Span);
        _context.Outbox.SendToOthers(after: 0);
        Take(removal.Ticket | TicketFlag, new Report(_context.Self, tombstone, default(Value)));
    }

    private void Postpone(RemovalAttempt removal)
    {
        var register = removal.Register;
        _attempts.Release(removal);
        Postpone(register);
    }

    private void Postpone(in EmptyRegister register) => _context.Acceptor.Tombstones.Add(
        register with { Tries = register.Tries + 1 }, _context.Now + _context.Options.RemoveAfter * 2);
}
