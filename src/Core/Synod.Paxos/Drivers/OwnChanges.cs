using Synod.Paxos.Functional;
using Synod.Paxos.Registers;

namespace Synod.Paxos.Drivers;

/// <summary>
/// Runs this member's requests to a register, one after another. A refused attempt may still have been chosen. So each
/// value is marked with the ballot that computed it, and the next attempt looks for that mark before it computes again.
/// </summary>
internal sealed class OwnChanges(NodeId self, Configuration cluster, DriverOptions options, Action<object> broadcast)
{
    private readonly Queue<(Request Request, Func<Value, Value>? Change)> _queue = new();
    private readonly RegisterProposer _proposer = new(cluster);
    private readonly Backoff _backoff = new(Driver.WaitMax * 2, options.FailureTimeout);

    /// <summary>The values that the attempts of the first request have computed.</summary>
    private readonly SortedDictionary<Ballot, Value> _computed = [];
    private Value _result;
    private Instant _prepareAt;

    /// <summary>The end of the wait for another member's attempt, or null. A wait can outlast a request.</summary>
    private Instant? _makesWayUntil;
    private object? _lastSent;
    private Instant _repeatAt;

    /// <param name="request">The request.</param>
    /// <param name="change">Null for a read.</param>
    public void Add(Request request, Func<Value, Value>? change) => _queue.Enqueue((request, change));

    public void Step(Instant now, ulong draw, in Reply reply)
    {
        // A request that has ended as "not done" must never be proposed.
        if (!_queue.TryPeek(out var first) || first.Request.HasEnded)
        {
            return;
        }
        switch (_proposer.Step(reply))
        {
            case Progress.Prepared:
                Propose(now, first.Request, first.Change);
                break;
            case Progress.Chosen:
                _backoff.Reset();
                first.Request.Succeed(_result);
                break;
        }
        // One refusal plans the next attempt, because the acceptors that could still complete a quorum may be down.
        if (reply.Kind == ReplyKind.Nack && reply.Ballot == _proposer.Ballot && _prepareAt == Instant.Never)
        {
            _prepareAt = now + _backoff.Next(draw);
        }
    }

    /// <summary>Begins the next attempt when it is due, or repeats the message of the present one.</summary>
    public void Continue(Instant now, RegisterState acceptor)
    {
        while (_queue.TryPeek(out var first) && first.Request.HasEnded)
        {
            _queue.Dequeue();
            _proposer.Abandon();
            _computed.Clear();
            _prepareAt = default;
        }
        if (_queue.Count == 0)
        {
            return;
        }
        if (now >= _prepareAt)
        {
            PrepareOrMakeWay(now, acceptor);
        }
        else if (now >= _repeatAt)
        {
            Send(now, _lastSent!);
        }
    }

    /// <summary>
    /// Lets another member finish the attempt that it has begun. The back-off alone favours the last winner, whose
    /// window is the smallest, so a busy member would starve the others.
    /// </summary>
    private void PrepareOrMakeWay(Instant now, RegisterState acceptor)
    {
        if (acceptor.Promised.Node != self && acceptor.Promised > acceptor.AcceptedBallot)
        {
            _makesWayUntil ??= now + options.RepeatInterval;
            if (now < _makesWayUntil)
            {
                return;
            }
        }
        var ballot = NextAfter(Ballot.Max(acceptor.Promised, _proposer.HighestRefusal));
        if (_makesWayUntil is not null)
        {
            // The other member may begin its next request at the same time, and could win each tie.
            ballot = NextAfter(ballot);
        }
        _makesWayUntil = null;
        _prepareAt = Instant.Never;
        Send(now, _proposer.Prepare(ballot));
    }

    private Ballot NextAfter(Ballot ballot) => ballot.NextFor(self, Configuration.FirstIncarnation);

    private void Propose(Instant now, Request request, Func<Value, Value>? change)
    {
        var found = _proposer.Value is { } bytes
            ? PaxosCodec.Decode<MarkedValue>(bytes.Span)
            : new MarkedValue([], default);
        var ownMark = found.Marks.FirstOrDefault(mark => mark.Node == self);
        var next = found;
        if (change is null)
        {
            _result = found.Value; // A read proposes it too, because it may not be chosen yet.
        }
        else if (_computed.TryGetValue(ownMark, out var earlier))
        {
            _result = earlier;
        }
        else
        {
            var result = request.Compute("change", () => change(found.Value));
            if (result is null)
            {
                return;
            }
            _result = result.Value;
            if (_result.Length > Driver.ValueBytesMax)
            {
                request.Fail($"The new value has {_result.Length} bytes, but the limit is {Driver.ValueBytesMax}.");
                return;
            }
            _computed.Add(_proposer.Ballot, _result);
            request.MayTakeEffect = true;
            next = new MarkedValue([.. found.Marks.Where(mark => mark != ownMark), _proposer.Ballot], _result);
        }
        Send(now, _proposer.Propose(new Value(PaxosCodec.Encode(next)), next: Ballot.None));
    }

    private void Send(Instant now, object message)
    {
        _lastSent = message;
        _repeatAt = now + options.RepeatInterval;
        broadcast(message);
    }
}
