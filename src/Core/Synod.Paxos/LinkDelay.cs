namespace Synod.Paxos;

/// <summary>
/// How long a slow link holds back a message to one peer and its answer. The host measures it. It affects only
/// liveness, and the default value means a quick link.
/// </summary>
/// <param name="RoundTrip">The round trip while the queues are empty.</param>
/// <param name="Queued">How long messages wait in the queues of both directions. It grows while a link stalls.</param>
/// <param name="Progress">
/// How long messages that have just arrived had waited. A deadline adds it, and thus counts time without progress.
/// </param>
public readonly record struct LinkDelay(TimeSpan RoundTrip, TimeSpan Queued, TimeSpan Progress)
{
    /// <summary>A queue whose bytes wait this much longer than those that have arrived has stalled.</summary>
    private static readonly TimeSpan StalledAfter = TimeSpan.FromSeconds(1);

    /// <summary>What the wait before a repetition adds. Until then, the first copy may still be on its way.</summary>
    public TimeSpan BeforeRepeat => RoundTrip + Queued;

    /// <summary>The same for a request that another peer could answer. It stops growing when the link stalls.</summary>
    public TimeSpan BeforeReplace => RoundTrip + (Queued < Progress + StalledAfter ? Queued : Progress + StalledAfter);
}
