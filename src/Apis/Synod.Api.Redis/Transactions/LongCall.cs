using Synod.Api.Redis.Protocol;
using Synod.Registers;

namespace Synod.Api.Redis.Transactions;

/// <summary>
/// Repeats a <see cref="ComputeCall"/> that has exceeded its budget, on a thread of its own. The node serves other keys
/// meanwhile. A thread of the pool would be missing for other clients.
/// </summary>
internal sealed class LongCall(RegisterList list, int database, Command change, bool isReadOnly)
    : ComputeCall(list, database, change, isReadOnly)
{
    private IReadOnlyList<RegisterView>? _states;
    private Task<IReadOnlyList<ChangeResult>?>? _results;

    public override IReadOnlyList<ChangeResult>? Compute(IReadOnlyList<RegisterView> states) =>
        ResultsOf(states).GetAwaiter().GetResult();

    internal override bool IsComputing(IReadOnlyList<RegisterView> states) => !ResultsOf(states).IsCompleted;

    private Task<IReadOnlyList<ChangeResult>?> ResultsOf(IReadOnlyList<RegisterView> states)
    {
        if (states != _states)
        {
            (_states, _results) = (states, ComputeAsync(states));
        }
        return _results!;
    }

    /// <summary>The task also takes the exception if no thread can start.</summary>
    private async Task<IReadOnlyList<ChangeResult>?> ComputeAsync(IReadOnlyList<RegisterView> states) =>
        await Task.Factory.StartNew(
            () => base.Compute(states), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
            .ConfigureAwait(false);
}
