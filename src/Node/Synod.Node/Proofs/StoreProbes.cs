using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Proofs;
using Synod.Engine.Requests;
using Synod.Storage.Journals;

namespace Synod.Node.Proofs;

/// <summary>The probes that several stores have in common. None of them changes a revision.</summary>
internal static class StoreProbes
{
    /// <summary>A linearizable read passes the core, the leader and the apply actor.</summary>
    public static StoreProbe[] OfLog(StateMachineNode log) =>
    [
        OfJournal(() => log.Fault is null ? log.Journal : null),
        new(ProofStep.CatchUp, () => QueryAsync(log, isLinearizable: true, static () => true)),
    ];

    /// <param name="journal">Returns null if the store does not run.</param>
    public static StoreProbe OfJournal(Func<Journal?> journal) => new(ProofStep.Journal, () =>
    {
        if (journal() is not { } running)
        {
            return Task.FromResult(false);
        }
        var synced = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        running.Probe(() => synced.SetResult(true));
        return synced.Task;
    });

    /// <summary>The file is written on the apply actor, so that no command of the state machine sees it.</summary>
    public static StoreProbe OfStateFiles(StateMachineNode log, ProbeFile file) =>
        new(ProofStep.Files, () => QueryAsync(log, isLinearizable: false, file.TryWrite));

    private static Task<bool> QueryAsync(StateMachineNode log, bool isLinearizable, Func<bool> step)
    {
        var query = new Query(isLinearizable, step);
        log.Submit(query);
        return query.Result;
    }

    private sealed class Query(bool isLinearizable, Func<bool> step) : QueryRequest(isLinearizable)
    {
        private readonly TaskCompletionSource<bool> _end = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<bool> Result => _end.Task;

        public override void Run(IStateMachine state) => _end.SetResult(step());

        public override void Fail(Failure failure) => _end.SetResult(false);
    }
}
