using System.Globalization;
using System.Text.Json;

namespace Synod.Mutants;

/// <summary>
/// Runs single tests in one warm process. It first prints the groups of tests. Then it answers each line
/// <c>MUTANT GROUP CASE SECONDS</c> with one line of JSON.
/// </summary>
internal static class TestServer
{
    private const int StackBytes = 16 << 20;
    private const int MessageLengthMax = 300;
    private const double AbortSecondsMax = 1;

    // Only this limit uses the wall clock, because a blocked test uses no processor time.
    private static readonly TimeSpan BlockedMax = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);

    private static double ProcessorSeconds => Environment.CpuUsage.TotalTime.TotalSeconds;

    public static void Serve(string folder, string[] projects)
    {
        var answers = Console.Out;
        Console.SetOut(TextWriter.Null);
        var catalog = new TestCatalog(folder, projects);
        answers.WriteLine(JsonSerializer.Serialize(catalog.Groups.Keys));
        while (Console.ReadLine()?.Split(' ') is [var mutant, var group, var index, var seconds])
        {
            answers.WriteLine(JsonSerializer.Serialize(Run(
                int.Parse(mutant, CultureInfo.InvariantCulture),
                catalog.Groups[group],
                int.Parse(index, CultureInfo.InvariantCulture),
                double.Parse(seconds, CultureInfo.InvariantCulture))));
        }
    }

    private static object Run(int mutant, Lazy<List<Action>> group, int index, double secondsMax)
    {
        var cases = 0;
        var failure = "";
        var thread = new Thread(RunCase, StackBytes) { IsBackground = true };
        Array.Clear(MutantSwitch.Reached);
        MutantSwitch.IsAborted = false;
        var start = ProcessorSeconds;
        thread.Start();
        if (!Wait(thread, start + secondsMax))
        {
            MutantSwitch.IsAborted = true;
            Wait(thread, ProcessorSeconds + AbortSecondsMax);
        }
        return new
        {
            failure = MutantSwitch.IsAborted ? "timeout" : failure[..Math.Min(failure.Length, MessageLengthMax)],
            seconds = ProcessorSeconds - start,
            cases,
            reached = Enumerable.Range(0, MutantSwitch.Reached.AsSpan().LastIndexOf(true) + 1)
                .Where(number => MutantSwitch.Reached[number]),
            is_stuck = thread.IsAlive,
        };

        void RunCase()
        {
            try
            {
                MutantSwitch.Active = mutant;
                cases = group.Value.Count;
                group.Value[index]();
            }
            catch (Exception thrown)
            {
                failure = $"{thrown.GetBaseException().GetType().Name}: {thrown.GetBaseException().Message}";
            }
        }
    }

    private static bool Wait(Thread thread, double untilSeconds)
    {
        for (var waited = TimeSpan.Zero; waited < BlockedMax && ProcessorSeconds < untilSeconds; waited += Poll)
        {
            if (thread.Join(Poll))
            {
                return true;
            }
        }
        return false;
    }
}
