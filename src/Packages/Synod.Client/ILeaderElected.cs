namespace Synod.Client;

/// <summary>
/// Work that exactly one instance of the application does at a time. Register it with <c>AddLeaderElected</c>.
/// </summary>
public interface ILeaderElected
{
    /// <summary>
    /// Does the work. If it returns, it is not repeated while this instance leads; the next leader runs it again.
    /// If it throws, this instance resigns.
    /// </summary>
    /// <param name="leadership">
    /// The leadership of this instance. Send its <see cref="IHeldLock.FencingToken"/> with each request to what the
    /// work changes, in case this process is suspended for longer than its lease.
    /// </param>
    /// <param name="stoppingToken">
    /// Cancelled when the application stops or another instance is about to take over. The work must then end soon.
    /// </param>
    Task RunAsync(ILeadership leadership, CancellationToken stoppingToken);
}
