using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Core;
using Synod.Registers.Messages;
using Synod.Registers.Requests;

namespace Synod.Registers.Transactions;

/// <summary>
/// Runs the steps of this node's <see cref="TransactionTrace"/>s, and keeps notes for those of all members. A pause
/// only lets a trace end sooner, so no clock decides whether a copy is whole.
/// </summary>
internal sealed class TraceExchange(TransactionExchange exchange)
{
    /// <summary>Above this, the notes that were not asked for the longest time are dropped.</summary>
    private const int NotesMax = 4;

    private static readonly TimeSpan NotesKeptFor = TimeSpan.FromMinutes(10);

    private sealed class Step(TraceRequest request, ulong ticket, Instant began)
    {
        public TraceRequest Request => request;

        public ulong Ticket => ticket;

        public Instant Began { get; } = began;

        public Instant Due { get; set; } = began;

        public MemberSet Answered { get; set; }

        public List<ReadOnlyMemory<byte>> Keys { get; } = [];
    }

    private readonly List<TraceNotes> _notes = [];
    private readonly List<Step> _steps = [];
    private Ballot _pausedBy;
    private Instant _pauseAllowedAt;

    /// <summary>Until then, this node begins no transaction.</summary>
    public Instant PausedUntil { get; private set; }

    public Instant Next => _steps.Count == 0 ? Instant.Never : _steps.Min(static step => step.Due);

    /// <summary>A delayed transaction keeps most of its time. The next pause begins at least as much later.</summary>
    private TimeSpan PauseMax => exchange.Options.RequestTimeout * 0.4;

    /// <summary>Whether a trace waits for all transactions to end.</summary>
    public bool IsWaiting(Instant now) => now < _pauseAllowedAt;

    /// <summary>This node's acceptor holds a value with an intent or a commit record.</summary>
    public void Found(Instant now, ReadOnlySpan<byte> key)
    {
        for (var i = _notes.Count - 1; i >= 0; i--)
        {
            _notes[i].Add(key.ToArray());
            if (_notes[i].IsFull || now - _notes[i].AskedAt > NotesKeptFor)
            {
                _notes.RemoveAt(i);
            }
        }
    }

    public void Add(RegisterContext context, TraceRequest request)
    {
        // Questions do not wait for the ballot mark. So rounds could repeat after a restart, and match an old answer.
        if (request.Trace is { Configuration: null } trace)
        {
            trace.Id = new Ballot(context.DrawTicket() + 1, context.Self, context.Incarnation);
            trace.Configuration = context.Configuration;
            trace.Witnesses = new (Ballot, ulong)[context.Configuration.Voters.Count];
        }
        _steps.Add(new Step(request, context.DrawTicket(), context.Now));
    }

    public void Turn(RegisterContext context)
    {
        for (var i = _steps.Count - 1; i >= 0; i--)
        {
            var step = _steps[i];
            step.Request.Trace.IsBroken |= !HasSameVoters(context, step);
            var isDue = step.Due <= context.Now;
            if (isDue)
            {
                Ask(context, step);
            }
            if (HasEnded(context, step))
            {
                _steps.RemoveAt(i);
                step.Request.Trace.HasBegun = true;
                exchange.Inbox.End(step.Request, step.Keys);
            }
            else if (isDue && context.Now - step.Began >= context.Options.RequestTimeout && step.Keys.Count == 0)
            {
                _steps.RemoveAt(i);
                exchange.Inbox.Fail(step.Request, RegisterFailure.NoQuorum);
            }
        }
    }

    public void Stop(RegisterFailure failure)
    {
        foreach (var step in _steps)
        {
            step.Request.Trace.IsBroken |= step.Keys.Count > 0; // The members do not report these keys again.
            exchange.Inbox.Fail(step.Request, failure);
        }
        _steps.Clear();
    }

    /// <summary>Takes a Trace.</summary>
    public bool TryAnswer(RegisterContext context, NodeId from, ulong ticket, ref ByteReader reader)
    {
        var (trace, step, arrived) = (reader.Ballot(), (TraceStep)reader.U8(), reader.U64());
        if (reader.IsBad || step > TraceStep.End)
        {
            return false;
        }
        if (Note(context, trace, step) is { } notes)
        {
            var keys = notes.Report(arrived, exchange);
            MessageWriter.Traced(context.Outbox, ticket, notes.Id, notes.Reports, keys);
            context.Outbox.Send(from, context.Ballots.Record); // After a restart, notes must get another id.
        }
        return true;
    }

    /// <summary>Takes a Traced.</summary>
    public bool TryTake(RegisterContext context, NodeId from, ulong ticket, ref ByteReader reader)
    {
        var (notes, report, keys) = (reader.Ballot(), reader.U64(), new List<ReadOnlyMemory<byte>>());
        while (reader.Flag())
        {
            keys.Add(reader.Bytes().ToArray());
        }
        if (!reader.IsBad && _steps.Find(step => step.Ticket == ticket) is { } asking && HasSameVoters(context, asking))
        {
            Take(asking, context.Configuration.PlaceOf(from), notes, report, keys);
        }
        return !reader.IsBad;
    }

