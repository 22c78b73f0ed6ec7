using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Changes;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Expiry;
using Synod.Registers.Membership;
using Synod.Registers.Messages;
using Synod.Registers.Requests;
using Synod.Registers.Transactions;

namespace Synod.Registers.Reads;

/// <summary>
/// Reads registers without a write. If the reports do not prove the value, for example because a change is in progress,
/// the read asks again. Then it joins the queue of its key, whose next round writes the value back.
/// </summary>
internal sealed class ReadExchange
{
    /// <summary>How often the acceptors are asked before the value is written back.</summary>
    private const int TriesMax = 4;

    private readonly record struct OwnReport(ulong After, ulong Ticket, Report Report);

    private readonly RegisterContext _context;
    private readonly ChangeApplication _application;
    private readonly ChangeRounds _rounds;
    private readonly AttemptTable<ReadAttempt> _attempts;
    private readonly Queue<OwnReport> _ownReports = new();
    private readonly SharedValues _values = new();
    private readonly Action<ReadAttempt> _continue;

    public ReadExchange(RegisterContext context, ChangeApplication application, ChangeRounds rounds)
    {
        _context = context;
        _application = application;
        _rounds = rounds;
        _attempts = new AttemptTable<ReadAttempt>(
            context.DrawTicket(), () => new ReadAttempt(context.Configuration, context.Expiries));
        _continue = Continue;
        Snapshots = new SnapshotExchange(context, application);
    }

    /// <summary>Takes the reads of several registers at one moment.</summary>
    public SnapshotExchange Snapshots { get; }

    /// <summary>The number of reads in progress.</summary>
    public int Count => _attempts.Count;

    /// <summary>When the next turn is due.</summary>
    public Instant Next => Instant.Min(_attempts.NextDue, Snapshots.Next);

    /// <summary>Begins a read.</summary>
    public void Add(ReadRequest request, ulong hash)
    {
        var read = _attempts.Rent();
        (read.Request, read.Hash, read.Tries) = (request, hash, 0);
        read.Deadline = request.Deadline ?? _context.Now + _context.Options.TimeoutOf(request);
        read.LacksValue = false;
        read.WaitsSince = _context.Now;
        read.Owner = NodeId.None;
        read.Ages.Clear();
        if (BusyOwnerOf(read) is { } owner)
        {
            read.Known = _values.Replace(hash, read.Known, _context.Acceptor.Report(request.Key.Span, read.Known));
            if (!request.NeedsAge || StampOf(read.Known.AcceptedValue) == 0)
            {
                Forward(read, owner);
                return;
            }
        }

        Ask(read);
    }

    /// <summary>
    /// What this node had accepted when it sent the query. A peer omits the value from its report if it is the same.
    /// </summary>
    public Report KnownOf(ulong ticket) => _attempts.Find(ticket)?.Known ?? default;

    /// <summary>The ages that a read collects; null if it has ended.</summary>
    public AgeReports? AgesOf(ulong ticket) => _attempts.Find(ticket)?.Ages;

    /// <summary>Takes the report of an acceptor.</summary>
    /// <returns>False if the report is invalid, because no correct acceptor sends it.</returns>
    public bool TryTake(ulong ticket, in Report report)
    {
        if (_attempts.Find(ticket) is not { } read)
        {
            return true;
        }
        if (report.AcceptedBallot >= read.Reader.ValueBallot && !TryKeepValue(read, report))
        {
            return false;
        }

        var progress = read.Reader.Step(
            report with { AcceptedValue = report.AcceptedBallot.IsNone ? null : default(Value) });
        switch (IsFixedByOwnLock(read) ? ReadProgress.Known : progress)
        {
            case ReadProgress.Known:
                _context.Peers.Prefer(read.Reader.Answers);
                read.IsProved = true;
                if (!TryEnd(read, read.Reader.ValueBallot))
                {
                    _attempts.SetDue(read, _context.Now + _context.Options.ReadPatience);
                }

                break;
            case ReadProgress.Undecided:
                _attempts.SetDue(read, _context.Now + _context.Options.ReadPatience);
                break;
            default:
                if (read.Reader.HasQuorum)
                {
                    _attempts.SetDue(read, _context.Now + _context.Options.ReadPatience);
                }
                break;
        }
        return true;
    }

