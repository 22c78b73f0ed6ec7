using Synod.Paxos;
using Synod.Paxos.Essential;

namespace Synod.Explorer.Stories;

/// <summary>
/// Checks agreement from outside. It counts all acceptances that were ever sent, even if the acceptor has lost them. It
/// shares no code with the classes that it checks.
/// </summary>
/// <param name="configuration">The acceptors and their quorums.</param>
public sealed class AgreementJudge(Configuration configuration)
{
    private readonly List<Vote> _votes = [];
    private readonly List<Choice> _choices = [];

    private readonly record struct Vote(Ballot Ballot, Value Value, int Place);

    /// <summary>A value that a quorum has accepted under one ballot.</summary>
    /// <param name="Ballot">The ballot.</param>
    /// <param name="Value">The value.</param>
    /// <param name="Voters">The acceptors that had accepted it by then.</param>
    public readonly record struct Choice(Ballot Ballot, Value Value, MemberSet Voters);

    /// <summary>
    /// The chosen values in order, without repetitions. "Only a single value is chosen" (Lamport 2001, §2.1), so a
    /// second one is a violation.
    /// </summary>
    public IReadOnlyList<Choice> Choices => _choices;

    /// <summary>Whether at most one value is chosen.</summary>
    public bool Agrees => _choices.Count < 2;

    /// <summary>The acceptors that have accepted a value under a ballot.</summary>
    internal MemberSet VotersOf(Ballot ballot, Value value) => _votes
        .Where(vote => vote.Ballot == ballot && vote.Value == value)
        .Aggregate(MemberSet.Empty, static (voters, vote) => voters.With(vote.Place));

    /// <summary>Counts an acceptance.</summary>
    /// <param name="accepted">The message of the acceptor.</param>
    /// <param name="rival">
    /// An acceptor that accepted another value under the same ballot, and that value. It is set only for the first
    /// acceptance of a value under a ballot. A ballot must have only one value.
    /// </param>
    /// <returns>Whether this acceptance causes a second value to be chosen.</returns>
    public bool Add(in Accepted accepted, out (int Place, Value Value)? rival)
    {
        var (ballot, value) = (accepted.Ballot, accepted.Value);
        var others = _votes.FindIndex(vote => vote.Ballot == ballot && vote.Value != value);
        var isFirst = !_votes.Exists(vote => vote.Ballot == ballot && vote.Value == value);
        rival = others < 0 || !isFirst ? null : (_votes[others].Place, _votes[others].Value);
        _votes.Add(new Vote(ballot, value, configuration.PlaceOf(accepted.From)));
        var voters = VotersOf(ballot, value);
        if (!configuration.Quorums.IsPhase2Quorum(voters) || (_choices.Count > 0 && _choices[^1].Value == value))
        {
            return false;
        }
        _choices.Add(new Choice(ballot, value, voters));
        return _choices.Count > 1;
    }
}
