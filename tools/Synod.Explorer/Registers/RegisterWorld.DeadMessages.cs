using Synod.Paxos;
using Synod.Paxos.Registers;

namespace Synod.Explorer.Registers;

public sealed partial class RegisterWorld
{
    /// <summary>Removes messages that cannot change anything any more, because promises only rise.</summary>
    private void DropDeadMessages()
    {
        for (var place = 0; place < _acceptors.Length; place++)
        {
            _promised[place] = _acceptors[place].State.Promised;
        }
        for (var i = _pool.Count - 1; i >= 0; i--)
        {
            if (IsDead(_pool[i]))
            {
                _pool.ForgetAt(i);
            }
        }
        _history.DropDead(_promised, _isAwaited);
    }

    private bool IsAwaited(Ballot ballot) => _readFrom <= ballot
        || Array.Exists(_proposers, each => each.Phase == ProposerPhase.Proposing && each.Ballot == ballot);

    private bool IsDead(ulong code)
    {
        var ballot = _codes.BallotOf(code);
        if (RegisterCodes.Kind(code) == RegisterCodes.Collect)
        {
            return !Array.Exists(_acceptors, each => each.State.AcceptedBallot == ballot);
        }
        var proposer = _codes.ProposerOf(ballot);
        var node = _proposers[proposer];
        var isCurrent = node.Ballot == ballot && !IsOver(proposer);
        return RegisterCodes.Kind(code) switch
        {
            RegisterCodes.Prepare => !(isCurrent && _options.Refusals && node.Phase == ProposerPhase.Preparing)
                && !Array.Exists(_acceptors, each => each.State.Promised < ballot),
            RegisterCodes.Accept or RegisterCodes.ConditionalAccept or RegisterCodes.PatchedAccept =>
                !(isCurrent && _options.Refusals && node.Phase == ProposerPhase.Proposing)
                && !Array.Exists(
                    _acceptors, each => each.State.Promised <= ballot && each.State.AcceptedBallot != ballot),
            RegisterCodes.Promise => !isCurrent || node.Phase != ProposerPhase.Preparing,
            _ => !isCurrent || node.Phase is not (ProposerPhase.Proposing or ProposerPhase.Chosen),
        };
    }
}
