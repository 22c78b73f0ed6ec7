using Synod.Paxos.Essential;

namespace Synod.Samples.Exercise.Judging;

/// <summary>
/// The beginnings of runs that are worth continuing in several ways. Subtle mistakes do harm only while values compete,
/// and few random runs get that far. This class guides the search, and has no part in a verdict.
/// </summary>
internal sealed class StartingPoints
{
    private readonly SortedList<int, List<Step[]>> _byRisk = new() { [0] = [[]] };

    /// <summary>Each risk is picked equally often, however rare its runs are.</summary>
    public (int Risk, Step[] Steps) Pick(Random random)
    {
        var risk = _byRisk.Keys[random.Next(_byRisk.Count)];
        var runs = _byRisk[risk];
        return (risk, runs[random.Next(runs.Count)]);
    }

    /// <summary>Keeps the steps of a run if it has come closer to two values.</summary>
    public void Offer(Run run, int riskAtStart)
    {
        var risk = RiskOf(run);
        if (risk > riskAtStart)
        {
            _byRisk.TryAdd(risk, []);
            _byRisk[risk].Add([.. run.Steps]);
        }
    }

    private static int RiskOf(Run run)
    {
        var messages = run.Events.Select(happened => happened.Sent).ToList();
        var proposedValues = messages.OfType<Accept>().DistinctBy(accept => accept.Value).Count();
        var lastVotes = messages.OfType<Accepted>().Reverse().DistinctBy(vote => vote.From).ToList();
        var areVotesSplit = lastVotes.DistinctBy(vote => vote.Value).Count() > 1;
        var isUnanimous = lastVotes.Count == Level.Acceptors && !areVotesSplit;
        if (proposedValues < 2 || isUnanimous)
        {
            return 0;
        }
        var isChosen = run.Tally.Chosen.Count > 0;
        return (isChosen, areVotesSplit) switch
        {
            (false, false) => 1,
            (false, true) => 2,
            (true, false) => 3,
            (true, true) => 4,
        };
    }
}
