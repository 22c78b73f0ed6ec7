namespace Synod.KeyValue.Tests;

/// <summary>What a key below the name of a lock means.</summary>
public enum KeyRole
{
    Data,
    Exclusive,
    Shared,
}

/// <summary>Every form of key that clients store below the name of a lock. The tests of each client use them.</summary>
public static class QueueKeyVectors
{
    public const long Lease = 0x1a2b3c4d5e6f7081;

    /// <summary>The ending of the key, its lease, its value and its meaning.</summary>
    public static IReadOnlyList<(string Ending, long Lease, string Value, KeyRole Role)> All { get; } =
    [
        ("1a2b3c4d5e6f7081", Lease, "", KeyRole.Exclusive), // Go, the services of etcd, ZeroMQ.
        ("1a2b3c4d5e6f7081", Lease, "anna", KeyRole.Exclusive), // Their elections.
        ("1a2b3c4d5e6f7081", Lease, "shared", KeyRole.Shared), // ZeroMQ.
        ("1A2B3C4D5E6F7081", Lease, "", KeyRole.Exclusive),
        ("1885667171979194497", Lease, "anna", KeyRole.Exclusive), // The elections of Node.js.
        ("1a2b3c4d5e6f7081-7", Lease, "", KeyRole.Exclusive), // Synod.Client and Synod.DistributedLock.
        ("1a2b3c4d5e6f7081-7", Lease, "shared", KeyRole.Exclusive), // Their elections take any value.
        ("1a2b3c4d5e6f7081-7r", Lease, "", KeyRole.Shared),
        ("1a2b3c4d5e6f7081.leader", Lease, "", KeyRole.Exclusive),
        ("694d7c3b8a1f2e05", Lease, "anna", KeyRole.Exclusive), // An election that Go resumed in another session.
        ("1f", 0x1f, "", KeyRole.Exclusive),
        ("-1f", -0x1f, "", KeyRole.Exclusive),
        ("ffffffffffffffe1", -0x1f, "", KeyRole.Exclusive),
        ("1a2b3c4d5e6f7081", 0, "", KeyRole.Data),
        ("42/1a2b3c4d5e6f7081", Lease, "", KeyRole.Data), // A lock with a longer name.
        ("progress", Lease, "shared", KeyRole.Data),
        ("db", Lease, "", KeyRole.Data), // A member of a group.
        ("3f9c1d2e4b5a", Lease, "", KeyRole.Data), // A member that is named after its container.
    ];
}
