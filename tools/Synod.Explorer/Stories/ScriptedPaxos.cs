using System.Globalization;
using Synod.Explorer.Essential;
using Synod.Paxos;
using Synod.Paxos.Essential;

namespace Synod.Explorer.Stories;

/// <summary>
/// Runs proposers, acceptors and learners of single-decree Paxos, as a script directs them, and records the events.
/// They are the real classes unless the setup replaces one. Processes are numbered from 1, as in their names.
/// </summary>
public sealed partial class ScriptedPaxos
{
    internal const uint FirstProposer = 11;
    private const int AttemptsMax = 3;
    private readonly List<StoryLine> _lines = [];
    private readonly Configuration _configuration;
    private readonly string[] _values;
    private readonly IProposerRole[] _proposers;
    private readonly BallotMark[] _marks;
    private readonly Prepare[] _prepares;
    private readonly Accept?[] _accepts;
    private readonly ScriptedAcceptor[] _acceptors;
    private readonly Promise?[,] _promises;
    private readonly Accepted?[] _accepted;
    private readonly Learner[] _learners;
    private readonly AgreementJudge _judge;

    /// <summary>Creates all processes.</summary>
    /// <param name="setup">The values, the quorums and the classes.</param>
    public ScriptedPaxos(PaxosSetup setup)
    {
        var nodes = Enumerable.Range(1, setup.Quorums.Voters).Select(number => new NodeId((uint)number)).ToArray();
        var proposers = setup.Values.Count;
        _values = [.. setup.Values];
        _configuration = new Configuration(1, nodes, setup.Quorums);
        _judge = new AgreementJudge(_configuration);
        _marks = new BallotMark[proposers];
        _prepares = new Prepare[proposers];
        _accepts = new Accept?[proposers];
        _proposers = new IProposerRole[proposers];
        for (var i = 0; i < proposers; i++)
        {
            _proposers[i] = setup.MakeProposer(new NodeId(FirstProposer + (uint)i), _configuration);
            Check.That(_proposers[i].Propose(Value.FromText(setup.Values[i])) is null);
        }
        _acceptors = [.. nodes.Select(node => new ScriptedAcceptor(setup.MakeAcceptor(node), setup.MakeDisk(node)))];
        _promises = new Promise?[proposers, nodes.Length];
        _accepted = new Accepted?[nodes.Length];
        _learners = [.. Enumerable.Range(0, setup.Learners).Select(_ => new Learner(_configuration))];
        var lanes = SpaceTimeDiagram.LaneNames(("p", proposers), ("a", nodes.Length), ("l", setup.Learners));
        Lanes = setup.Learners == 1 ? [.. lanes.SkipLast(1), "l"] : lanes;
    }

    /// <summary>The names of the processes.</summary>
    public IReadOnlyList<string> Lanes { get; }

    /// <summary>The events and remarks so far.</summary>
    public IReadOnlyList<StoryLine> Lines => _lines;

    /// <summary>The chosen values in order, according to the judge. A second one is a violation.</summary>
    public IReadOnlyList<string> Chosen => [.. _judge.Choices.Select(choice => choice.Value.ToString())];

    /// <summary>The value that each learner has learned; null for none.</summary>
    public IReadOnlyList<string?> Learned => [.. _learners.Select(learner => learner.Chosen?.ToString())];

    /// <summary>Adds a remark.</summary>
    public void Note(string text) => _lines.Add(StoryLine.Remark(text));

    /// <summary>A proposer writes its mark and begins a ballot.</summary>
    public void Begin(int proposer)
    {
        var begun = _proposers[proposer - 1].Prepare();
        _marks[proposer - 1] = begun.Record;
        Check.That(begun.TryRelease(_marks[proposer - 1], out _prepares[proposer - 1]));
        _accepts[proposer - 1] = null;
        AddEvent($"begins ballot {Name(_prepares[proposer - 1].Ballot)}, wants {_values[proposer - 1]}", proposer - 1);
    }

