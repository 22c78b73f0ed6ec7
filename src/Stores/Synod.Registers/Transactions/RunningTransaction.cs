using Synod.Paxos;
using Synod.Paxos.Transactions;
using Synod.Registers.Requests;

namespace Synod.Registers.Transactions;

/// <summary>
/// One attempt of a client's transaction: turns the steps of a <see cref="TransactionCoordinator"/> into requests. If
/// another node aborts it, the next attempt has another id.
/// </summary>
internal sealed class RunningTransaction : StepOwner
{
    private readonly ClientTransaction _client;
    private readonly TransactionCoordinator _coordinator;
    private readonly ulong[] _versions;
    private readonly ReadOnlyMemory<byte>[] _outcomes;
    private IReadOnlyList<ChangeResult>? _results;
    private StateReads? _reads;
    private KeyLists? _lists;
    private RegisterFailure? _failure;
    private bool _isDeclined;
    private bool _hasAnswered;
    private bool _isApplying;

    /// <summary>
    /// Whether another thread has got the states. It can outlast the deadline, which then only prevents a next attempt.
    /// </summary>
    private bool _isSlow;

    public RunningTransaction(TransactionExchange exchange, ClientTransaction client, Ballot id)
        : base(exchange)
    {
        var count = client.Request.Keys.Count;
        (_client, Id, _coordinator) = (client, id, new TransactionCoordinator(count));
        (_versions, _outcomes) = (new ulong[count], new ReadOnlyMemory<byte>[count]);
    }

    public Ballot Id { get; }

    public TransactionRequest Request => _client.Request;

    /// <summary>Whether its end depends on no other transaction.</summary>
    public bool Advances => _coordinator.Phase != CoordinatorPhase.Waiting;

    private Value Primary => new(Request.Keys[Request.Order[0]]);

    public override void Take(RegisterRequest ended)
    {
        if (ended is StepRead read)
        {
            _reads!.Take(read);
            return;
        }
        var step = (StepRequest)ended;
        var reply = step.Reply;
        _failure ??= step.Failure;
        if (reply.Answer == StepAnswer.Busy && !Request.Waits)
        {
            (_failure, reply) = (_failure ?? RegisterFailure.TooManyRequests, new StepReply(StepAnswer.Refused));
        }
        if (_coordinator.Phase is CoordinatorPhase.Waiting or CoordinatorPhase.Locking
            && reply.Answer == StepAnswer.Done && !_hasAnswered)
        {
            var index = Request.Order[step.Register];
            _failure ??= _client.Hold(reply.Data.Length - _outcomes[index].Length);
            (_versions[index], _outcomes[index]) = (reply.NextVersion, reply.Data);
            reply = _failure is null ? reply : new StepReply(StepAnswer.Unknown);
        }
        _coordinator.Take(step.Register, reply.Answer, reply.HasStaged);
    }

    public override void Continue()
    {
        do
        {
            while (_coordinator.Awaited < TransactionExchange.RequestsInFlightMax && Window.HasRoom
                && _coordinator.TryNext(out var kind, out var register))
            {
                _client.MayHaveCommitted |= kind == StepKind.Commit;
                _client.Send(
                    Window.Add(register < Request.Keys.Count ? StepOf(kind, register) : ListStepOf(kind, register)),
                    hasDeadline: kind is StepKind.Lock or StepKind.Stage && !_isSlow,
                    isCommit: kind == StepKind.Commit && !_isSlow);
                _client.ProlongIfFull(Window);
            }
        }
        while (_coordinator.Phase == CoordinatorPhase.Locked && TryDecide());
        if (_coordinator.Outcome != TransactionOutcome.Open && !_hasAnswered)
        {
            _hasAnswered = true;
            Answer();
        }
        if (_coordinator.Phase == CoordinatorPhase.Ended)
        {
            Exchange.Remove(this);
            EndApplying();
        }
    }

    /// <summary>Tells the request that this node does no more to free its registers.</summary>
    public void EndApplying()
    {
        if (_isApplying)
        {
            _isApplying = false;
            Request.IsApplying = false;
            Request.Applied();
        }
    }