    /// <summary>Takes what a round of the owner has chosen. That round has ended after the read began.</summary>
    /// <returns>False if the answer is invalid.</returns>
    public bool TryTakeChosen(ulong ticket, in Report chosen)
    {
        if (_attempts.Find(ticket) is not { } read || read.Owner != chosen.From)
        {
            return true;
        }

        if (!TryKeepValue(read, chosen))
        {
            return false;
        }

        if (!TryEnd(read, chosen.AcceptedBallot))
        {
            WriteBack(read);
        }

        return true;
    }

    /// <summary>Continues reads that are due, and takes the reports of this node's acceptor that are durable.</summary>
    /// <param name="persistedUpTo">The last durable record. An acceptor reports durable states only.</param>
    public void Turn(ulong persistedUpTo)
    {
        while (_ownReports.TryPeek(out var own) && own.After <= persistedUpTo)
        {
            _ownReports.Dequeue();
            Check.That(TryTake(own.Ticket, own.Report));
        }
        _attempts.ContinueDue(_context.Now, _continue);
        Snapshots.Turn(persistedUpTo);
    }

    /// <summary>Fails all reads in progress.</summary>
    public void Stop()
    {
        Snapshots.Stop();
        while (_attempts.Count > 0)
        {
            Fail(_attempts.Active[0], RegisterFailure.NotServing);
        }
    }

    /// <summary>Ends all reads in progress. Those of clients begin again under the next configuration.</summary>
    public void Park(ParkedRequests parked)
    {
        Snapshots.Stop();
        while (_attempts.Count > 0)
        {
            var read = _attempts.Active[0];
            if (read.Request.IsParked)
            {
                parked.Reads.Add(read.Request);
            }
            Release(read);
        }
    }

    private void Ask(ReadAttempt read)
    {
        var key = read.Request.Key.Span;
        var isUnanswered = read.Tries++ > 1 && !read.Reader.HasQuorum;
        var receivers = isUnanswered ? read.Repetitions.Repeat(_context) : read.Repetitions.Begin(_context);
        // An acceptor that has changed since the last try gets the patches, so it will have the next value too.
        read.LacksValue = read.LacksValue && _context.Acceptor.AcceptedOf(key) == read.Known.AcceptedBallot;
        read.Known = _values.Replace(read.Hash, read.Known, _context.Acceptor.Report(key, read.Known));
        read.IsProved = false;
        if (!isUnanswered) // Otherwise the reports stay, because not every voter is asked again now.
        {
            read.Reader.Begin();
        }
        if (read.Request.NeedsAge && (read.Tries > 1 || StampOf(read.Known.AcceptedValue) != 0))
        {
            _context.AskForAges(read.Ticket, key);
        }
        var isDurable = _context.Acceptor.IsDurable(read.Hash);
        if (isDurable && read.Tries == 1)
        {
            // The reports of a quorum are usually equal, so the first try queries only as many peers as necessary.
            _attempts.SetDue(read, _context.Now + _context.Options.ReadPatience);
            SendQuery(read, _context.Peers.ChooseQuorum());
        }
        else
        {
            _attempts.SetDue(read, _context.Now + _context.Options.ResendAfter);
            SendQuery(read, receivers);
        }
        if (isDurable)
        {
            Check.That(TryTake(read.Ticket, read.Known));
        }
        else
        {
            _ownReports.Enqueue(new OwnReport(_context.Acceptor.RecordOf(read.Hash), read.Ticket, read.Known));
        }
    }