    /// <summary>
    /// Answers are stored by place. When a rescan ends, removed voters lose their places under the same number.
    /// </summary>
    private static bool HasSameVoters(RegisterContext context, Step step) =>
        step.Request.Trace.Configuration is { } began && began.Number == context.Configuration.Number
        && began.Voters.SequenceEqual(context.Configuration.Voters);

    private static void Take(Step step, int place, Ballot notes, ulong report, List<ReadOnlyMemory<byte>> keys)
    {
        if (step.Answered.Contains(place))
        {
            return;
        }
        var trace = step.Request.Trace;
        var counts = !trace.HasBegun || trace.Witnesses[place].Notes == notes;
        trace.Witnesses[place] = (counts ? notes : Ballot.None, report);
        step.Answered = step.Answered.With(place);
        step.Keys.AddRange(counts ? keys : []);
    }

    /// <summary>The connected peers.</summary>
    private static MemberSet PeersOf(RegisterContext context, bool skipsSilent = false) => context.Configuration.Voters
        .Where(node => node != context.Self && context.Peers.IsUp(node)
            && !(skipsSilent && context.Now - context.Peers.HeardAt(node) >= context.Options.ResendAfter))
        .Aggregate(MemberSet.Empty, (peers, node) => peers.With(context.Configuration.PlaceOf(node)));

    private static bool HasEnded(RegisterContext context, Step step)
    {
        var trace = step.Request.Trace;
        if (trace.IsBroken || step.Request.Step == TraceStep.End)
        {
            return true;
        }
        var witnesses = MemberSet.Empty;
        for (var place = 0; place < trace.Witnesses.Length; place++)
        {
            witnesses = trace.Witnesses[place].Notes.IsNone ? witnesses : witnesses.With(place);
        }
        var (quorums, waited) = (context.Configuration.Quorums, context.Now - step.Began);
        var hasQuorum = quorums.IsPhase1Quorum(step.Answered.Intersect(witnesses));
        var haveAllAnswered = step.Answered.ComplementIn(PeersOf(context, skipsSilent: trace.HasBegun)).Count == 0;

        // The trace survives the loss of a witness only if it has begun with more than a quorum.
        if (!trace.HasBegun && !haveAllAnswered && (!hasQuorum || waited < context.Options.ResendAfter))
        {
            return false;
        }
        trace.IsBroken = !quorums.IsPhase1Quorum(witnesses);

        // Only an empty report proves something. Keys that have arrived are not reported again, so they are passed on.
        return trace.IsBroken || (hasQuorum && (haveAllAnswered || waited >= context.Options.ResendAfter))
            || (step.Keys.Count > 0 && waited >= context.Options.ResendAfter);
    }

    private void Ask(RegisterContext context, Step step)
    {
        var (trace, kind) = (step.Request.Trace, step.Request.Step);
        step.Due = context.Now + context.Options.ResendAfter;
        var missing = step.Answered.ComplementIn(PeersOf(context));
        for (var place = 0; place < context.Configuration.Voters.Count; place++)
        {
            var arrived = trace.IsBroken ? 0 : trace.Witnesses[place].Report;
            if (missing.Contains(place))
            {
                MessageWriter.Trace(context.Outbox, step.Ticket, trace.Id, kind, arrived);
                context.Outbox.Send(MemberSet.Empty.With(place), after: 0);
            }
            else if (place == context.Configuration.PlaceOf(context.Self) && !step.Answered.Contains(place)
                && Note(context, trace.Id, kind) is { } notes && !trace.IsBroken)
            {
                var keys = notes.Report(arrived, exchange);
                Take(step, place, notes.Id, notes.Reports, keys);
            }
        }
    }

    /// <summary>Does a step of any member's trace. Returns the notes to report, or null.</summary>
    private TraceNotes? Note(RegisterContext context, Ballot trace, TraceStep step)
    {
        if (step == TraceStep.End)
        {
            _notes.RemoveAll(notes => notes.Trace == trace);
            if (_pausedBy == trace && context.Now < PausedUntil)
            {
                (PausedUntil, _pauseAllowedAt) = (context.Now, context.Now + (PauseMax - (PausedUntil - context.Now)));
            }
            return null;
        }
        if (step == TraceStep.Pause && !IsWaiting(context.Now))
        {
            (_pausedBy, PausedUntil, _pauseAllowedAt) = (trace, context.Now + PauseMax, context.Now + (2 * PauseMax));
        }
        var found = _notes.Find(notes => notes.Trace == trace);
        if (found is null && context.Acceptor.HasRestored)
        {
            if (_notes.Count == NotesMax)
            {
                _notes.Remove(_notes.MinBy(static notes => notes.AskedAt)!);
            }
            _notes.Add(found = new TraceNotes(trace, context.Ballots.Next()));
            foreach (var key in exchange.UnfinishedKeys)
            {
                found.Add(key);
            }
        }
        found?.AskedAt = context.Now;
        return found;
    }
}
