namespace Synod.Engine;

/// <summary>Wakes the three actors of a node after something was posted to them.</summary>
/// <param name="Core">Wakes the core actor.</param>
/// <param name="Journal">Wakes the journal actor.</param>
/// <param name="Apply">Wakes the apply actor.</param>
internal sealed record NodeWakes(Action Core, Action Journal, Action Apply)
{
    /// <summary>
    /// Wakes the core actor for a client's request. It may wait briefly, so that the core takes several requests in one
    /// turn.
    /// </summary>
    public Action Requests { get; init; } = Core;

    /// <summary>
    /// Wakes the core actor for an event of the journal. It may run the core's turn on the journal's thread, which saves
    /// a thread switch between a sync and the answers that wait for it.
    /// </summary>
    public Action JournalEvents { get; init; } = Core;

    /// <summary>Sends the answers that would wait for the end of the apply actor's turn, which calls it.</summary>
    internal Action SendAnswers { get; init; } = static () => { };
}
