using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Changes;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Expiry;
using Synod.Registers.Messages;

namespace Synod.Registers.Reads;

/// <summary>
/// Reads several registers from this node's acceptor, after peers have compared all their ballots in one message. If
/// the acceptors of a quorum hold the same ballots at one moment, these values are chosen, and no later ones are. This
/// acceptor holds them from the question to the end, so the moment of one peer's answer is such a moment.
/// </summary>
/// <remarks>
/// Several peers answer at different moments. So they are asked twice, and the moment lies between the questions.
/// </remarks>
internal sealed class SnapshotExchange
{
    /// <summary>A question and its answer are computed within one turn, which these limits keep short.</summary>
    private const int KeysMax = 4096;
    private const int BytesMax = 2 << 20;
    private const int KeyBytesMax = 128 << 10;

    private readonly RegisterContext _context;
    private readonly ChangeApplication _application;
    private readonly AttemptTable<Question> _questions;
    private readonly Queue<(ulong After, ulong Ticket)> _ownAnswers = new();
    private readonly Action<Question> _continue;

    /// <summary>It stays empty, because no caller of a snapshot needs an exact time to live.</summary>
    private readonly AgeReports _noAges;

    public SnapshotExchange(RegisterContext context, ChangeApplication application)
    {
        _context = context;
        _application = application;
        _questions = new AttemptTable<Question>(context.DrawTicket(), static () => new Question());
        _noAges = new AgeReports(context.Expiries, context.Configuration.Voters.Count);
        _continue = Continue;
    }

    /// <summary>When the next turn is due.</summary>
    public Instant Next => _questions.NextDue;

    private int OwnPlace => _context.Configuration.PlaceOf(_context.Self);

    public void Add(SnapshotRequest request)
    {
        // While members change, a quorum can hold a dead value.
        if (!_context.IsChanging && _context.IsGateOpen() && OwnBallots(request) is { } ballots)
        {
            Ask(request, ballots, earlier: null, _context.Peers.ChooseQuorum());
        }
        else
        {
            request.Done(null);
        }
    }

    /// <summary>Answers the question of a peer. Returns false if it is malformed.</summary>
    public bool TryAnswer(NodeId from, ulong ticket, ref ByteReader reader)
    {
        var areEqual = true;
        ulong record = 0;
        while (reader.Flag())
        {
            var ballot = reader.Ballot();
            var key = reader.Bytes().Span;
            areEqual &= _context.Acceptor.AcceptedOf(key) == ballot;
            record = Math.Max(record, _context.Acceptor.RecordOf(KeyHash.Of(key)));
        }
        if (reader.IsBad)
        {
            return false;
        }
        // A value that a power failure can still take away is not chosen.
        MessageWriter.BallotsCompared(_context.Outbox, ticket, areEqual);
        _context.Outbox.Send(from, areEqual ? record : 0);
        return true;
    }

    /// <summary>Takes the answer of a peer. Returns false if it is malformed.</summary>
    public bool TryTake(NodeId from, ulong ticket, ref ByteReader reader)
    {
        var areEqual = reader.Flag();
        if (!reader.IsBad && _questions.Find(ticket) is { } question)
        {
            if (areEqual)
            {
                Agree(question, _context.Configuration.PlaceOf(from));
            }
            else
            {
                End(question, null);
            }
        }
        return !reader.IsBad;
    }

    /// <param name="persistedUpTo">The last durable record.</param>
    public void Turn(ulong persistedUpTo)
    {
        while (_ownAnswers.TryPeek(out var own) && own.After <= persistedUpTo)
        {
            _ownAnswers.Dequeue();
            if (_questions.Find(own.Ticket) is { } question)
            {
                Agree(question, OwnPlace);
            }
        }
        _questions.ContinueDue(_context.Now, _continue);
    }

    /// <summary>Ends all snapshots without a result.</summary>
    public void Stop()
    {
        while (_questions.Count > 0)
        {
            End(_questions.Active[0], null);
        }
    }

    /// <summary>Returns null if a register needs a read of its own, or if they are too many for one turn.</summary>
    private Ballot[]? OwnBallots(SnapshotRequest request)
    {
        if (request.Keys.Count > KeysMax || request.KeyBytes > KeyBytesMax)
        {
            return null;
        }
        var ballots = new Ballot[request.Keys.Count];
        var bytes = 0;
        for (var i = 0; i < ballots.Length; i++)
        {
            var register = _context.Acceptor.View(request.Keys[i].Span);
            bytes += register.Value.Length;
            if (bytes > BytesMax || ContentHead.HasTransactions(register.Value)
                || (request.ReadsTimeToLive && ContentHead.HasTimeToLive(register.Value)))
            {
                return null;
            }
            ballots[i] = register.Accepted;
        }
        return ballots;
    }

