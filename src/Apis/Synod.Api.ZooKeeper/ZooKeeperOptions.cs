using Synod.Node.Limits;
using Synod.ZooKeeper.Protocol;

namespace Synod.Api.ZooKeeper;

/// <summary>The settings of one member for ZooKeeper clients. They can differ between members.</summary>
internal sealed record ZooKeeperOptions
{
    /// <summary>The least <see cref="RequestBytesMax"/>. Clients need room for their passwords.</summary>
    public const int RequestBytesLeast = 1024;

    /// <summary>The largest <see cref="RequestBytesMax"/>. Members of all versions accept such a command.</summary>
    public const int RequestBytesMost = MemoryBudget.RequestBytesMost;

    /// <summary>
    /// The longest request that this member takes from a client, like ZooKeeper's <c>jute.maxbuffer</c>. It applies the
    /// writes of other members whatever their length.
    /// </summary>
    public int RequestBytesMax { get; init; } = Frames.BytesMax;

    /// <summary>Whether each read sees all acknowledged writes. Otherwise only a read after a sync does.</summary>
    public bool HasLinearizableReads { get; init; }

    /// <summary>Whether this member refuses writes that would delay other clients for more than about 100 ms.</summary>
    public bool RefusesLongWrites { get; init; }

    /// <summary>A client that asks for a shorter session timeout gets this one.</summary>
    public TimeSpan SessionTimeoutMin { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>A client that asks for a longer session timeout gets this one.</summary>
    public TimeSpan SessionTimeoutMax { get; init; } = TimeSpan.FromSeconds(40);

    /// <summary>
    /// How often this member, while it leads, deletes empty containers and nodes whose TTL has passed.
    /// </summary>
    public TimeSpan SweepInterval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The timeout in milliseconds for a client that asks for this one.</summary>
    internal int GrantTimeout(int milliseconds) => (int)Math.Clamp(
        Math.Clamp(milliseconds, SessionTimeoutMin.TotalMilliseconds, SessionTimeoutMax.TotalMilliseconds),
        1, int.MaxValue);
}
