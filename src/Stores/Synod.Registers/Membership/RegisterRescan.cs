using Synod.Paxos;
using Synod.Registers.Changes;
using Synod.Registers.Core;
using Synod.Registers.Moves;
using Synod.Registers.Scans;

namespace Synod.Registers.Membership;

/// <summary>
/// Writes every register under a new configuration (<see cref="Synod.Paxos.Registers.MembershipChange"/>). Each node
/// asks the others how far they are (<see cref="RescanSurvey"/>). One of them (<see cref="RescanDuty"/>) then writes
/// the registers (<see cref="RescanWalk"/>), and the others ask until they learn that it is complete.
/// </summary>
/// <remarks>
/// The progress is in the registers: one that a quorum of the new members holds under a new ballot is done, no matter
/// whether this node, an earlier one or a client has written it. So an interrupted rescan only lists them again.
/// </remarks>
internal sealed class RegisterRescan
{
    /// <summary>Distinguishes the tickets of its lists from those of clients' scans.</summary>
    public const ulong TicketFlag = 1UL << 62;

    private readonly RegisterContext _context;
    private readonly RescanProgress _before;
    private readonly RescanSurvey _survey;
    private readonly RescanDuty _duty;
    private readonly RescanWalk _walk;

    /// <param name="context">The objects that the parts of the actor share.</param>
    /// <param name="rounds">Writes registers.</param>
    /// <param name="scans">Lists the registers of this node's acceptor.</param>
    /// <param name="before">How far the node had come before a restart of the actor.</param>
    public RegisterRescan(RegisterContext context, ChangeRounds rounds, ScanExchange scans, RescanProgress before)
    {
        _context = context;
        _before = before;
        _survey = new RescanSurvey(context, before.IsComplete);
        _duty = new RescanDuty(context);
        _walk = new RescanWalk(context, rounds, scans, _survey);
    }

    /// <summary>How far the rescan has come.</summary>
    public RescanProgress Progress => new(
        _context.Configuration.Number, _survey.IsEndRecorded, _before.Examined + _walk.Examined,
        _before.Rewritten + _walk.Rewritten);

    /// <summary>
    /// All registers are written: no ballot of an older configuration has a higher round. Null before that.
    /// </summary>
    public ulong? CompleteAt { get; private set; }

    /// <summary>When the next turn is due.</summary>
    public Instant Next => !HasWork ? Instant.Never
        : CompleteAt is not null ? _context.Now
        : Instant.Min(_survey.Next, _walk.Next);

    /// <inheritdoc cref="RescanWalk.Move"/>
    public PageMove? Move => _walk.Move;

    private bool HasWork => _context.IsMember && !_survey.IsEndRecorded;

    /// <summary>Takes the answer to a survey.</summary>
    /// <param name="from">The member.</param>
    /// <param name="round">The highest round that it refuses in all registers.</param>
    /// <param name="isComplete">Whether it knows that all registers are written.</param>
    /// <param name="horizon">The horizon of the registers that it lacks.</param>
    public void TakeSurveyed(NodeId from, ulong round, bool isComplete, ulong horizon)
    {
        if (!isComplete)
        {
            _survey.TakeUnfinished(from, round, horizon);
        }
        else if (_context.IsChanging)
        {
            CompleteAt ??= round;
        }
        else
        {
            _survey.TakeFinished(from);
        }
    }

    /// <summary>Takes the next registers of a member.</summary>
    public void Take(NodeId from, ulong ticket, ScanPage page) => _walk.Take(from, ticket, page);

    /// <summary>
    /// Another node that runs the rescan lists the registers from this key on, or writes this one. If both nodes run
    /// it, the less preferred one stops. Otherwise they would outbid each other, and move each value several times.
    /// </summary>
    public void TakePeerPosition(NodeId peer, ReadOnlySpan<byte> key)
    {
        if (_context.IsChanging && _duty.TryNoteProgress(peer, key) && _duty.YieldsTo(peer))
        {
            _walk.Pause();
        }
    }

    /// <summary>Does what is due.</summary>
    /// <param name="persistedUpTo">The last durable record.</param>
    public void Turn(ulong persistedUpTo)
    {
        if (!HasWork || CompleteAt is not null)
        {
            return;
        }
        if (_context.Now >= _survey.Next)
        {
            _duty.SkipSilentNode();
            _survey.Ask();
        }
        if (!_walk.IsRunning)
        {
            if (_context.IsChanging && _survey.HasQuorum && _duty.IsOwn())
            {
                _walk.Resume();
            }
        }
        else if (_walk.TryComplete(persistedUpTo))
        {
            // The members with these horizons may leave, while one that has missed deletions stays.
            _context.Horizons.RaiseCommon(_survey.HighestHorizon);
            CompleteAt = _survey.HighestOldRound;
        }
    }
}
