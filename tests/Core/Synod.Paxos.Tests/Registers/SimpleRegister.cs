using Synod.Paxos.Registers;

namespace Synod.Paxos.Tests.Registers;

/// <summary>
/// An acceptor that follows the definitions literally. It remembers everything and replaces nothing.
/// </summary>
internal sealed class SimpleAcceptor
{
    private readonly List<Ballot> _promises = [];
    private readonly List<Accept> _accepted = [];

    private Accept? Last => _accepted.Count == 0 ? null : _accepted.MaxBy(accept => accept.Ballot);

    public ReplyKind Step(Prepare prepare)
    {
        if (_promises.Exists(promise => promise > prepare.Ballot))
        {
            return ReplyKind.Nack;
        }
        _promises.Add(prepare.Ballot);
        return ReplyKind.Promise;
    }

    public ReplyKind Step(Accept accept)
    {
        if (Last?.Ballot != accept.Ballot && _promises.Exists(promise => promise > accept.Ballot))
        {
            return ReplyKind.Nack;
        }
        if (Last?.Ballot != accept.Ballot)
        {
            _accepted.Add(accept);
            _promises.AddRange([accept.Ballot, accept.Next]);
        }
        return ReplyKind.Accepted;
    }

    public (Ballot, Value?) Report() => (Last?.Ballot ?? Ballot.None, Last?.Value);
}

/// <summary>A proposer that keeps all answers, and searches them again for each question.</summary>
internal sealed class SimpleProposer(Configuration configuration)
{
    private readonly List<Reply> _replies = [];

    public void Step(Reply reply) => _replies.Add(reply);

    /// <summary>Whether phase 1 of a ballot is complete.</summary>
    public bool IsPrepared(Ballot ballot) => configuration.Quorums.IsPhase1Quorum(From(ballot, ReplyKind.Promise));

    /// <summary>Whether the value of a ballot is chosen.</summary>
    public bool IsChosen(Ballot ballot) => configuration.Quorums.IsPhase2Quorum(From(ballot, ReplyKind.Accepted));

    /// <summary>The highest value in the promises for a ballot.</summary>
    public Value? ValueOf(Ballot ballot) => _replies
        .Where(reply => reply.Kind == ReplyKind.Promise && reply.Ballot == ballot)
        .MaxBy(reply => reply.AcceptedBallot).AcceptedValue;

    private MemberSet From(Ballot ballot, ReplyKind kind) => _replies
        .Where(reply => reply.Ballot == ballot && reply.Kind == kind)
        .Aggregate(MemberSet.Empty, (set, reply) => set.With(configuration.PlaceOf(reply.From)));
}
