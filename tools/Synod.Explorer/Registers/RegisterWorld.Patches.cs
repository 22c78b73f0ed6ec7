using Synod.Paxos;
using Synod.Paxos.Registers;

namespace Synod.Explorer.Registers;

public sealed partial class RegisterWorld
{
    /// <summary>Sends an Accept, with or without a condition. It is a patch if phase 1 has found a value.</summary>
    private void SendAccept(ulong code, Ballot baseBallot, Value? baseValue) => _pool.Send(
        _options.MakeJournal is not null && baseValue is { } value ? _codes.AsPatched(code, baseBallot, value) : code);

    /// <summary>An acceptor can crash at any time. Its newest checkpoint can span any of its records.</summary>
    private void ListRestarts(ActionList actions, int place)
    {
        for (var read = 0; read <= _acceptors[place].Journal?.Count; read++)
        {
            for (var begun = 0; begun <= read; begun++)
            {
                actions.Add(new WorldAction(RestartAcceptor, place, (ulong)((begun << 8) | read)));
            }
        }
    }

    private static (int Begun, int Read) CheckpointOf(WorldAction restart) =>
        ((int)(restart.Argument >> 8), (int)(restart.Argument & 255));

    /// <returns>Whether the restart has changed the acceptor, which it must not.</returns>
    private bool Restart(WorldAction action)
    {
        var acceptor = _acceptors[action.Process];
        var (begun, read) = CheckpointOf(action);
        if (acceptor.Journal!.Recover(begun, read) == (acceptor.State.AcceptedBallot, acceptor.State.AcceptedValue))
        {
            return false;
        }
        _seen |= Wonders.WrongValue;
        return true;
    }

    private bool AnswerPatch(int place, ulong code)
    {
        var acceptor = _acceptors[place];
        var state = acceptor.State;
        var (accept, named) = _codes.AsConditionalAccept(code);
        var patch = PatchSearch.Between(
            acceptor.Journal!.BaseFor(named, state.AcceptedBallot), _codes.BaseValueOf(code), accept.Value.Span)!.Value;
        var isConditional = RegisterCodes.From(code) > 0;
        var self = _options.Configuration.Voters[place];
        switch (PatchRule.OfAccept(state, self, accept.Ballot, patch, isConditional, out var reply))
        {
            case PatchVerdict.Keep:
                return SendReply(reply);
            case PatchVerdict.BaseMissing:
                _seen |= Wonders.BaseMissing;
                return _pool.Send(_codes.AsWhole(code)); // The proposer can send it at any later time.
            case PatchVerdict.Apply when PatchJournal.Resolve(patch, state.AcceptedValue) == accept.Value:
                return Answer(place, _codes.AsWhole(code));
            default:
                _seen |= Wonders.WrongValue;
                return true;
        }
    }
}
