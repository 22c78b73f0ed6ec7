using Synod.Paxos;
using Synod.Paxos.Registers;

namespace Synod.Explorer.Registers;

public sealed partial class RegisterWorld
{
    internal RegisterHistory History => _history;

    internal bool ReadIsWrong => _seen.HasFlag(Wonders.WrongRead);

    internal bool AnswerIsWrong => _seen.HasFlag(Wonders.WrongAnswer);

    internal bool PromiseFell => _seen.HasFlag(Wonders.PromiseFell);

    internal bool ValueIsWrong => _seen.HasFlag(Wonders.WrongValue);

    internal bool BaseIsMissing => _seen.HasFlag(Wonders.BaseMissing);

    internal bool ReadIsKnown => _seen.HasFlag(Wonders.Read);

    internal bool NeedsOneRoundTrip => _seen.HasFlag(Wonders.OneRoundTrip);

    /// <summary>Whether an acceptor has removed the register and holds a new value.</summary>
    internal bool IsUsedAgain
    {
        get
        {
            var deleted = _options.Changes.SelectMany(letters => letters).Where(char.IsUpper);
            return _collections > 0 && _collector.Tombstone.IsNone && Array.Exists(
                _acceptors, each => each.State.AcceptedValue is { } value && !deleted.Any(value.ToString().Contains));
        }
    }

    /// <inheritdoc/>
    public WorldEvent Describe(WorldAction action)
    {
        var acceptorLane = _proposers.Length + action.Process;
        switch (action.Kind)
        {
            case BeginChange:
                var letter = _options.Changes[action.Process][_clients[action.Process].Begun];
                var what = char.IsUpper(letter) ? "deletes the register" : "appends";
                return new WorldEvent($"{what} ({letter}): {DescribeAttempt(action.Process)}", action.Process);
            case TryAgain:
                return new WorldEvent(
                    $"tries {_clients[action.Process].Pending} again: {DescribeAttempt(action.Process)}",
                    action.Process);
            case GiveUp:
                return new WorldEvent("gives up, the result is unknown", action.Process);
            case Crash:
                return new WorldEvent("crashes and restarts", action.Process, EventMark.Crashes);
            case RestartAcceptor:
                var (begun, read) = CheckpointOf(action);
                return new WorldEvent(
                    $"restarts from a checkpoint that began after record {begun}, and has record {read}", acceptorLane,
                    EventMark.Crashes);
            case DeliverToAcceptor:
                var from = RegisterCodes.Kind(action.Argument) == RegisterCodes.Collect
                    ? Lanes.Count - 1
                    : _codes.ProposerOf(_codes.BallotOf(action.Argument));
                return new WorldEvent(_codes.Describe(action.Argument), acceptorLane, EventMark.Receives, from);
            case DeliverToProposer:
                return new WorldEvent(
                    _codes.Describe(action.Argument), action.Process, EventMark.Receives,
                    _proposers.Length + RegisterCodes.From(action.Argument) - 1);
            case BeginRead:
                return new WorldEvent("begins a read", ReaderLane);
            case ReadFrom:
                return new WorldEvent(DescribeState(action.Process), ReaderLane, EventMark.Receives, acceptorLane);
            case BeginCollection:
                var tombstone = _acceptors[action.Process].State.AcceptedBallot;
                return new WorldEvent($"collects the tombstone of {_codes.Name(tombstone)}", Lanes.Count - 1);
            case AskAcceptor:
                return new WorldEvent(DescribeState(action.Process), Lanes.Count - 1, EventMark.Receives, acceptorLane);
            default:
                return new WorldEvent(
                    "has no unfinished change", Lanes.Count - 1, EventMark.Receives, action.Process);
        }
    }

    /// <summary>Whether a chosen value has every one of some letters.</summary>
    internal bool HasChosen(string letters) => Array.Exists(_acceptors, each =>
        each.State.AcceptedValue is { } value && _history.IsChosenAt(each.State.AcceptedBallot)
        && letters.All(value.ToString().Contains));

    internal string DescribeChosen() => $"Chosen value: {_history.LatestValue?.ToString() ?? "none"}";

    internal bool IsRefused(WorldAction action) =>
        action.Kind == DeliverToAcceptor && RegisterCodes.Kind(action.Argument) != RegisterCodes.Collect
        && _acceptors[action.Process].State.Promised > _codes.BallotOf(action.Argument);

    /// <summary>The memory of a process, for a reader.</summary>
    internal string StateOf(int lane)
    {
        if (lane < _proposers.Length)
        {
            var (node, letter) = (_proposers[lane], _clients[lane].Pending);
            return letter == 0 ? "idle" : $"{(char.IsUpper(letter) ? "deletes" : $"appends {letter}")}, "
                + $"phase {(node.Phase == ProposerPhase.Proposing ? 2 : 1)} of {_codes.Name(node.Ballot)}";
        }
        if (lane >= ReaderLane)
        {
            return _collector.Tombstone.IsNone ? "idle"
                : $"asks the {(_collector.Phase == CollectionPhase.Settling ? "proposers" : "acceptors")}";
        }
        var promised = _acceptors[lane - _proposers.Length].State.Promised;
        return DescribeState(lane - _proposers.Length)
            + (_nodes.Contains(promised.Node) ? $", promised {_codes.Name(promised)}" : "");
    }

    private int ReaderLane => _proposers.Length + _acceptors.Length;

    private string DescribeAttempt(int proposer) => _proposers[proposer].Phase == ProposerPhase.Prepared
        ? $"its ballot {_codes.Name(_proposers[proposer].Ballot)} is prepared"
        : "needs a new ballot";

    private string DescribeState(int place) => _acceptors[place].State is { AcceptedValue: { } value } state
        ? $"holds {value} at {_codes.Name(state.AcceptedBallot)}"
        : "holds nothing";
}
