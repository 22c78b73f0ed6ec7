namespace Synod.Samples.Exercise.Judging;

/// <summary>Tries random runs, each of which ends in a quiet period. The seed is fixed, so a verdict repeats.</summary>
internal sealed class RandomSearch(Level level, Func<IRoles> createRoles)
{
    private const int StepsMax = 40;
    private const int CandidatesMax = 10;

    private readonly Random _random = new(1);
    private readonly StartingPoints _starts = new();

    /// <summary>The first exception that the answer has thrown.</summary>
    public Exception? FirstError { get; private set; }

    /// <summary>Returns the shortest of the first counter-examples, or null.</summary>
    public CounterExample? Find()
    {
        var candidates = new List<CounterExample>();
        for (var tried = 0; tried < level.RandomRuns && candidates.Count < CandidatesMax; tried++)
        {
            var run = NextRun();
            var failure = PickQuietPeriod().Finish(run);
            if (failure is not null)
            {
                candidates.Add(failure.Shorten());
            }
            FirstError ??= run.Events.FirstOrDefault(happened => happened.Error is not null)?.Error;
        }
        return candidates.MinBy(candidate => candidate.Length);
    }

    private Run NextRun()
    {
        var start = _starts.Pick(_random);
        var run = new Run(level, createRoles).Replay(start.Steps);
        Disturb(run);
        _starts.Offer(run, start.Risk);
        return run;
    }

    private void Disturb(Run run)
    {
        // Each run has rates of its own, because different mistakes need different mixtures of faults.
        var delayRate = 0.1 + (_random.NextDouble() * 0.3);
        var lateRate = _random.NextDouble() * 0.3;
        var repeatRate = _random.NextDouble() * _random.NextDouble() * 0.5;
        var timeoutRate = _random.NextDouble() * 0.1;
        var crashRate = _random.NextDouble() * 0.15;
        var prompt = new List<Step>();
        var delayed = run.Network.Except(run.Steps).ToList();

        for (var left = _random.Next(StepsMax); left > 0; left--)
        {
            var step = PickStep();
            if (!IsAllowed(step, run))
            {
                continue;
            }
            foreach (var delivery in run.Apply(step))
            {
                var isDelayed = Happens(delayRate);
                var queue = isDelayed ? delayed : prompt;
                queue.Add(delivery);
            }
        }

        Step PickStep()
        {
            var isLate = Happens(lateRate);
            var isRepeated = Happens(repeatRate);
            var isTimeout = Happens(timeoutRate);
            var isCrash = Happens(crashRate);
            if (isCrash)
            {
                return new Crash(_random.Next(level.Processes));
            }
            if (isLate && delayed.Count > 0)
            {
                return TakeAny(delayed);
            }
            if (isRepeated && run.Network.Count > 0)
            {
                return run.Network[_random.Next(run.Network.Count)];
            }
            if (isTimeout || prompt.Count == 0)
            {
                return new Attempt(_random.Next(level.Proposers));
            }
            return TakeAny(prompt);
        }
    }

    private bool IsAllowed(Step step, Run run) => step switch
    {
        Crash => level.HasCrashes,
        Attempt => level.HasRetries || !run.Steps.Contains(step),
        _ => true,
    };

    private QuietPeriod PickQuietPeriod()
    {
        var down = level.Proposers + _random.Next(Level.Acceptors + 1); // The last number means that all are up.
        var acceptors = Enumerable.Range(level.Proposers, Level.Acceptors).Where(acceptor => acceptor != down);
        return new QuietPeriod(_random.Next(level.Proposers), [.. acceptors]);
    }

    private bool Happens(double rate) => _random.NextDouble() < rate;

    private Step TakeAny(List<Step> steps)
    {
        var index = _random.Next(steps.Count);
        var step = steps[index];
        steps.RemoveAt(index);
        return step;
    }
}
