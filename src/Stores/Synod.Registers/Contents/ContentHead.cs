using Synod.Registers.Values;

namespace Synod.Registers.Contents;

/// <summary>The first fields of a value. Acceptors need them, but not the rest.</summary>
/// <param name="HasPayload">Whether the register has content for clients. Otherwise the value is a tombstone.</param>
/// <param name="Version">The version.</param>
/// <param name="TimeToLive">The time to live in milliseconds; 0 if the register does not expire.</param>
/// <param name="ExpiryStamp">Identifies the proposal that last set the time to live.</param>
/// <param name="KeptBytes">
/// The number of bytes of the recent changes. They lie between these fields and the payload.
/// </param>
/// <param name="Length">The number of bytes of these fields.</param>
internal readonly record struct ContentHead(
    bool HasPayload, ulong Version, ulong TimeToLive, ulong ExpiryStamp, int KeptBytes, int Length)
{
    /// <summary>The bit for a payload in the first byte.</summary>
    public const byte PayloadFlag = 1;

    /// <summary>The bit for a time to live in the first byte.</summary>
    public const byte ExpiryFlag = 2;

    /// <summary>The bit for an intent or commit records in the first byte.</summary>
    public const byte TransactionFlag = 4;

    /// <summary>The bit for the date of a time to live in the first byte. It needs data format 9.</summary>
    public const byte DateFlag = 8;

    /// <summary>The highest date, about the year 10,900.</summary>
    public const ulong DateMax = 1UL << 48;

    /// <summary>See <see cref="Expiry.ExpiryDates"/>. It is in Unix milliseconds, and 0 if there is none.</summary>
    public ulong Date { get; init; }

    /// <summary>Whether the value has a time to live without a date, and is no lock.</summary>
    public bool LacksDate { get; init; }

    /// <summary>The number of bytes of the intent and the commit records. They follow the recent changes.</summary>
    public int TransactionBytes { get; init; }

    /// <summary>Where these bytes are. The payload follows them.</summary>
    public Range Transactions => (Length + KeptBytes)..(Length + KeptBytes + TransactionBytes);

    /// <summary>Whether the register may be removed.</summary>
    public bool IsTombstone => !HasPayload && TransactionBytes == 0;

    /// <summary>Whether a value has an intent or commit records.</summary>
    public static bool HasTransactions(ReadOnlySpan<byte> value) => !value.IsEmpty && (value[0] & TransactionFlag) != 0;

    public static bool HasTimeToLive(ReadOnlySpan<byte> value) => !value.IsEmpty && (value[0] & ExpiryFlag) != 0;

    /// <summary>Whether a value has a time to live with a date.</summary>
    public static bool HasDate(ReadOnlySpan<byte> value) => !value.IsEmpty && (value[0] & DateFlag) != 0;

    /// <summary>The payload of a value; empty if it has none.</summary>
    public static ReadOnlySpan<byte> PayloadOf(ReadOnlySpan<byte> value) =>
        TryRead(value, out var head) ? value[head.Transactions.End..] : default;

    /// <summary>Reads the first fields of a value. Returns false if they are malformed.</summary>
    public static bool TryRead(ReadOnlySpan<byte> value, out ContentHead head)
    {
        head = default;
        if (value.IsEmpty || value[0] > (PayloadFlag | ExpiryFlag | TransactionFlag | DateFlag))
        {
            return false;
        }
        var position = 1;
        var isSound = CompactNumber.TryRead(value, ref position, out var version);
        var (timeToLive, stamp) = (0UL, 0UL);
        if ((value[0] & ExpiryFlag) != 0)
        {
            isSound &= CompactNumber.TryRead(value, ref position, out timeToLive)
                && CompactNumber.TryRead(value, ref position, out stamp)
                && timeToLive is > 0 and <= RegisterContent.TimeToLiveMax;
        }
        var date = 0UL;
        if ((value[0] & DateFlag) != 0)
        {
            isSound &= CompactNumber.TryRead(value, ref position, out date)
                && date is > 0 and <= DateMax && timeToLive != 0;
        }
        var transactions = 0UL;
        if (HasTransactions(value))
        {
            isSound &= CompactNumber.TryRead(value, ref position, out transactions)
                && transactions is > 0 and < int.MaxValue;
        }
        isSound &= CompactNumber.TryRead(value, ref position, out var kept) && kept < int.MaxValue
            && kept + transactions <= (ulong)(value.Length - position);
        head = isSound
            ? new ContentHead((value[0] & PayloadFlag) != 0, version, timeToLive, stamp, (int)kept, position)
            {
                TransactionBytes = (int)transactions,
                Date = date,
                LacksDate = timeToLive != 0 && date == 0
                    && !LockRules.IsLock(value[(position + (int)(kept + transactions))..]),
            }
            : default;
        return isSound;
    }
}
