using System.Globalization;
using Synod.Explorer.Essential;
using Synod.Explorer.Stories;
using Synod.Paxos;
using Synod.Paxos.Essential;

namespace Synod.Explorer.Playground;

/// <summary>
/// Two proposers, three acceptors and a learner, whose network and crashes a user directs. The state depends only on
/// the moves, so a list of moves is enough to share a run or to step back. Disk writes complete immediately.
/// </summary>
public sealed class Sandbox
{
    /// <summary>The number of lines after which no move is possible.</summary>
    public const int LinesMax = 400;

    internal const int FirstAcceptor = 2;

    private const int LearnerLane = 5;

    internal static readonly Configuration Voters = Configuration.OfMajority(3);

    private static readonly string[] Names = ["p1", "p2", "a1", "a2", "a3", "l"];
    private static readonly string[] Values = ["red", "blue"];

    private readonly List<(StoryLine Line, int SentAt)> _lines = [];
    private readonly List<SandboxMessage> _network = [];
    private readonly AgreementJudge _judge = new(Voters);
    private readonly BallotMark[] _marks = new BallotMark[Values.Length];
    private readonly bool[] _isDown = new bool[Names.Length];
    private readonly IProposerRole[] _proposers;
    private readonly ScriptedAcceptor[] _acceptors;
    private Learner _learner = new(Voters);

    /// <summary>Creates the processes with the roles of a bug.</summary>
    public Sandbox(PlantedBug bug)
    {
        _proposers =
            [.. Values.Select(
                (_, i) => bug.World.MakeProposer(new NodeId(ScriptedPaxos.FirstProposer + (uint)i), Voters))];
        _acceptors =
            [.. Voters.Voters.Select(id => new ScriptedAcceptor(bug.World.MakeAcceptor(id), new ReliableDisk()))];
    }

    /// <summary>The names of the processes.</summary>
    public static IReadOnlyList<string> Lanes => Names;

    /// <summary>What has happened, each with the index of the line that sent its message, or -1.</summary>
    public IReadOnlyList<(StoryLine Line, int SentAt)> Lines => _lines;

    /// <summary>The messages that can arrive, the next one first.</summary>
    public IReadOnlyList<SandboxMessage> Network => _network;

    /// <summary>The chosen values. A second one is a violation, which ends the run.</summary>
    public IEnumerable<string> Chosen => _judge.Choices.Select(choice => choice.Value.ToString());

    /// <summary>Whether no further move is possible.</summary>
    public bool IsOver => !_judge.Agrees || _lines.Count >= LinesMax;

    /// <summary>The proposer of the ballot from which the learner has learned its value, or null.</summary>
    internal string? LearnedFrom =>
        _learner.Chosen is null ? null : Names[_learner.ChosenBallot.Node.Number - ScriptedPaxos.FirstProposer];

    internal AcceptorState[] AcceptorStates => Array.ConvertAll(_acceptors, static acceptor => acceptor.State);

    /// <summary>The ballots in phase 1 for which an acceptor has already sent a promise.</summary>
    internal IEnumerable<Ballot> BallotsInPhase1 =>
        from lane in Enumerable.Range(0, FirstAcceptor)
        let promises = _proposers[lane].Promises
        where !Voters.Quorums.IsPhase1Quorum(promises)
        where promises.Count > 0
            || _network.Exists(each => each.Content is Promise && each.Ballot == _marks[lane].Ballot)
        select _marks[lane].Ballot;

    internal MemberSet VotersOf(Ballot ballot, Value value) => _judge.VotersOf(ballot, value);

    /// <summary>Whether a process has crashed and is not restarted.</summary>
    public bool IsDown(int lane) => _isDown[lane];

    /// <summary>The memory of a process, for a reader.</summary>
    public string StateOf(int lane) => lane switch
    {
        _ when _isDown[lane] => "down",
        < FirstAcceptor => string.Create(
            CultureInfo.InvariantCulture, $"{AimOf(lane)}, promised by {_proposers[lane].Promises.Count} of 3"),
        LearnerLane => $"learned {_learner.Chosen?.ToString() ?? "none"}",
        _ => Describe(_acceptors[lane - FirstAcceptor].State),
    };

    /// <summary>
    /// Makes a move: <c>begin:</c>, <c>crash:</c> or <c>restart:</c> and a process, or <c>deliver:</c>, <c>drop:</c>,
    /// <c>duplicate:</c> or <c>delay:</c> and the name of a message.
    /// </summary>
    /// <returns>Whether the move is possible. If not, nothing changes.</returns>
    public bool TryMove(string move)
    {
        if (IsOver || move.Split(':') is not [var verb, var name])
        {
            return false;
        }
        return Array.IndexOf(Names, name) is var lane and >= 0
            ? TryMove(verb, lane)
            : _network.Find(message => message.Name == name) is { } found && TryMove(verb, found);
    }

