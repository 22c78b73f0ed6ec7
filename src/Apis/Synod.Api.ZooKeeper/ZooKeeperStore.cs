using System.Diagnostics;
using System.Security.Cryptography;
using Synod.Node.Limits;
using Synod.Node.Stores.Groups;
using Synod.Paxos;
using Synod.ZooKeeper;

namespace Synod.Api.ZooKeeper;

/// <summary>The tree of one node. Add its <see cref="Group"/> to the node, and a <see cref="ZooKeeperApi"/>.</summary>
internal sealed class ZooKeeperStore
{
    /// <summary>The object store and the registers have the higher numbers.</summary>
    private const uint GroupNumber = 60;

    private MemoryShare _data = new(0);

    /// <summary>Creates the store.</summary>
    /// <exception cref="ArgumentOutOfRangeException">
    /// The bounds of the session timeout contradict each other, or the limit for requests is out of its range.
    /// </exception>
    public ZooKeeperStore(ZooKeeperOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.SessionTimeoutMin, options.SessionTimeoutMax);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.RequestBytesMax, ZooKeeperOptions.RequestBytesLeast);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.RequestBytesMax, ZooKeeperOptions.RequestBytesMost);
        Options = options;
        Group = new GroupOptions
        {
            Number = GroupNumber,
            Name = TreeState.Name,
            Create = static _ => TreeState.Create(NewSeed()),
            CreateService = () => Service = new TreeService(new TreeOptions(new SystemClock())
            {
                HasLinearizableReads = options.HasLinearizableReads,
                RefusesLongWrites = options.RefusesLongWrites,
                SweepEvery = options.SweepInterval,
                TreeBytesMax = () => _data.BytesMax,
                WatchBytesMax = () => WatchShare.BytesMax,
            }),
            UseMemory = share => (_data = share).Used = () => Service?.State?.Bytes ?? 0,
            SkipNumbers = static (state, count) => ((TreeState)state).Zxids.Skip(count),
        };
    }

    /// <summary>The group that replicates the tree.</summary>
    public GroupOptions Group { get; }

    internal ZooKeeperOptions Options { get; }

    /// <summary>Exists as soon as the node has opened the group.</summary>
    internal TreeService Service { get; private set; } = null!;

    internal MemoryShare WatchShare { get; set; } = new(0);

    internal static ulong NewSeed() => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
}

internal sealed class SystemClock : ITreeClock
{
    public Moment Now =>
        new(default(Instant) + Stopwatch.GetElapsedTime(0), DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());

    /// <summary>The <see cref="Stopwatch.GetTimestamp"/> of an instant.</summary>
    public static long TimestampOf(Instant instant) =>
        (long)((instant - default(Instant)).TotalSeconds * Stopwatch.Frequency);
}
