using Synod.Paxos.Registers;

namespace Synod.Paxos.Tests.Registers;

/// <summary>One random run of two proposers, a reader and all acceptors.</summary>
internal sealed class RegisterSchedule
{
    private const int LateMessagesMax = 200;
    private static readonly NodeId[] Nodes = [new(101), new(102)];
    private readonly Random _random;
    private readonly Configuration _configuration;
    private readonly Acceptors _acceptors;
    private readonly SimpleAcceptor[] _simple;
    private readonly BallotCounter[] _ballots;
    private readonly RegisterProposer[] _proposers;
    private readonly SimpleProposer[] _simpleProposers;
    private readonly List<(int Proposer, int Place, object Message)> _network = [];
    private readonly SortedDictionary<Ballot, (Value Value, MemberSet Voters)> _votes = [];
    private RegisterReader? _reader;
    private Ballot _readFrom;
    private int _changes;

    public RegisterSchedule(QuorumSystem quorums, int seed)
    {
        _random = new Random(seed);
        _configuration = new Configuration(
            1, [.. Enumerable.Range(1, quorums.Voters).Select(i => new NodeId((uint)i))], quorums);
        _acceptors = new Acceptors(_configuration);
        _simple = [.. _configuration.Voters.Select(_ => new SimpleAcceptor())];
        _ballots = [.. Nodes.Select(node => new BallotCounter(node, 1, 0))];
        _proposers = [.. Nodes.Select(_ => new RegisterProposer(_configuration))];
        _simpleProposers = [.. Nodes.Select(_ => new SimpleProposer(_configuration))];
    }

    public int Reads { get; private set; }

    public int OneRoundTrips { get; private set; }

    private Ballot LatestChosen => _votes.LastOrDefault(vote => IsChosen(vote.Value.Voters)).Key;

    public void Run(int steps)
    {
        for (var step = 0; step < steps; step++)
        {
            var proposer = _random.Next(Nodes.Length);
            switch (_random.Next(100))
            {
                case < 4:
                    Change(proposer);
                    break;
                case 4 when _random.Next(5) == 0:
                    _ballots[proposer] = new BallotCounter(Nodes[proposer], 1, _ballots[proposer].Mark);
                    _proposers[proposer] = new RegisterProposer(_configuration);
                    break;
                case < 12:
                    Read();
                    break;
                default:
                    DeliverAny();
                    break;
            }
        }
    }

    /// <summary>Checks the chosen values, and returns their number.</summary>
    public int CheckChain()
    {
        var chosen = _votes.Where(vote => IsChosen(vote.Value.Voters)).Select(vote => vote.Value.Value).ToList();
        for (var i = 1; i < chosen.Count; i++)
        {
            Assert.StartsWith(chosen[i - 1].ToString(), chosen[i].ToString(), StringComparison.Ordinal);
        }
        return chosen.Count;
    }

    private void Change(int at)
    {
        var proposer = _proposers[at];
        if (proposer.Phase == ProposerPhase.Prepared)
        {
            OneRoundTrips++;
            Propose(at);
            return;
        }
        proposer.Abandon();
        SendToAll(at, proposer.Prepare(_ballots[at].Next(proposer.HighestRefusal)));
    }

    private void Propose(int at)
    {
        var proposer = _proposers[at];
        var next = _random.Next(2) == 0 ? _ballots[at].Next() : Ballot.None;
        var accept = proposer.Propose(Value.FromText($"{proposer.Value}{++_changes},"), next);
        Assert.True(_votes.TryAdd(accept.Ballot, (accept.Value, MemberSet.Empty)), "a ballot was used twice");
        SendToAll(at, accept);
    }

    private void SendToAll(int at, object message)
    {
        for (var place = 0; place < _simple.Length; place++)
        {
            _network.Add((at, place, message));
        }
    }

    private void DeliverAny()
    {
        if (_network.Count == 0)
        {
            return;
        }
        // Mostly new messages, sometimes old ones.
        var index = _random.Next(3) == 0
            ? _random.Next(_network.Count)
            : Math.Max(0, _network.Count - 1 - _random.Next(6));
        var (at, place, message) = _network[index];
        if (_random.Next(5) != 0 || _network.Count > LateMessagesMax)
        {
            _network.RemoveAt(index); // Otherwise the message arrives again.
        }
        if (_random.Next(10) != 0)
        {
            Deliver(at, place, message);
        }
    }

    private void Deliver(int at, int place, object message)
    {
        switch (message)
        {
            case Prepare prepare:
                var promise = _acceptors.Answer(place, prepare);
                Assert.Equal(_simple[place].Step(prepare), promise.Kind);
                var reported = promise.Kind == ReplyKind.Promise ? _simple[place].Report() : (Ballot.None, null);
                Assert.Equal(reported, (promise.AcceptedBallot, promise.AcceptedValue));
                _network.Add((at, place, promise));
                break;
            case Accept accept:
                var accepted = _acceptors.Answer(place, accept);
                Assert.Equal(_simple[place].Step(accept), accepted.Kind);
                if (accepted.Kind == ReplyKind.Accepted)
                {
                    _votes[accept.Ballot] = (accept.Value, _votes[accept.Ballot].Voters.With(place));
                }
                _network.Add((at, place, accepted));
                break;
            default:
                StepProposer(at, (Reply)message);
                break;
        }
    }

    private void StepProposer(int at, Reply reply)
    {
        var (proposer, simple) = (_proposers[at], _simpleProposers[at]);
        var phase = proposer.Ballot == reply.Ballot ? proposer.Phase : ProposerPhase.Idle;
        simple.Step(reply);
        var progress = proposer.Step(reply);
        Assert.Equal(
            phase == ProposerPhase.Preparing && simple.IsPrepared(reply.Ballot), progress == Progress.Prepared);
        Assert.Equal(phase == ProposerPhase.Proposing && simple.IsChosen(reply.Ballot), progress == Progress.Chosen);
        switch (progress)
        {
            case Progress.Prepared:
                Assert.Equal(simple.ValueOf(reply.Ballot), proposer.Value);
                Propose(at);
                break;
            case Progress.Chosen:
                Assert.True(IsChosen(_votes[reply.Ballot].Voters));
                break;
            case Progress.Refused:
                Assert.True(proposer.HighestRefusal > reply.Ballot);
                proposer.Abandon();
                break;
        }
    }

    private void Read()
    {
        if (_reader is null)
        {
            (_reader, _readFrom) = (new RegisterReader(_configuration), LatestChosen);
        }
        var progress = _reader.Step(_acceptors.Report(_random.Next(_simple.Length)));
        if (progress == ReadProgress.Known)
        {
            Reads++;
            Assert.True(_reader.ValueBallot >= _readFrom);
            Assert.True(_reader.ValueBallot.IsNone || IsChosen(_votes[_reader.ValueBallot].Voters));
        }
        _reader = progress == ReadProgress.None ? _reader : null;
    }

    private bool IsChosen(MemberSet voters) => _configuration.Quorums.IsPhase2Quorum(voters);
}
