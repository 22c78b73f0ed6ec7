using Synod.Contracts.Messages;
using Synod.Registers.Queues;

namespace Synod.Registers.Values;

/// <summary>The numbers are part of the wire format and are never reused.</summary>
internal enum ValueOperation : byte
{
    Put = 1,

    /// <summary>Like <see cref="Put"/>, but without a time to live it keeps the present one.</summary>
    Update = 2,
    Delete = 3,
    Lock = 4,
    Extend = 5,
    Unlock = 6,
}

/// <summary>The head of a change of an application. The value, or the owner of the lock, follows it.</summary>
internal readonly record struct ValueChange(ValueOperation Operation)
{
    public const int HeadBytes = 2 + (4 * sizeof(ulong));

    /// <summary>No command of the Redis API begins with it.</summary>
    private const byte Mark = 1;
    private const ulong AnyVersion = ulong.MaxValue;

    /// <summary>0 expects an empty register, and null accepts any.</summary>
    public ulong? ExpectedVersion { get; init; }

    public TimeSpan? TimeToLive { get; init; }

    public Contender Contender { get; init; }

    public bool IsOfLock => Operation is ValueOperation.Lock or ValueOperation.Extend or ValueOperation.Unlock;

    /// <summary>Returns null for a change of another API or a later release.</summary>
    public static ValueChange? Read(ReadOnlySpan<byte> change)
    {
        if (change is not [Mark, >= (byte)ValueOperation.Put and <= (byte)ValueOperation.Unlock, ..]
            || change.Length < HeadBytes)
        {
            return null;
        }
        var reader = ByteReader.Over(change[2..]);
        var version = reader.U64();
        var ticks = reader.I64();
        return new ValueChange((ValueOperation)change[1])
        {
            ExpectedVersion = version == AnyVersion ? null : version,
            TimeToLive = ticks > 0 ? TimeSpan.FromTicks(ticks) : null,
            Contender = new Contender(reader.U64(), TimeSpan.FromTicks(reader.I64())),
        };
    }

    public ReadOnlyMemory<byte> Encode(ReadOnlySpan<byte> data)
    {
        var writer = new ByteWriter(HeadBytes + data.Length);
        writer.U8(Mark);
        writer.U8((byte)Operation);
        writer.U64(ExpectedVersion ?? AnyVersion);
        writer.I64(TimeToLive?.Ticks ?? 0);
        writer.U64(Contender.Id);
        writer.I64(Contender.ReturnsWithin.Ticks);
        data.CopyTo(writer.Take(data.Length));
        return writer.Memory;
    }
}
