namespace Synod.Paxos.Multi;

/// <summary>
/// The leader's part of linearizable reads without a log entry (read-index). A replica may serve a read after it has
/// applied the leader's chosen prefix as it was when the read began. This is safe only if no higher ballot had chosen
/// anything by then. So after the read arrived, members that together intersect every phase-1 quorum must confirm that
/// they have promised nothing higher.
/// </summary>
/// <remarks>
/// A question that a third node has relayed confirms nothing, because a node can confirm only its own promise. The
/// third node counts only when it answers a round.
/// </remarks>
internal sealed class ReadRounds(ReplicaContext context, ReadQuestion question)
{
    /// <summary>
    /// A waiting question: the node to answer, the node whose reads wait, and that node's number for them.
    /// </summary>
    private readonly record struct Waiting(NodeId Node, NodeId Asker, ulong Request);

    private readonly List<Waiting> _next = [];
    private readonly List<Waiting> _inRound = [];
    private ulong _round;
    private Slot _index;
    private MemberSet _confirmed;
    private Instant _sentAt;

    /// <summary>Whether a round is open.</summary>
    public bool IsOpen => _inRound.Count > 0;

    /// <summary>
    /// Adds a question of this node's host or of a follower. A node has one question at a time: a later one replaces
    /// the one before. A question that is already in the open round is not added again.
    /// </summary>
    public void Add(NodeId node, NodeId asker, ulong request)
    {
        var added = new Waiting(node, asker, request);
        if (_inRound.Contains(added))
        {
            return;
        }
        for (var i = 0; i < _next.Count; i++)
        {
            if (_next[i].Node == node && _next[i].Asker == asker)
            {
                _next[i] = added;
                return;
            }
        }
        _next.Add(added); // At most one for each pair of voters.
    }

    /// <summary>This node now leads, so it answers its own open question.</summary>
    public void AddOwnQuestion()
    {
        if (question.Withdraw() is { } request)
        {
            Add(context.Self, context.Self, request);
        }
    }

    /// <summary>
    /// Whether a follower's confirmation and the leader's own are enough, so that no round is needed.
    /// </summary>
    /// <remarks>A learner confirms nothing, and its place can be beyond those of a <see cref="MemberSet"/>.</remarks>
    public bool SufficesWith(int place) => context.Quorums.MeetsEveryPhase1Quorum(
        MemberSet.Empty.With(context.Place).With(context.Votes(place) ? place : context.Place));

    /// <summary>
    /// Starts the next round if none is open; otherwise repeats the open one when its answers are overdue.
    /// </summary>
    public void Run(Ballot ballot, Slot chosenUpTo, bool mayServe)
    {
        if (mayServe && !IsOpen && _next.Count > 0)
        {
            _inRound.AddRange(_next);
            _next.Clear();
            _round = checked(_round + 1);
            _index = chosenUpTo;
            _confirmed = MemberSet.Empty.With(context.Place);
            if (!TryFinish())
            {
                Ask(ballot);
            }
        }
        if (IsOpen && context.Now - _sentAt >= context.Options.RetransmitInterval)
        {
            Ask(ballot);
        }
    }

    /// <summary>
    /// A member has confirmed that it promised nothing above the leader's ballot since the round began.
    /// </summary>
    public void Confirm(int place, ulong round)
    {
        if (IsOpen && round == _round)
        {
            _confirmed = _confirmed.With(place);
            TryFinish();
        }
    }

    /// <summary>
    /// This node stops leading. Followers ask the next leader themselves; this node asks it for its own host's reads.
    /// </summary>
    public void Abandon()
    {
        AskNextLeader(_inRound);
        AskNextLeader(_next);
        _next.Clear();
        _inRound.Clear();
    }

    /// <summary>
    /// Sends the answer to a follower, directly or through the node that relayed the question, or to the own host.
    /// </summary>
    public void Answer(NodeId node, NodeId asker, ulong request, Slot index)
    {
        if (asker == context.Self)
        {
            context.Output.Reads.Add(new ReadReady(request, index, Instant.Never));
        }
        else
        {
            context.Output.Send(node, new ReadIndexed(request, index, asker));
        }
    }

    public void Write(StateWriter writer)
    {
        writer.WriteNumber(_round);
        Write(writer, _next);
        Write(writer, _inRound);
        if (IsOpen)
        {
            writer.Write(_index);
            writer.Write(_confirmed);
            writer.WriteSince(_sentAt, context.Now, context.Options.RetransmitInterval);
        }
    }

    public void Read(ref StateReader reader)
    {
        _round = reader.ReadNumber();
        Read(ref reader, _next);
        Read(ref reader, _inRound);
        if (IsOpen)
        {
            _index = reader.ReadSlot();
            _confirmed = reader.ReadMemberSet();
            _sentAt = reader.ReadSince(context.Now);
        }
    }

    private static void Write(StateWriter writer, List<Waiting> waiting)
    {
        writer.WriteNumber((ulong)waiting.Count);
        foreach (var (node, asker, request) in waiting)
        {
            writer.Write(node);
            writer.Write(asker);
            writer.WriteNumber(request);
        }
    }

    private static void Read(ref StateReader reader, List<Waiting> waiting)
    {
        waiting.Clear();
        for (var left = reader.ReadCount(); left > 0; left--)
        {
            waiting.Add(new Waiting(reader.ReadNodeId(), reader.ReadNodeId(), reader.ReadNumber()));
        }
    }

    private void AskNextLeader(List<Waiting> waiting)
    {
        foreach (var (_, asker, request) in waiting)
        {
            if (asker == context.Self)
            {
                question.Ask(request);
            }
        }
    }

    private void Ask(Ballot ballot)
    {
        _sentAt = context.Now;
        for (var place = 0; place < context.Voters.Count; place++)
        {
            if (!_confirmed.Contains(place))
            {
                context.Output.Send(context.Voters[place], new Confirm(ballot, _round));
            }
        }
    }

    private bool TryFinish()
    {
        if (!context.Quorums.MeetsEveryPhase1Quorum(_confirmed))
        {
            return false;
        }
        foreach (var (node, asker, request) in _inRound)
        {
            Answer(node, asker, request, _index);
        }
        _inRound.Clear();
        return true;
    }
}