    /// <summary>
    /// For a long value, the peers report only their ballots. Beside a writer they are often one patch ahead of this
    /// node or behind it, and would each send the whole value.
    /// </summary>
    private void SendQuery(ReadAttempt read, MemberSet receivers)
    {
        var key = read.Request.Key.Span;
        if (!WantsValue(read))
        {
            MessageWriter.QueryBallot(_context.Outbox, read.Ticket, key);
        }
        else
        {
            MessageWriter.Query(_context.Outbox, read.Ticket, read.Known.AcceptedBallot, key);
        }
        _context.Outbox.Send(receivers, after: 0);
    }

    private bool WantsValue(ReadAttempt read) =>
        read.LacksValue || !(read.Known.AcceptedValue?.Length > _context.Options.ShortValueBytesMax);

    /// <returns>False if the ballot has had another value.</returns>
    private bool TryKeepValue(ReadAttempt read, in Report report)
    {
        if (report.AcceptedValue is null)
        {
            return true;
        }

        if (report.AcceptedBallot == read.Highest.AcceptedBallot)
        {
            return report.AcceptedValue == read.Highest.AcceptedValue;
        }

        read.Highest = _values.Replace(read.Hash, read.Highest, report);
        return true;
    }

    private bool TryFindValue(ReadAttempt read, Ballot ballot, out Value? value)
    {
        if (ballot.IsNone)
        {
            value = null;
            return true;
        }
        // If no report had the value, this node's acceptor may have got it since.
        var holder = ballot == read.Highest.AcceptedBallot
            ? read.Highest
            : _context.Acceptor.Report(read.Request.Key.Span, read.Known);
        value = holder.AcceptedValue;
        return holder.AcceptedBallot == ballot;
    }

    /// <summary>
    /// The reader's lock was chosen before the read began, so the highest value of a quorum descends from it. If that
    /// value still has the intent, its content is the chosen one. Only a time to live can change under an intent.
    /// </summary>
    private bool IsFixedByOwnLock(ReadAttempt read) =>
        read.Request is StepRead { Holder: { } holder } && read.Reader.HasQuorum
        && TryFindValue(read, read.Reader.ValueBallot, out var highest)
        && RegisterContent.TransactionsOf(highest).Intent?.Transaction == holder
        && !(read.Request.NeedsAge && StampOf(highest) != 0);

    /// <summary>Continues with a proved ballot. Returns false if the read lacks the value or its age.</summary>
    private bool TryEnd(ReadAttempt read, Ballot ballot)
    {
        _context.QuorumSeenAt = _context.Now;
        var key = read.Request.Key.Span;
        if (!TryFindValue(read, ballot, out var chosen))
        {
            read.LacksValue = true;
            return false;
        }

        if (chosen is { } dated && ContentHead.HasDate(dated.Span) && read.Request.UsesContent
            && _context.Expiries.AwaitsTimeOfDay(_context.Now))
        {
            _context.Transactions.Pause(read.Request, read.Deadline);
            Release(read);
            return true;
        }
        if (chosen is { } value && (_application.HasExpired(_context.Now, key, read.Hash, value)
            || _context.MayBeDead(ballot)))
        {
            // The client may see the register as empty only after its removal is chosen.
            WriteBack(read);
            return true;
        }
        var request = read.Request;
        if (_context.Transactions.TryBlock(request, chosen, read.Deadline, hasExpired: false))
        {
            Release(read);
            return true;
        }
        if (request.NeedsAge && !read.Ages.IsBounded(_context.Now, key, read.Hash, StampOf(chosen)))
        {
            // Another try asks for the ages. If they give no bound, the write-back restarts the time to live.
            return false;
        }
        var view = ChangeApplication.View(_context.Now, key, read.Hash, chosen, read.Ages);
        Release(read);
        _context.Counters.Reads++;
        _context.Inbox.End(request, view);
        return true;
    }

    private static ulong StampOf(Value? value) =>
        value is { } present && ContentHead.TryRead(present.Span, out var head) ? head.ExpiryStamp : 0;

