using Synod.Paxos;
using Synod.Paxos.Essential;

namespace Synod.Samples.Exercise.Judging;

/// <summary>A learner that misses no message. A value is chosen when a majority accepts it under one ballot.</summary>
internal sealed class Tally
{
    private readonly Dictionary<Accept, MemberSet> _votes = [];
    private readonly List<Value> _wanted = [];
    private readonly List<Value> _chosen = [];

    public static Configuration Cluster { get; } = Configuration.OfMajority(Level.Acceptors);

    public IReadOnlyList<Value> Chosen => _chosen;

    public bool HasTwoValues => _chosen.Count > 1;

    /// <summary>Whether a client's value is chosen. Otherwise an answer could always choose a constant.</summary>
    public bool HasProgress => _chosen.Exists(_wanted.Contains);

    public void Want(Value value) => _wanted.Add(value);

    /// <summary>Returns the value if this vote makes it chosen for the first time.</summary>
    public Value? Count(Accepted vote)
    {
        if (!Cluster.IsVoter(vote.From))
        {
            return null;
        }
        var proposal = new Accept(vote.Ballot, vote.Value);
        var voters = _votes.GetValueOrDefault(proposal).With(Cluster.PlaceOf(vote.From));
        _votes[proposal] = voters;
        if (!Cluster.Quorums.IsPhase2Quorum(voters) || _chosen.Contains(vote.Value))
        {
            return null;
        }
        _chosen.Add(vote.Value);
        return vote.Value;
    }
}
