using System.Runtime.CompilerServices;
using Synod.Client;
using Synod.Contracts.Typed;
using Synod.Engine.Requests;
using Synod.TypedState.Replication;
using Synod.TypedState.Tables;

namespace Synod.Typed;

/// <summary>Runs the subscriptions to a state. They follow this replica, so a new leader changes nothing.</summary>
internal sealed class Watches(HostedState state)
{
    /// <summary>Null while no subscriber waits.</summary>
    private TaskCompletionSource? _changed;

    /// <summary>The rows may have changed, or the node may have stopped. Any thread may call it.</summary>
    public void Wake() => Interlocked.Exchange(ref _changed, null)?.SetResult();

    public async IAsyncEnumerable<IReadOnlyList<RowChange<TRow>>> WatchAsync<TRow>(
        Func<ContractState, RowRange<TRow>> select, [EnumeratorCancellation] CancellationToken cancellationToken)
        where TRow : notnull
    {
        var (subscription, log) = await SubscribeAsync(select, cancellationToken).ConfigureAwait(false);
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var changed = NextChange(); // Before the look at the rows, so that no wake is missed.
            if (Next(subscription, log) is { } changes)
            {
                yield return changes;
            }
            else
            {
                await changed.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private async Task<(Subscription<TRow>, ChangeLog)> SubscribeAsync<TRow>(
        Func<ContractState, RowRange<TRow>> select, CancellationToken cancellationToken)
        where TRow : notnull
    {
        await state.AwaitStartAsync(cancellationToken).ConfigureAwait(false);
        var (view, position) = await state.Requests.ReadAsync(
            static machine => (ContractState)machine is var typed
                ? (typed.ViewOf(typed.Rows), typed.ChangeLog.Follow(typed.Rows.Revision))
                : default,
            linearizable: true, null, cancellationToken).ConfigureAwait(false);
        return (new Subscription<TRow>(view.Json, select(view), position), view.ChangeLog);
    }

    private List<RowChange<TRow>>? Next<TRow>(Subscription<TRow> subscription, ChangeLog log)
        where TRow : notnull
    {
        if (state.Requests.Replica is not { } replica || replica.ChangeLog != log)
        {
            throw new SynodException($"the watch has ended: {state.Requests.ReasonOf(Failure.Stopped)}");
        }
        var changes = subscription.Next(replica.Rows);
        return !subscription.HasGap ? changes : throw new SynodException(
            $"the watch of {state.Requests.Name} would miss changes, because its reader or this instance has fallen "
            + "too far behind; watch again for a new first state");
    }

    private Task NextChange()
    {
        var created = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return (Interlocked.CompareExchange(ref _changed, created, null) ?? created).Task;
    }
}
