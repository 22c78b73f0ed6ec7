using System.Diagnostics;
using Synod.Client;
using Synod.Client.Coordination;
using Synod.TypedState.Commands;
using Synod.TypedState.Replication;

namespace Synod.Typed;

/// <summary>Lets the calls of a lock's holder pass the <see cref="Fence"/> of a typed state.</summary>
internal sealed class FencedCalls(HostedState state, Ownership held)
{
    /// <summary>Runs a command behind the fence. Without one, it only keeps former holders from committing.</summary>
    /// <exception cref="LockLostException">This process no longer has the lock.</exception>
    public async Task<object?> PassAsync(IWork? command, Activity? span, CancellationToken cancellationToken)
    {
        var began = Stopwatch.GetTimestamp();
        while (true)
        {
            // The rows come first. Otherwise a later holder could pass between the check and this read.
            var fence = new Fence(held.Name.TrimEnd('/'), held.Identity, state.Requests.Replica?.Rows ?? Rows.Empty);
            await held.RequireHeldAsync(cancellationToken).ConfigureAwait(false);
            if (command is null && fence.IsPassed)
            {
                return null;
            }
            try
            {
                return await state.Writer.ExecuteAsync(fence.Before(command), span, cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (FenceMovedException e)
            {
                if (Stopwatch.GetElapsedTime(began) > state.Requests.Timeout)
                {
                    throw new SynodException(
                        $"the state machine {state.Requests.Name} was too busy with the holders of other locks", e);
                }
            }
        }
    }

    public async Task PassAsync(CancellationToken cancellationToken)
    {
        await state.AwaitStartAsync(cancellationToken).ConfigureAwait(false);
        await PassAsync(null, null, cancellationToken).ConfigureAwait(false);
    }
}
