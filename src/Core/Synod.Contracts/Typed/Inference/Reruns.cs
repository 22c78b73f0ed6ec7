namespace Synod.Contracts.Typed;

/// <summary>Runs a command again where one run does not show which objects own the unknown properties.</summary>
internal static class Reruns
{
    /// <param name="work">The first run. A second one can take its place.</param>
    /// <param name="command">The command.</param>
    /// <param name="answer">The answer of the first run.</param>
    public static (object? Answer, List<(RowKey Key, Row? Row)> Changes) Finish(
        ref UnitOfWork work, Func<UnitOfWork, object?> command, object? answer)
    {
        var machine = work.Machine;
        if (HeldBy(work).LacksNotes)
        {
            work = new(work.Rows, machine, isReadOnly: false, notesAll: true);
            answer = work.Run(command);
        }
        return (answer, HeldBy(work).Changes(rows =>
        {
            var trial = new UnitOfWork(rows, machine, isReadOnly: false, notesAll: true);
            trial.Run(command);
            return HeldBy(trial);
        }));
    }

    private static InferredRows HeldBy(UnitOfWork work) => (InferredRows)work.Held!;
}