    private StepRequest StepOf(StepKind kind, int register)
    {
        var index = Request.Order[register];
        var step = kind switch
        {
            StepKind.Lock => new TransactionStep(
                kind, Id, register == 0 ? default(Value?) : Primary,
                Request is ChangesRequest request ? new Value(request.Changes[index]) : default(Value?)),
            StepKind.Stage => new TransactionStep(
                kind, Id, Data: TransactionCodec.Encode(_results![index], _versions[index])),
            StepKind.Commit => new TransactionStep(kind, Id, Data: _lists!.Record),
            _ => new TransactionStep(kind, Id),
        };
        var waits = Request.Waits && _coordinator.Phase == CoordinatorPhase.Waiting;
        if (kind == StepKind.Lock && Request is ChangesRequest changes)
        {
            var change = changes.Changes[index].Span;
            return new StepRequest(Exchange, this, Request.Keys[index], step, waits, changes.LengthCreatedBy(change))
            {
                Register = register,
                IsHeavy = changes.IsHeavy(change),
            };
        }
        return new StepRequest(Exchange, this, Request.Keys[index], step, waits) { Register = register };
    }

    /// <summary>The <see cref="IntentReserve"/> has counted the memory of the lists.</summary>
    private StepRequest ListStepOf(StepKind kind, int register)
    {
        var list = register - Request.Keys.Count;
        var step = kind == StepKind.Lock
            ? new TransactionStep(kind, Id, Primary) : new TransactionStep(kind, Id, Data: _lists!.WriteOf(list));
        return new StepRequest(Exchange, this, _lists!.KeyOf(list), step)
        {
            Register = register,
            StaysHere = true,
            IgnoresMemoryLimit = true,
        };
    }

    /// <summary>
    /// A computation without a write commits too. Only the commit proves that no lock was lost while the states were
    /// read.
    /// </summary>
    private bool TryDecide()
    {
        if (Request is ChangesRequest changes)
        {
            _isDeclined = !Array.TrueForAll(_outcomes, outcome => changes.Accepts(outcome.Span));
            Decide(commits: !_isDeclined);
            return true;
        }
        _reads ??= new StateReads(Exchange, this, _client, holder: Id);
        if (!_reads.Continue())
        {
            return false;
        }
        var states = _reads.States;
        for (var i = 0; !_isSlow && i < states.Length; i++)
        {
            states[i] = states[i] with { NextVersion = _versions[i] };
        }
        if ((_failure ??= _reads.Failure) is null && _client.WaitsForResults(this, states))
        {
            _isSlow = true;
            return false;
        }
        if (_failure is null && _client.WaitsForProcessor(this))
        {
            return false;
        }
        _failure ??= _client.Compute(states, out _results);
        for (var register = 0; _failure is null && register < _results?.Count; register++)
        {
            if (_results[Request.Order[register]].Writes)
            {
                _coordinator.Stage(register);
            }
        }
        Decide(commits: _failure is null);
        return true;
    }

    private void Decide(bool commits)
    {
        if (commits)
        {
            _lists = new KeyLists(Id, TransactionCodec.EncodeKeys(
                Request.Order.Where((_, register) => register > 0 && _coordinator.Writes(register))
                    .Select(index => Request.Keys[index]),
                Exchange.Options.RecordKeyBytesMax));
            _coordinator.StageLists(_lists.Count);
        }
        _coordinator.Decide(commits);
    }

    private void Answer()
    {
        if (_coordinator.Outcome == TransactionOutcome.Committed || _isDeclined)
        {
            // A client that has failed meanwhile gets no second end.
            _isApplying = _coordinator.Phase == CoordinatorPhase.Applying && _client.Place is not null;
            Request.IsApplying = _isApplying;
            _client.End(_outcomes, hasCommitted: !_isDeclined);
            return;
        }
        _client.MayHaveCommitted = _coordinator.Outcome == TransactionOutcome.Unknown;
        if (_client.MayHaveCommitted || _failure is not null)
        {
            _client.FailWith(_failure);
        }
        else
        {
            Exchange.Begin(_client);
        }
    }
}
