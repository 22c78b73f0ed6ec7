namespace Synod.Paxos.Drivers;

/// <summary>The settings of a <see cref="Driver"/>. They may differ between members without harm to safety.</summary>
public sealed record DriverOptions
{
    /// <summary>
    /// A silent member counts as failed after this time, and a message is repeated after a quarter of it. It must be
    /// well above a round trip, and above the longest write of the store. The default is 1 second.
    /// </summary>
    public TimeSpan FailureTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>A request ends after this time at the latest. The default is 5 seconds.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// A snapshot replaces the records when this many bytes were appended, and at least as many as the last snapshot
    /// has. The default is 1 MiB.
    /// </summary>
    public int SnapshotAfterBytes { get; init; } = 1 << 20;

    /// <summary>Gets lines for your log about leaders, snapshots, dropped frames and pauses of the loop.</summary>
    public Action<string>? Report { get; init; }

    internal TimeSpan RepeatInterval => FailureTimeout / 4;

    internal void Validate()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(FailureTimeout, Driver.WaitMax * 10);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(RequestTimeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(SnapshotAfterBytes);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(SnapshotAfterBytes, ReplicatedLog.StateBytesMax);
    }
}
