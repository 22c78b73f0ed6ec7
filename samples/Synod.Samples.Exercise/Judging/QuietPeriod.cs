namespace Synod.Samples.Exercise.Judging;

/// <summary>
/// The end of a run, in which Paxos must make progress. One proposer and a majority of the acceptors get all new
/// messages from each other. The other processes are down.
/// </summary>
internal sealed record QuietPeriod(int Proposer, int[] Acceptors)
{
    /// <summary>A proposer gets no refusals, so it may need many attempts to exceed the ballot of a rival.</summary>
    public const int AttemptsMax = 1000;

    /// <summary>Continues the run, and returns a counter-example if it fails.</summary>
    public CounterExample? Finish(Run run)
    {
        var start = run.Events.Count;
        for (var attempt = 0; attempt < AttemptsMax; attempt++)
        {
            TryOnce(run);
            if (run.Tally.HasTwoValues)
            {
                return CounterExample.OfTwoValues(run);
            }
            if (run.Tally.HasProgress)
            {
                return null;
            }
        }
        return new CounterExample(run, start, this);
    }

    public void TryOnce(Run run)
    {
        var pending = new Queue<Step>([new Attempt(Proposer)]);
        while (pending.TryDequeue(out var step))
        {
            foreach (var delivery in run.Apply(step))
            {
                if (delivery.Process == Proposer || Acceptors.Contains(delivery.Process))
                {
                    pending.Enqueue(delivery);
                }
            }
        }
    }
}