    private void Ask(SnapshotRequest request, Ballot[] ballots, MemberSet? earlier, MemberSet receivers)
    {
        var question = _questions.Rent();
        question.Request = request;
        question.Ballots = ballots;
        question.Earlier = earlier;
        question.Agreeing = MemberSet.Empty;
        question.Unasked = earlier is null ? receivers.ComplementIn(_context.Others) : MemberSet.Empty;
        question.GivesUpAt = _context.Now + _context.Options.ResendAfter + (_context.NearestRoundTrip() * 2);
        _questions.SetDue(question, _context.Now + _context.Options.ReadPatience);
        Send(question, receivers);
        var record = request.Keys.Max(key => _context.Acceptor.RecordOf(KeyHash.Of(key.Span)));
        if (record <= _context.Acceptor.PersistedUpTo)
        {
            Agree(question, OwnPlace);
        }
        else
        {
            _ownAnswers.Enqueue((record, question.Ticket));
        }
    }

    private void Send(Question question, MemberSet receivers)
    {
        if (receivers.Count > 0)
        {
            MessageWriter.CompareBallots(_context.Outbox, question.Ticket, question.Request.Keys, question.Ballots);
            _context.Outbox.Send(receivers, after: 0);
        }
    }

    private void Agree(Question question, int place)
    {
        question.Agreeing = question.Agreeing.With(place);
        var holders = question.Agreeing.Intersect(question.Earlier ?? question.Agreeing);
        var quorums = _context.Configuration.Quorums;
        if (!holders.Contains(OwnPlace) || !quorums.IsPhase1Quorum(holders) || !quorums.IsPhase2Quorum(holders))
        {
            return;
        }
        _context.Peers.Prefer(holders);
        var peers = holders.Intersect(_context.Others);
        if (peers.Count > 1 && question.Earlier is null)
        {
            // The new ticket tells the second answers from late first ones.
            var (request, ballots) = (question.Request, question.Ballots);
            Release(question);
            Ask(request, ballots, holders, peers);
        }
        else
        {
            End(question, OwnStates(question));
        }
    }

    /// <summary>Returns null if a register has changed since the question, or can have expired.</summary>
    private RegisterView[]? OwnStates(Question question)
    {
        var now = _context.Now;
        var states = new RegisterView[question.Ballots.Length];
        for (var i = 0; i < states.Length; i++)
        {
            var key = question.Request.Keys[i].Span;
            var hash = KeyHash.Of(key);
            var own = _context.Acceptor.Report(key, default);
            if (own.AcceptedBallot != question.Ballots[i] || (own.AcceptedValue is { } value && MayHaveEnded(
                key, hash, value)))
            {
                return null;
            }
            states[i] = ChangeApplication.View(now, key, hash, own.AcceptedValue, _noAges);
        }
        _context.Counters.Reads += states.Length;
        return states;
    }

    private bool MayHaveEnded(ReadOnlySpan<byte> key, ulong hash, in Value value) =>
        ContentHead.HasTimeToLive(value.Span)
        && ((ContentHead.HasDate(value.Span) && _context.Expiries.AwaitsTimeOfDay(_context.Now))
            || _application.HasExpired(_context.Now, key, hash, value));

    /// <summary>Asks the other peers too, but repeats no question. The single reads deal with lost messages.</summary>
    private void Continue(Question question)
    {
        if (_context.Now >= question.GivesUpAt)
        {
            End(question, null);
            return;
        }
        Send(question, question.Unasked);
        question.Unasked = MemberSet.Empty;
        _questions.SetDue(question, question.GivesUpAt);
    }

    private void End(Question question, RegisterView[]? states)
    {
        var request = question.Request;
        Release(question);
        request.Done(states);
    }

    private void Release(Question question)
    {
        question.Request = null!;
        question.Ballots = [];
        _questions.Release(question);
    }

    private sealed class Question : Attempt
    {
        public SnapshotRequest Request { get; set; } = null!;

        /// <summary>Those of this node's acceptor before the first question, in the order of the keys.</summary>
        public Ballot[] Ballots { get; set; } = [];

        /// <summary>The voters that hold these ballots durably.</summary>
        public MemberSet Agreeing { get; set; }

        /// <summary>Those that have agreed to the first question; null if this is the first.</summary>
        public MemberSet? Earlier { get; set; }

        public MemberSet Unasked { get; set; }

        public Instant GivesUpAt { get; set; }
    }
}