    private bool TryMove(string verb, int lane)
    {
        switch (verb)
        {
            case "begin" when lane < FirstAcceptor && !_isDown[lane]:
                _proposers[lane].Propose(Value.FromText(Values[lane]));
                var begun = _proposers[lane].Prepare();
                _marks[lane] = begun.Record;
                SendToAcceptors(begun.Peek(), lane);
                Add(new WorldEvent($"begins ballot {ScriptedPaxos.Name(_marks[lane].Ballot)}", lane));
                return true;
            case "crash" when !_isDown[lane]:
                _isDown[lane] = true;
                Add(new WorldEvent("crashes", lane, EventMark.Crashes));
                return true;
            case "restart" when _isDown[lane]:
                Restart(lane);
                return true;
            default:
                return false;
        }
    }

    private bool TryMove(string verb, SandboxMessage message)
    {
        switch (verb)
        {
            case "deliver" when !_isDown[message.To]:
                _network.Remove(message);
                DeliverOrStop(message);
                return true;
            case "deliver" or "drop":
                _network.Remove(message);
                Add(new WorldEvent($"{message.Text}: lost", message.To, EventMark.Loses, message.From), message.SentAt);
                return true;
            case "duplicate":
                Send(message);
                Note($"The network duplicates {message.Text} to {Names[message.To]}.");
                return true;
            case "delay":
                _network.Remove(message);
                _network.Add(message);
                Note($"The network delays {message.Text} to {Names[message.To]}.");
                return true;
            default:
                return false;
        }
    }

    private string AimOf(int lane) =>
        _proposers[lane] is EssentialProposer { Value: { } value } && value.ToString() != Values[lane]
            ? $"adopted {value}"
            : $"wants {Values[lane]}";

    private void Restart(int lane)
    {
        _isDown[lane] = false;
        switch (lane)
        {
            case < FirstAcceptor:
                _proposers[lane].Restart(_marks[lane]);
                break;
            case LearnerLane:
                _learner = new Learner(Voters);
                break;
            default:
                _acceptors[lane - FirstAcceptor].Restart(out _);
                break;
        }
        Add(new WorldEvent($"restarts: {StateOf(lane)}", lane));
    }

    // A real class can notice the effect of a planted bug in another process. It then stops, as it would in a node.
    private void DeliverOrStop(SandboxMessage message)
    {
        try
        {
            Deliver(message);
        }
        catch (InvariantViolatedException)
        {
            _isDown[message.To] = true;
            var text = $"{message.Text}: finds a contradiction and stops";
            Add(new WorldEvent(text, message.To, EventMark.Crashes, message.From), message.SentAt);
        }
    }

    private void Deliver(SandboxMessage message)
    {
        var (lane, news, choices) = (message.To, "", _judge.Choices.Count);
        switch (message.Content)
        {
            case Prepare prepare when _acceptors[lane - FirstAcceptor].Step(prepare, false, out news) is { } answer:
                Send(new SandboxMessage(answer, answer.Ballot, lane, message.From, _lines.Count));
                break;
            case Promise promise when _proposers[lane].Step(promise) is { } request:
                SendToAcceptors(request, lane);
                news = $": a quorum, proposes {request.Value}";
                break;
            case Accept accept when _acceptors[lane - FirstAcceptor].Step(accept, out news) is { } vote:
                Send(new SandboxMessage(vote, vote.Ballot, lane, LearnerLane, _lines.Count));
                _judge.Add(vote, out _);
                news = _judge.Choices.Count > choices ? ": chosen" : "";
                break;
            case Accepted accepted when _learner.Step(accepted) is not null:
                news = ": learned";
                break;
        }
        Add(new WorldEvent(message.Text + news, lane, EventMark.Receives, message.From), message.SentAt);
        if (!_judge.Agrees)
        {
            _lines.Add((StoryLine.Violation($"TWO VALUES ARE CHOSEN: {string.Join(" and ", Chosen)}", default), -1));
        }
    }

    private void Send(SandboxMessage message)
    {
        var copies = _network.Where(other => (other.From, other.To, other.Ballot, other.Content.GetType())
            == (message.From, message.To, message.Ballot, message.Content.GetType()));
        _network.Add(message with { Copy = copies.Max(other => (int?)other.Copy + 1) ?? 0 });
    }

    private void SendToAcceptors(object content, int from) => _network.AddRange(_acceptors.Select(
        (_, i) => new SandboxMessage(content, _marks[from].Ballot, from, FirstAcceptor + i, _lines.Count)));

    private void Add(WorldEvent what, int sentAt = -1) => _lines.Add((StoryLine.Event(what), sentAt));

    private void Note(string text) => _lines.Add((StoryLine.Remark(text), -1));

    private static string Describe(AcceptorState state) =>
        $"promised {(state.Promised.IsNone ? "none" : ScriptedPaxos.Name(state.Promised))}, "
        + (state.AcceptedValue is { } value
            ? $"accepted {value} at {ScriptedPaxos.Name(state.AcceptedBallot)}"
            : "accepted none");
}
