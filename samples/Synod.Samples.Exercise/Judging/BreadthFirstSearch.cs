namespace Synod.Samples.Exercise.Judging;

/// <summary>Looks for two chosen values in every order of messages. Each proposer makes one attempt.</summary>
internal sealed class BreadthFirstSearch(Level level, Func<IRoles> createRoles)
{
    // An answer that counts its messages has endless states, and may still be correct.
    private const int StatesMax = 60_000;
    private const int StepsMax = 40;

    private readonly Dictionary<(int Process, object Fact), int> _numbers = [];
    private readonly HashSet<string> _seen = [];

    public int States => _seen.Count;

    public bool HasReachedLimit { get; private set; }

    public CounterExample? Find()
    {
        var start = new Run(level, createRoles);
        var paths = new Queue<Step[]>();
        paths.Enqueue([]);
        while (paths.TryDequeue(out var path))
        {
            if (States >= StatesMax || path.Length >= StepsMax)
            {
                HasReachedLimit = true;
                break;
            }
            var run = start.Replay(path);
            foreach (var step in PossibleSteps(run))
            {
                var before = run.StateOf(step.Process);
                run.Apply(step);
                if (run.Tally.HasTwoValues)
                {
                    return CounterExample.OfTwoValues(run)?.Shorten();
                }
                if (before.Equals(run.StateOf(step.Process)) && !HasSentNewMessage(run))
                {
                    continue;
                }
                var isNew = _seen.Add(KeyOf(run));
                if (isNew)
                {
                    paths.Enqueue([.. path, step]);
                }
                run = start.Replay(path);
            }
        }
        return null;
    }

    private static bool HasSentNewMessage(Run run) =>
        run.Events is [.., { Sent: { } sent } last]
        && run.Events.Count(other => other.Step.Process == last.Step.Process && sent.Equals(other.Sent)) == 1;

    private Step[] PossibleSteps(Run run)
    {
        var attempts = Enumerable.Range(0, level.Proposers).Select(proposer => new Attempt(proposer));
        return [.. attempts.Except(run.Steps.OfType<Attempt>()), .. run.Network.Distinct()];
    }

    /// <summary>Two runs have the same key if each process has the same state and has sent the same messages.</summary>
    private string KeyOf(Run run)
    {
        var facts = new SortedSet<int>();
        for (var process = 0; process < level.Processes; process++)
        {
            facts.Add(NumberOf(process, run.StateOf(process)));
        }
        foreach (var happened in run.Events)
        {
            if (happened.Sent is { } message)
            {
                facts.Add(NumberOf(happened.Step.Process, message));
            }
        }
        return string.Join(',', facts);
    }

    private int NumberOf(int process, object fact)
    {
        _numbers.TryAdd((process, fact), _numbers.Count);
        return _numbers[(process, fact)];
    }
}
