namespace Synod.Simulator.Growth;

/// <summary>The kinds of work. A cost has one number for each, which is the sum over all members.</summary>
internal enum Counter
{
    SentBytes,
    WrittenBytes,
    ReadBytes,
    AllocatedBytes,
    Calls,
    LoopRounds,
}

/// <summary>The request of one row of the table. It throws if the request fails, because a refusal is cheap.</summary>
/// <param name="Name">The product's name of the operation. A comma and a special case can follow.</param>
/// <param name="RunAsync">Sends the request, and waits for its answer.</param>
/// <param name="PrepareAsync">Runs before each repetition, and is not counted.</param>
internal sealed record Probe(string Name, Func<Task> RunAsync, Func<Task>? PrepareAsync = null)
{
    /// <summary>Whether the request uses up its data, so that a repetition would have nothing to do.</summary>
    public bool RunsOnce { get; init; }

    public static string OperationOf(string name) => name.Split(',')[0];
}