    /// <summary>A proposer gets another value from a client, after its current attempt has timed out.</summary>
    public void ChangeValue(int proposer, string value)
    {
        _values[proposer - 1] = value;
        _accepts[proposer - 1] = _proposers[proposer - 1].Propose(Value.FromText(value));
        var news = _accepts[proposer - 1] is { } accept
            ? $"sends it under its old ballot {Name(accept.Ballot)}"
            : "needs a new ballot first";
        AddEvent($"gets {value} from a client: {news}", proposer - 1);
    }

    /// <summary>Delivers a Prepare.</summary>
    /// <param name="proposer">The sender.</param>
    /// <param name="acceptor">The receiver.</param>
    /// <param name="held">Whether the acceptor's write stays in progress until <see cref="Sync"/>.</param>
    /// <returns>Whether the acceptor sends a Promise.</returns>
    public bool Prepare(int proposer, int acceptor, bool held = false)
    {
        var prepare = _prepares[proposer - 1];
        var promise = _acceptors[acceptor - 1].Step(prepare, held, out var told);
        AddEvent(
            $"Prepare {Name(prepare.Ballot)}{told}", AcceptorLane(acceptor), EventMark.Receives, proposer - 1);
        if (promise is not null)
        {
            _promises[proposer - 1, acceptor - 1] = promise;
        }
        return promise is not null;
    }

    /// <summary>Completes an acceptor's write, so that the waiting answers can be sent.</summary>
    public void Sync(int acceptor)
    {
        var promises = _acceptors[acceptor - 1].Sync();
        foreach (var promise in promises)
        {
            _promises[(int)(promise.Ballot.Node.Number - FirstProposer), acceptor - 1] = promise;
        }
        AddEvent($"completes its write; {promises.Count} waiting answers can be sent", AcceptorLane(acceptor));
    }

    /// <summary>Delivers the Promise of an acceptor.</summary>
    public void Promise(int acceptor, int proposer)
    {
        Check.That(_promises[proposer - 1, acceptor - 1].HasValue);
        var promise = _promises[proposer - 1, acceptor - 1]!.Value;
        var text = $"Promise {Name(promise.Ballot)}";
        text += promise.AcceptedValue is { } value ? $", accepted {value} at {Name(promise.AcceptedBallot)}" : "";
        text += promise.Ballot == _prepares[proposer - 1].Ballot ? "" : ": for an old ballot, ignored";
        if (_proposers[proposer - 1].Step(promise) is { } accept)
        {
            _accepts[proposer - 1] = accept;
            text += $": a quorum, will propose {accept.Value}";
        }
        AddEvent(text, proposer - 1, EventMark.Receives, AcceptorLane(acceptor));
    }

    /// <summary>Delivers an Accept.</summary>
    /// <returns>Whether the acceptor sends an Accepted.</returns>
    public bool Accept(int proposer, int acceptor)
    {
        Check.That(_accepts[proposer - 1].HasValue);
        var accept = _accepts[proposer - 1]!.Value;
        var accepted = _acceptors[acceptor - 1].Step(accept, out var told);
        AddEvent(
            $"Accept {Name(accept.Ballot)} {accept.Value}{told}",
            AcceptorLane(acceptor), EventMark.Receives, proposer - 1);
        if (accepted is { } answer)
        {
            _accepted[acceptor - 1] = answer;
            ShowToJudge(answer);
        }
        return accepted is not null;
    }

    /// <summary>Delivers the Accepted of an acceptor to a learner.</summary>
    public void Accepted(int acceptor, int learner = 1)
    {
        Check.That(_accepted[acceptor - 1].HasValue);
        var accepted = _accepted[acceptor - 1]!.Value;
        var news = _learners[learner - 1].Step(accepted) is not null ? ": chosen" : "";
        AddEvent(
            $"Accepted {Name(accepted.Ballot)} {accepted.Value}{news}",
            AcceptorLane(_acceptors.Length + learner), EventMark.Receives, AcceptorLane(acceptor));
    }

    private int AcceptorLane(int acceptor) => _proposers.Length + acceptor - 1;

    private void AddEvent(string text, int lane, EventMark mark = EventMark.Acts, int from = -1) =>
        _lines.Add(StoryLine.Event(new WorldEvent(text, lane, mark, from)));

    internal static string Name(Ballot ballot) =>
        string.Create(CultureInfo.InvariantCulture, $"{ballot.Round}.p{ballot.Node.Number - FirstProposer + 1}");
}
