using Synod.Paxos;
using Synod.Paxos.Registers;

namespace Synod.Explorer.Registers;

public sealed partial class RegisterWorld
{
    private const int BeginChange = 1;
    private const int TryAgain = 2;
    private const int GiveUp = 3;
    private const int Crash = 4;
    private const int DeliverToAcceptor = 5;
    private const int DeliverToProposer = 6;
    private const int BeginRead = 7;
    private const int ReadFrom = 8;
    private const int BeginCollection = 9;
    private const int AskAcceptor = 10;
    private const int AskProposer = 11;
    private const int RestartAcceptor = 12;

    /// <inheritdoc/>
    public void ListActions(ActionList actions)
    {
        for (var i = 0; i < _proposers.Length; i++)
        {
            ListProposer(actions, i);
        }
        for (var i = 0; i < _pool.Count; i++)
        {
            if (RegisterCodes.IsAnswer(_pool[i]))
            {
                actions.Add(new WorldAction(
                    DeliverToProposer, _codes.ProposerOf(_codes.BallotOf(_pool[i])), _pool[i]));
                continue;
            }
            for (var place = 0; place < _acceptors.Length; place++)
            {
                if (RegisterCodes.From(_pool[i]) != place + 1)
                {
                    actions.Add(new WorldAction(DeliverToAcceptor, place, _pool[i]));
                }
            }
        }
        if (_readFrom is null && _reads < _options.ReadsMax)
        {
            actions.Add(new WorldAction(BeginRead, 0, 0));
        }
        for (var place = 0; place < _acceptors.Length; place++)
        {
            ListRestarts(actions, place);
            if (_readFrom is not null)
            {
                actions.Add(new WorldAction(ReadFrom, place, 0));
            }
            if (!_collector.Tombstone.IsNone)
            {
                actions.Add(new WorldAction(AskAcceptor, place, 0));
            }
            else if (_collections < _options.CollectionsMax
                && _acceptors[place].State.AcceptedValue is { } value && RegisterHistory.IsDeleted(value))
            {
                actions.Add(new WorldAction(BeginCollection, place, 0));
            }
        }
    }

    private void ListProposer(ActionList actions, int proposer)
    {
        var client = _clients[proposer];
        if (client.Attempts < _options.AttemptsPerProposer)
        {
            if (client.Begun < _options.Changes[proposer].Length)
            {
                actions.Add(new WorldAction(BeginChange, proposer, 0));
            }
            if (client.Pending != 0)
            {
                actions.Add(new WorldAction(TryAgain, proposer, 0));
            }
        }
        // To give up earlier has no other effect than not to receive an answer.
        if (client.Pending != 0 && _collector.Phase == CollectionPhase.Settling)
        {
            actions.Add(new WorldAction(GiveUp, proposer, 0));
        }
        if (_crashes < _options.CrashesMax && !IsOver(proposer) && client.Attempts > 0)
        {
            actions.Add(new WorldAction(Crash, proposer, 0));
        }
        if (client.Pending == 0 && _collector.Phase == CollectionPhase.Settling)
        {
            actions.Add(new WorldAction(AskProposer, proposer, 0));
        }
    }

    /// <inheritdoc/>
    public bool Apply(WorldAction action)
    {
        _seen = Wonders.None;
        var changed = Execute(action);
        if (changed && _options.DropsDeadMessages)
        {
            DropDeadMessages();
        }
        return changed;
    }

    private bool Execute(WorldAction action)
    {
        var process = action.Process;
        switch (action.Kind)
        {
            case BeginChange:
                var letter = _options.Changes[process][_clients[process].Begun];
                _clients[process] = _clients[process] with { Pending = letter, Begun = _clients[process].Begun + 1 };
                Attempt(process);
                return true;
            case TryAgain:
                Attempt(process);
                return true;
            case GiveUp:
                _clients[process].Pending = default;
                _proposers[process].Abandon();
                return true;
            case Crash:
                _crashes++;
                _clients[process].Pending = default;
                _proposers[process].Restart(_proposers[process].Mark);
                return true;
            case RestartAcceptor:
                return Restart(action);
            case DeliverToAcceptor:
                return StepAcceptor(process, action.Argument);
            case DeliverToProposer:
                StepProposer(process, action.Argument, isConditional: process < _options.ConditionalProposers);
                return true;
            case BeginRead:
                _reads++;
                _readFrom = _history.Latest;
                _reader.Begin();
                return true;
            case ReadFrom:
                StepReader(process);
                return true;
            case BeginCollection:
                _collections++;
                _collector.Begin(_acceptors[process].State.AcceptedBallot);
                return true;
            case AskAcceptor:
                _collector.Step(_acceptors[process].Report());
                return EndCollection();
            default:
                Check.That(action.Kind == AskProposer);
                _collector.Step(new Settled(_nodes[process], _collector.Tombstone));
                return EndCollection();
        }
    }

