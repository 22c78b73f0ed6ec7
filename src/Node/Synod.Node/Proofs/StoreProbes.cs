using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Proofs;
using Synod.Engine.Requests;
using Synod.Storage.Journals;

namespace Synod.Node.Proofs;

/// <summary>The probes that several stores have in common. None of them changes a revision.</summary>
internal static class StoreProbes
{
    public static StoreProbe[] OfLog(StateMachineNode log) =>
    [
        OfJournal(() => log.Fault is null ? log.Journal : null),
        new(ProofStep.CatchUp, () => CatchUpAsync(log)),
    ];

    /// <param name="journal">Returns null if the store does not run.</param>
    public static StoreProbe OfJournal(Func<Journal?> journal) => new(ProofStep.Journal, () =>
    {
        if (journal() is not { } running)
        {
            return Task.FromResult(false);
        }
        var synced = NewEnd();
        running.Probe(() => synced.SetResult(true));
        return synced.Task;
    });

    /// <summary>The file is written on the apply actor, so that no command of the state machine sees it.</summary>
    public static StoreProbe OfStateFiles(StateMachineNode log, ProbeFile file) =>
        new(ProofStep.Files, () =>
        {
            var end = NewEnd();
            log.Submit(new Query(isLinearizable: false, end, () => end.SetResult(file.TryWrite())));
            return end.Task;
        });

    /// <summary>
    /// A linearizable read passes the core, the leader and the apply actor. It begins in a turn of that actor,
    /// because it could otherwise arrive just before one, and take a slow actor for a quick one.
    /// </summary>
    private static Task<bool> CatchUpAsync(StateMachineNode log)
    {
        var end = NewEnd();
        var read = new Query(isLinearizable: true, end, () => end.SetResult(true));
        log.Submit(new Query(isLinearizable: false, end, () => log.Submit(read)));
        return end.Task;
    }

    private static TaskCompletionSource<bool> NewEnd() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private sealed class Query(bool isLinearizable, TaskCompletionSource<bool> end, Action step)
        : QueryRequest(isLinearizable)
    {
        public override void Run(IStateMachine state) => step();

        public override void Fail(Failure failure) => end.SetResult(false);
    }
}