    private void Continue(ReadAttempt read)
    {
        if (_context.IsOver(read.Deadline))
        {
            Fail(read, _context.TimeoutOf(read.Request));
        }
        else if (read.Owner != NodeId.None)
        {
            AwaitOwner(read);
        }
        else if (read.Reader.HasQuorum && (read.Tries >= TriesMax || IsBehindWriter(read)))
        {
            JoinQueue(read);
        }
        else if (!read.Reader.HasQuorum && read.Repetitions.AnswerDue(_context) is var due && due > _context.Now)
        {
            _attempts.SetDue(read, due);
        }
        else
        {
            Ask(read);
        }
    }

    /// <summary>Beside a writer, further tries rarely prove more. On a long link they also take too long.</summary>
    private bool IsBehindWriter(ReadAttempt read) =>
        !read.IsProved && _context.Now - read.WaitsSince >= _context.Options.ForwardPatience
        && (_context.PeerChanges.Contains(_context.Now, read.Hash)
            || _rounds.Contains(read.Request.Key.Span, read.Hash));

    /// <summary>
    /// The owner, if it keeps changing the key far from this node. This node's copy is then always behind, and the
    /// queue takes no longer than one try.
    /// </summary>
    private NodeId? BusyOwnerOf(ReadAttempt read) =>
        _context.PeerChanges.Contains(_context.Now, read.Hash) && _context.Owners.Of(read.Hash) is var owner
        && _context.Owners.IsBetterPlaced(owner) && _context.Acceptor.AcceptedOf(read.Request.Key.Span).Node == owner
        && CanForwardTo(owner)
            ? owner
            : null;

    private bool CanForwardTo(NodeId owner) =>
        owner != _context.Self && _context.IsGateOpen() && !_context.Silence.HasBacklog(owner);

    private void JoinQueue(ReadAttempt read)
    {
        // A proved read lacks what only a round of this node finds.
        var owner = _context.Owners.Of(read.Hash);
        if (!read.IsProved && CanForwardTo(owner))
        {
            Forward(read, owner);
        }
        else
        {
            WriteBack(read);
        }
    }

    private void Forward(ReadAttempt read, NodeId owner)
    {
        read.Owner = owner;
        read.Request.HasQueued = true;
        read.WaitsSince = _context.Now;
        _attempts.SetDue(read, _context.Now + _context.Silence.CheckEvery);
        _context.Counters.ReadsWrittenBack++;
        MessageWriter.ForwardRead(_context.Outbox, read.Ticket, WantsValue(read), read.Request.Key.Span);
        _context.Outbox.Send(owner, after: 0);
    }

    private void AwaitOwner(ReadAttempt read)
    {
        if (_context.Silence.HasFailed(read.Owner, read.WaitsSince))
        {
            _context.Peers.MarkSilent(read.Owner);
            WriteBack(read);
        }
        else
        {
            _attempts.SetDue(read, _context.Now + _context.Silence.CheckEvery);
        }
    }

    private void WriteBack(ReadAttempt read)
    {
        _context.Counters.ReadsWrittenBack += read.Owner == NodeId.None ? 1 : 0;
        read.Request.HasQueued = true;
        _rounds.Add(read.Request.Key, read.Hash, new PendingChange
        {
            Request = read.Request,
            Deadline = read.Deadline,
        });
        Release(read);
    }

    private void Fail(ReadAttempt read, RegisterFailure failure)
    {
        var request = read.Request;
        Release(read);
        _context.Counters.Failed++;
        _context.Inbox.Fail(request, failure);
    }

    private void Release(ReadAttempt read)
    {
        read.Known = _values.Replace(read.Hash, read.Known, default);
        read.Highest = _values.Replace(read.Hash, read.Highest, default);
        read.Request = null!;
        read.Reader.Begin();
        _attempts.Release(read);
    }
}
