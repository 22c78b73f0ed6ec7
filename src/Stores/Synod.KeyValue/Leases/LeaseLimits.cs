namespace Synod.KeyValue.Leases;

/// <summary>
/// Limits of leases. They must be the same on every replica, because they affect the result of commands.
/// </summary>
internal static class LeaseLimits
{
    /// <summary>
    /// The shortest time to live, in seconds. A grant with a shorter time gets this one. It is one and a half election
    /// timeouts, rounded up, so that a change of leader alone does not end a lease that is kept alive.
    /// </summary>
    public const long TtlSecondsMin = 2;

    /// <summary>The longest time to live, in seconds. It is the same as in etcd.</summary>
    public const long TtlSecondsMax = 9_000_000_000;

    /// <summary>The most leases in the store.</summary>
    public const int LeasesMax = 1_000_000;

    /// <summary>The most leases that one command can name.</summary>
    public const int LeasesPerCommandMax = 1024;

    /// <summary>
    /// Once the leases in an expiry command have this many keys together, further leases go into the next command.
    /// </summary>
    public const int ExpiredKeysPerCommandMax = 4096;
}