    private void Attempt(int proposer)
    {
        _clients[proposer].Attempts++;
        var node = _proposers[proposer];
        if (node.Phase is ProposerPhase.Preparing or ProposerPhase.Proposing)
        {
            node.Abandon();
        }
        if (node.Phase == ProposerPhase.Prepared)
        {
            _seen |= Wonders.OneRoundTrip;
            Propose(proposer);
            return;
        }
        _pool.Send(RegisterCodes.Of(node.Prepare()));
    }

    private (Value Value, bool PreparesNext) NextProposal(int proposer)
    {
        var client = _clients[proposer];
        var value = _proposers[proposer].Value?.ToString() ?? "";
        // A change that is in the value was made by an earlier attempt. It must not be made twice.
        value += value.Contains(client.Pending, StringComparison.Ordinal) ? "" : client.Pending;
        return (
            Value.FromText(value),
            _options.PreparesNext && client.Attempts < _options.AttemptsPerProposer
                && client.Begun < _options.Changes[proposer].Length);
    }

    private void Propose(int proposer)
    {
        var (value, preparesNext) = NextProposal(proposer);
        var (baseBallot, baseValue) = (_proposers[proposer].ValueBallot, _proposers[proposer].Value);
        var accept = _proposers[proposer].Propose(value, preparesNext);
        _history.Propose(accept);
        SendAccept(_codes.Of(accept), baseBallot, baseValue);
    }

    private void ProposeConditionally(int proposer, ulong promise)
    {
        var (value, preparesNext) = NextProposal(proposer);
        var (baseBallot, baseValue) = (_proposers[proposer].ValueBallot, _proposers[proposer].Value);
        var request = _proposers[proposer].ProposeConditionally(value, preparesNext);
        _history.Propose(request.Accept);
        SendAccept(_codes.Of(request, RegisterCodes.From(promise)), baseBallot, baseValue);
    }

    private void StepProposer(int proposer, ulong code, bool isConditional = false)
    {
        _pool.Arrive(code);
        var reply = _codes.AsReply(code);
        switch (_proposers[proposer].Step(reply))
        {
            case Progress.None when isConditional && _proposers[proposer].LacksOnePromise:
                ProposeConditionally(proposer, code);
                break;
            case Progress.Prepared:
                Propose(proposer);
                break;
            case Progress.Chosen:
                _seen |= _history.IsChosenAt(reply.Ballot) ? Wonders.None : Wonders.WrongAnswer;
                _clients[proposer].Pending = default;
                break;
        }
    }

    private bool StepAcceptor(int place, ulong code)
    {
        var before = _acceptors[place].State;
        var isPatch = RegisterCodes.Kind(code) == RegisterCodes.PatchedAccept;
        var changed = isPatch ? AnswerPatch(place, code) : Answer(place, code);
        var after = _acceptors[place].State;
        if (after.AcceptedBallot != before.AcceptedBallot)
        {
            _acceptors[place].Journal?.Add(after, isPatch);
        }
        _seen |= after.Promised < before.Promised ? Wonders.PromiseFell : Wonders.None;
        return changed;
    }

    private bool Answer(int place, ulong code)
    {
        var acceptor = _acceptors[place];
        var before = acceptor.State;
        Reply reply;
        switch (RegisterCodes.Kind(code))
        {
            case RegisterCodes.Prepare:
                reply = acceptor.Step(_codes.AsPrepare(code));
                break;
            case RegisterCodes.Accept:
                var accept = _codes.AsAccept(code);
                reply = acceptor.Step(accept);
                if (reply.Kind == ReplyKind.Accepted)
                {
                    _history.Vote(accept, place);
                }
                break;
            case RegisterCodes.ConditionalAccept:
                var request = _codes.AsConditionalAccept(code);
                reply = acceptor.Step(request);
                if (reply.Kind == ReplyKind.Accepted)
                {
                    _history.Vote(request.Accept, place);
                    _pool.Send(_codes.Of(request.Accept)); // The proposer can send it at any later time.
                }
                break;
            default:
                return acceptor.Step(new Collect(_codes.BallotOf(code), Floor: 0));
        }
        return SendReply(reply) || before != acceptor.State;
    }

    private bool SendReply(in Reply reply)
    {
        if (reply.Kind == ReplyKind.Nack)
        {
            // A refusal that arrives late has the same effect as a request that arrives late.
            if (_options.Refusals)
            {
                _proposers[_codes.ProposerOf(reply.Ballot)].Step(reply);
            }
            return _options.Refusals;
        }
        return _pool.Send(_codes.Of(reply));
    }

    private void StepReader(int place)
    {
        var progress = _reader.Step(_acceptors[place].Report());
        if (progress == ReadProgress.Known)
        {
            var isRight = _history.MayBeRead(_readFrom!.Value, _reader.ValueBallot, _reader.Value);
            _seen |= isRight ? Wonders.Read : Wonders.WrongRead;
        }
        _readFrom = progress == ReadProgress.None ? _readFrom : null;
    }

    private bool EndCollection()
    {
        if (_collector.Phase == CollectionPhase.Removing)
        {
            _pool.Send(RegisterCodes.Of(new Collect(_collector.Tombstone, Floor: 0)));
            _collector.Begin(Ballot.None);
        }
        return true;
    }
}
