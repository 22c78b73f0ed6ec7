using Synod.Engine;
using Synod.KeyValue.Commands;
using Synod.Paxos;

namespace Synod.KeyValue.Compaction;

/// <summary>
/// The space that a full store keeps for <see cref="ReserveCommands"/>, so that an application can start and clean up.
/// It lies above the size at which the data has stopped, because data can exceed the quota. See docs/decisions/0006.
/// </summary>
internal sealed class StoreReserve
{
    public const long BytesMax = 4 << 20;

    /// <summary>Data that members have accepted before they knew of the full store arrives within this time.</summary>
    private static readonly TimeSpan InFlightMax = TimeSpan.FromSeconds(2);

    /// <summary>After later data, the alarm lasts until the log has had none for this time.</summary>
    private static readonly TimeSpan QuietMin = TimeSpan.FromSeconds(5);

    private volatile bool _isFull;
    private volatile bool _isOpen;
    private bool _hasNewData;
    private long _storeBytes;
    private Instant _fullSince;
    private Instant _quietAt;

    /// <summary>Whether the store is full. A compaction does not end that before it has made room.</summary>
    public bool IsFull => _isFull;

    /// <summary>Whether the store is full, and the reserve has room.</summary>
    public bool IsOpen => _isOpen;

    public long UsedBytes { get; private set; }

    public bool IsHalfUsed => UsedBytes >= BytesMax / 2;

    /// <summary>Whether only the replicated alarm can stop the growth of the store.</summary>
    public bool NeedsAlarm { get; private set; }

    public void BeforeCommand(ReadOnlySpan<byte> command) =>
        _hasNewData |= _isFull && CommandGrowth.TakesSpace(command) && !ReserveCommands.Contains(command);

    /// <summary>The store is replaced by a snapshot, whose growth counts as data.</summary>
    public void Installed() => _storeBytes = long.MaxValue;

    /// <remarks>
    /// A compaction can free the <paramref name="keptBytes"/> only after further writes. They do not count, because a
    /// reserve that refuses these writes would never return.
    /// </remarks>
    public void Turn(Instant now, CommandRoom room, long storeBytes, long keptBytes = 0)
    {
        if (!_isFull)
        {
            _fullSince = now;
            _quietAt = now;
            UsedBytes = 0;
        }
        else if (!_hasNewData || storeBytes < _storeBytes)
        {
            UsedBytes = Math.Max(0, UsedBytes + (storeBytes - _storeBytes));
        }
        if (_hasNewData && now - _fullSince > InFlightMax)
        {
            _quietAt = now + QuietMin; // A member with a larger quota does not get the reports of this one.
        }
        _hasNewData = false;
        _storeBytes = storeBytes;
        _isFull = room == CommandRoom.None || (_isFull && room == CommandRoom.Soon);
        _isOpen = _isFull && UsedBytes - keptBytes < BytesMax;
        NeedsAlarm = _isFull && (!_isOpen || now < _quietAt);
    }
}
