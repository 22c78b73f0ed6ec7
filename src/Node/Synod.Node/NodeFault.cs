using Microsoft.Extensions.Logging;
using Synod.Node.Logging;
using Synod.Node.Machines;

namespace Synod.Node;

/// <summary>
/// Stops a node as a whole, because its host may go on. Its other stores would otherwise acknowledge writes for a
/// cluster to which it no longer belongs. Any thread may use it.
/// </summary>
internal sealed class NodeFault(ILogger log)
{
    private readonly TaskCompletionSource<string> _reason = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Raised before <see cref="Reason"/> completes. A handler must not block.</summary>
    public event Action? Raised;

    public Task<string> Reason => _reason.Task;

    public void Raise(string why)
    {
        Raised?.Invoke();
        _reason.TrySetResult(why);
    }

    public void ActorFailed(IActor actor, Exception e) => ThreadFailed(actor.Name, e);

    public void ThreadFailed(string thread, Exception e) => Raise(Report(log, thread, e));

    /// <summary>Logs the failure of a thread, and returns the reason for the stop of its node or group.</summary>
    public static string Report(ILogger log, string thread, Exception e)
    {
        log.PumpFaulted(e, thread);
        return $"the {thread} thread failed: {e.Message}";
    }
}
