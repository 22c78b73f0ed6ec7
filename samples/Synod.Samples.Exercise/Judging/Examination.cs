namespace Synod.Samples.Exercise.Judging;

/// <summary>Runs an answer on ever harder levels. Only a <see cref="CounterExample"/> makes it wrong.</summary>
internal static class Examination
{
    /// <summary>Returns whether the answer passes all levels.</summary>
    public static bool Run(Func<IRoles> createRoles, TextWriter output)
    {
        var firstMessages = MessagesWithoutFaults(createRoles);
        Exception? firstError = null;
        foreach (var level in Level.All)
        {
            output.Write($"{level.Name}: ");
            var searched = $"{level.RandomRuns} random runs";
            CounterExample? example = null;
            if (!level.HasRetries)
            {
                var orders = new BreadthFirstSearch(level, createRoles);
                example = orders.Find();
                var extent = orders.HasReachedLimit ? "the first " : "";
                searched = $"{extent}{orders.States} states and {searched}";
            }
            if (example is null)
            {
                var random = new RandomSearch(level, createRoles);
                example = random.Find();
                firstError ??= random.FirstError;
            }
            if (example is not null)
            {
                var laterMessages = MessagesWithoutFaults(createRoles);
                Explain(example, isRepeatable: firstMessages.SequenceEqual(laterMessages), output);
                return false;
            }
            output.WriteLine($"right in {searched}.");
        }
        if (firstError is not null)
        {
            Report.WriteError(firstError, output);
        }
        output.WriteLine("The search finds no counter-example.");
        return true;
    }

    private static void Explain(CounterExample example, bool isRepeatable, TextWriter output)
    {
        if (isRepeatable)
        {
            new Report(example).Write(output);
        }
        else
        {
            // A static field carries data from run to run, so new processes might not fail in this way.
            output.WriteLine("undecided. A run has failed, but the same steps do not always send the same messages.");
            output.WriteLine("Use no static fields, clocks or random numbers.");
        }
        output.WriteLine("Change YourRoles.cs, and run this again.");
    }

    private static object?[] MessagesWithoutFaults(Func<IRoles> createRoles)
    {
        var level = Level.All[0];
        var run = new Run(level, createRoles);
        new QuietPeriod(Proposer: 0, [.. Enumerable.Range(level.Proposers, Level.Acceptors)]).TryOnce(run);
        return [.. run.Events.Select(happened => happened.Sent)];
    }
}
