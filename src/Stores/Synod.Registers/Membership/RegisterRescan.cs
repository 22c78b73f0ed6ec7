using Synod.Contracts;
using Synod.Paxos;
using Synod.Registers.Changes;
using Synod.Registers.Core;
using Synod.Registers.Messages;
using Synod.Registers.Repair;
using Synod.Registers.Requests;
using Synod.Registers.Scans;

namespace Synod.Registers.Membership;

/// <summary>
/// Writes every register under a new configuration (<see cref="Synod.Paxos.Registers.MembershipChange"/>). One node does
/// it, and another one continues if that node fails. The others ask until they learn that it is complete.
/// </summary>
/// <remarks>
/// The progress is in the registers: one that a quorum of the new members holds under a new ballot is done, no matter
/// whether this node, an earlier one or a client has written it. So an interrupted rescan only lists the registers again.
/// </remarks>
/// <param name="context">The objects that the parts of the actor share.</param>
/// <param name="rounds">Writes registers.</param>
/// <param name="scans">Lists the registers of this node's acceptor.</param>
/// <param name="examined">The registers that the node had examined before a restart of the actor.</param>
internal sealed class RegisterRescan(
    RegisterContext context, ChangeRounds rounds, ScanExchange scans, RescanProgress examined)
{
    /// <summary>Distinguishes the tickets of its lists from those of clients' scans.</summary>
    public const ulong TicketFlag = 1UL << 62;

    private const int PageKeys = 1024;

    private readonly ScanPage?[] _pages = new ScanPage?[context.Configuration.Voters.Count];
    private readonly Queue<ScanEntry> _unwritten = new();
    private readonly Repetitions _repetitions = new(context.Configuration);
    private MemberSet _answered = MemberSet.Empty.With(context.Configuration.PlaceOf(context.Self));
    private MemberSet _complete = MemberSet.Empty.With(context.Configuration.PlaceOf(context.Self));
    private ulong _highestBefore = context.Acceptor.RefusedUpTo;
    private ulong _horizonBefore = context.Horizons.State.OfAbsent;
    private Instant? _beganAt;
    private Instant _surveyDue;
    private Instant _pageDue;
    private bool _isRunning;
    private bool _hasFailed;
    private bool _mayPostpone;
    private bool _hasPostponed;
    private ulong _ticket = context.DrawTicket();
    private ulong _ownPageAfter;
    private ScanPage? _ownPage;
    private ReadOnlyMemory<byte> _from;
    private ReadOnlyMemory<byte> _lastKey;
    private bool _isMerged;
    private bool _isLastPage;
    private Instant? _peerAdvancedAt;
    private (NodeId Node, byte[] Key) _peerPosition = (NodeId.None, []);

    /// <summary>How far the rescan has come.</summary>
    public RescanProgress Progress { get; private set; } = examined with
    {
        Configuration = context.Configuration.Number,
        IsComplete = !context.IsChanging && (examined.IsComplete || context.Configuration.Voters.Count == 1),
    };

    /// <summary>
    /// All registers are written: no ballot of an older configuration has a higher round. Null before that.
    /// </summary>
    public ulong? CompleteAt { get; private set; }

    /// <summary>Takes the answer to a survey.</summary>
    /// <param name="from">The member.</param>
    /// <param name="round">The highest round that it refuses in all registers.</param>
    /// <param name="isComplete">Whether it knows that all registers are written.</param>
    /// <param name="horizon">The horizon of the registers that it lacks.</param>
    public void TakeSurveyed(NodeId from, ulong round, bool isComplete, ulong horizon)
    {
        var place = context.Configuration.PlaceOf(from);
        if (!isComplete)
        {
            _answered = _answered.With(place);
            (_highestBefore, _horizonBefore) = (Math.Max(_highestBefore, round), Math.Max(_horizonBefore, horizon));
        }
        else if (context.IsChanging)
        {
            CompleteAt ??= round;
        }
        else
        {
            _complete = _complete.With(place);
            Progress = Progress with
            {
                IsComplete = Progress.IsComplete || context.Configuration.Quorums.IsPhase2Quorum(_complete),
            };
        }
    }

    /// <summary>Takes the next registers of a member.</summary>
    public void Take(NodeId from, ulong ticket, ScanPage page)
    {
        if (_isRunning && ticket == (_ticket | TicketFlag) && !_isMerged)
        {
            _pages[context.Configuration.PlaceOf(from)] = page;
            if (context.Configuration.Quorums.IsPhase1Quorum(ScanExchange.ReportersOf(_pages)))
            {
                WriteRegisters();
            }
        }
    }

    /// <summary>
    /// Another node that runs the rescan lists the registers from this key on, or writes this one. If both nodes run
    /// it, the less preferred one stops. Otherwise they would outbid each other, and move each value several times.
    /// </summary>
    public void TakePeerPosition(NodeId peer, ReadOnlySpan<byte> key)
    {
        if (context.IsChanging && (peer != _peerPosition.Node || key.SequenceCompareTo(_peerPosition.Key) > 0))
        {
            (_peerPosition, _peerAdvancedAt) = ((peer, key.ToArray()), context.Now);
            if (Preferred != context.Self && context.Peers.IsPreferredToSelf(peer, Hash))
            {
                _isRunning = false;
                _unwritten.Clear();
            }
        }
    }

    /// <summary>When the next turn is due.</summary>
    public Instant Next => Progress.IsComplete || !context.IsMember ? Instant.Never
        : CompleteAt is not null ? context.Now
        : _unwritten.Count > 0 && Writes.HasRoom ? context.Now
        : _isRunning && Writes.Count == 0 ? Instant.Min(_surveyDue, _pageDue)
        : _surveyDue;

    /// <summary>Does what is due.</summary>
    /// <param name="persistedUpTo">The last durable record.</param>
    public void Turn(ulong persistedUpTo)
    {
        if (Progress.IsComplete || CompleteAt is not null || !context.IsMember)
        {
            return;
        }
        if (context.Now >= _surveyDue)
        {
            SkipSilentNode();
            _surveyDue = context.Now + context.Options.ResendAfter;
            MessageWriter.Survey(context.Outbox);
            context.Outbox.SendToOthers(after: 0);
        }
        if (!context.IsChanging)
        {
            return;
        }
        if (_isRunning)
        {
            Continue(persistedUpTo);
        }
        else if (context.Configuration.Quorums.IsPhase1Quorum(_answered)
            && (Preferred == context.Self || HasPeerStalled()))
        {
            _isRunning = true;
            BeginPage();
        }
    }

    private Rewrites Writes => field ??= new Rewrites(context, rounds, written => _hasFailed |= written is null);

    private ulong Hash => SplitMix64.Mix(context.Configuration.Number);

    private NodeId Preferred => context.Peers.PreferredFor(Hash);

    /// <summary>
    /// A node whose disk stalls still sends messages, but writes nothing. The others take over one after the other, so
    /// that their ballots do not compete.
    /// </summary>
    private bool HasPeerStalled() => context.Now - (_peerAdvancedAt ??= context.Now)
        > context.Options.RequestTimeout
            + (context.Options.ForwardPatienceMax * context.Configuration.PlaceOf(context.Self));

    /// <summary>
    /// A node that has lost its disk is connected, but never runs the rescan. Another one must do it. The silence
    /// counts from the first survey, because a sound node can adopt the configuration later than this one.
    /// </summary>
    private void SkipSilentNode()
    {
        _beganAt ??= context.Now;
        if (context.IsChanging && Preferred != context.Self
            && context.Now - _beganAt.Value > context.Options.ForwardPatienceMax
            && context.Now - context.Peers.HeardAt(Preferred) > context.Options.ForwardPatienceMax)
        {
            context.Peers.MarkSilent(Preferred);
        }
    }

    private void Continue(ulong persistedUpTo)
    {
        if (_ownPage is { } own && _ownPageAfter <= persistedUpTo)
        {
            _ownPage = null;
            Take(context.Self, _ticket | TicketFlag, own);
        }
        while (Writes.HasRoom && _unwritten.TryDequeue(out var entry))
        {
            if (_mayPostpone && context.Acceptor.AcceptedOf(entry.Key.Span) > entry.Accepted)
            {
                _hasPostponed = true; // A client has written it since. The next list probably shows it as done.
            }
            else if (!_hasFailed) // Otherwise the page is listed again.
            {
                Writes.Begin(entry);
            }
        }
        if (context.Now < _pageDue || Writes.Count > 0)
        {
            return;
        }
        if (!_isMerged)
        {
            Ask(_repetitions.Repeat(context)); // Not enough members have answered.
        }
        else if (_hasFailed || _hasPostponed)
        {
            BeginPage(isRepeated: true);
        }
        else if (_isLastPage)
        {
            // The members with these horizons may leave, while one that has missed deletions stays.
            context.Horizons.RaiseCommon(_horizonBefore);
            CompleteAt = _highestBefore;
        }
        else
        {
            _from = ScanRequest.Following(_lastKey);
            BeginPage();
        }
    }

    /// <summary>
    /// On a long link, a round that meets the write of a client delays it by several round trips. So the first pass
    /// over a page leaves out busy registers. A later one does not, because they could stay busy forever.
    /// </summary>
    private void BeginPage(bool isRepeated = false)
    {
        Array.Clear(_pages);
        (_isMerged, _hasFailed, _hasPostponed) = (false, false, false);
        _mayPostpone = !isRepeated && context.NearestRoundTrip() > TimeSpan.Zero;
        _ticket++;
        _ownPage = scans.PageOf(default, _from, PageKeys);
        _ownPageAfter = context.Acceptor.NewestRecord;
        Ask(_repetitions.Begin(context));
    }

    private void Ask(MemberSet receivers)
    {
        _pageDue = context.Now + context.Options.ResendAfter;
        MessageWriter.Scan(context.Outbox, _ticket | TicketFlag, default, _from.Span, PageKeys);
        context.Outbox.Send(receivers, after: 0);
    }

    /// <summary>
    /// Writes the registers of the pages, deleted ones included. A read without a write is not enough: the new members
    /// could have missed the value that the old ones hold.
    /// </summary>
    private void WriteRegisters()
    {
        var position = new int[_pages.Length];
        var count = 0;
        while (ScanExchange.TryLowest(_pages, position, out var key))
        {
            var newest = ScanExchange.TakeNewest(_pages, position, key, out var holders);
            count++;
            _lastKey = key;
            if (newest.Accepted.Round <= _highestBefore || !context.Configuration.Quorums.IsPhase2Quorum(holders))
            {
                _unwritten.Enqueue(newest);
            }
        }
        _isMerged = true;
        _isLastPage = Array.TrueForAll(_pages, static page => page is null or { IsLast: true });
        _pageDue = context.Now + TimeSpan.FromSeconds((double)count / context.Options.RescanPerSecondMax);
        Progress = Progress with
        {
            Examined = Progress.Examined + count,
            Rewritten = Progress.Rewritten + _unwritten.Count,
        };
    }
}
