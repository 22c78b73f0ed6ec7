namespace Synod.Paxos.Functional;

/// <summary>The time spans that a <see cref="Member"/> uses to lead, follow and campaign.</summary>
public sealed record LeadershipOptions
{
    /// <summary>How often a leader sends a heartbeat, and its Accept again.</summary>
    public TimeSpan HeartbeatPeriod { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long a leader counts as alive after its last heartbeat. It should span several heartbeats, otherwise one
    /// lost message would end a leadership.
    /// </summary>
    public TimeSpan LivenessWindow { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// If an attempt to lead has no quorum of promises after this time, it is repeated under a higher ballot.
    /// </summary>
    public TimeSpan AttemptTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The longest wait after the first refused attempt.</summary>
    public TimeSpan BackoffMin { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The longest wait after any number of refused attempts.</summary>
    public TimeSpan BackoffMax { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long a member does not campaign after another member's Prepare. It is 1.5 times the liveness window, so that
    /// the first candidate has time to become the leader and to send a heartbeat.
    /// </summary>
    public TimeSpan ForeignPrepareWindow => LivenessWindow * 1.5;

    /// <summary>Throws if the time spans contradict each other.</summary>
    /// <exception cref="ArgumentException">The message names the wrong time span.</exception>
    public void Validate()
    {
        Require(HeartbeatPeriod > TimeSpan.Zero, "HeartbeatPeriod must be positive.");
        Require(LivenessWindow > HeartbeatPeriod, "LivenessWindow must be longer than HeartbeatPeriod.");
        Require(AttemptTimeout > TimeSpan.Zero, "AttemptTimeout must be positive.");
        Require(BackoffMin > TimeSpan.Zero, "BackoffMin must be positive.");
        Require(BackoffMax >= BackoffMin, "BackoffMax must be at least BackoffMin.");
    }

    private static void Require(bool holds, string what)
    {
        if (!holds)
        {
            throw new ArgumentException(what);
        }
    }
}
