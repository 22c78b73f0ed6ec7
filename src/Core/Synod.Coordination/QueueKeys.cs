using System.Buffers;
using System.Globalization;
using System.Text;

namespace Synod.Coordination;
#pragma warning restore IDE0130

/// <summary>
/// The keys in the queue of a lock or an election. Each candidate has a key <c>NAME/ENDING</c> with a lease, and the
/// oldest one owns the name. A client that overlooks the key of another kind of client becomes a second owner. So the
/// client library and the APIs all use this class.
/// </summary>
/// <remarks>
/// The clients and services of etcd wait for every key below the name, also for data. That includes all candidates.
/// </remarks>
internal static class QueueKeys
{
    /// <summary>Why a leader cannot have a value for which <see cref="IsMark"/> holds.</summary>
    public const string MarkRefusal =
        "the values 'shared' and 'semaphore:N' mark a lock with several holders; choose another value";

    /// <summary>Why a client cannot join a queue if its key exists, but is no candidate.</summary>
    public const string DataRefusal =
        "the key for this name and lease exists, but is no place in the queue; delete it, or use another lease";

    /// <summary>The lowest lease id that Synod chooses. See <see cref="LeaseDigitsMin"/>.</summary>
    public const long ChosenLeaseMin = 1L << (4 * (LeaseDigitsMin - 1));

    /// <summary>
    /// Servers choose lease ids with this many hexadecimal digits. Shorter endings are ordinary words.
    /// </summary>
    private const int LeaseDigitsMin = 13;
    private const int LeaseDigitsMax = 16;

    private const char ReaderMark = 'r';
    private const char SemaphoreMark = 's';

    private static readonly SearchValues<byte> Digits = SearchValues.Create("0123456789abcdef"u8);

    /// <summary>The value of a shared holder with the ending <see cref="EndingOf(long)"/>.</summary>
    public static ReadOnlySpan<byte> SharedValue => "shared"u8;

    private static ReadOnlySpan<byte> SemaphoreValueStart => "semaphore:"u8;

    /// <summary>The value of a candidate of a semaphore with the ending <see cref="EndingOf(long)"/>.</summary>
    public static byte[] SemaphoreValue(int holdersMax) =>
        [.. SemaphoreValueStart, .. Encoding.ASCII.GetBytes(holdersMax.ToString(CultureInfo.InvariantCulture))];

    /// <summary>Whether a value marks a shared holder or a candidate of a semaphore.</summary>
    public static bool IsMark(ReadOnlySpan<byte> value) => value.SequenceEqual(SharedValue) || HoldersMaxIn(value) > 1;

    /// <summary>Whether a key of any name would be a candidate whose value admits other holders.</summary>
    public static bool IsMarkedByValue(ReadOnlySpan<byte> key, long lease, ReadOnlySpan<byte> value) =>
        IsMark(value) && key.LastIndexOf((byte)'/') is >= 0 and var end
        && IsCandidate(key[(end + 1)..], lease) && !IsNumbered(key[(end + 1)..], lease);

    /// <summary>The ending that etcd's clients use. A negative lease has a sign, not two's complement.</summary>
    public static string EndingOf(long lease) => lease >= 0
        ? lease.ToString("x", CultureInfo.InvariantCulture)
        : "-" + unchecked((ulong)-lease).ToString("x", CultureInfo.InvariantCulture);

    /// <summary>The lease for which <see cref="EndingOf(long)"/> returns an ending; 0 if there is none.</summary>
    public static long LeaseOf(ReadOnlySpan<byte> ending)
    {
        var isNegative = ending is [(byte)'-', ..];
        var isNumber = long.TryParse(
            ending[(isNegative ? 1 : 0)..], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture,
            out var lease);
        lease = isNegative ? unchecked(-lease) : lease;
        return isNumber && Ascii.Equals(ending, EndingOf(lease)) ? lease : 0;
    }

    /// <summary>The ending for a client that has several candidates with one lease.</summary>
    public static string EndingOf(long lease, long number, bool isShared, int holdersMax = 1) =>
        NumberedStart(lease) + number.ToString(CultureInfo.InvariantCulture) + (isShared ? $"{ReaderMark}"
            : holdersMax > 1 ? SemaphoreMark + holdersMax.ToString(CultureInfo.InvariantCulture)
            : "");

    /// <summary>The key of a candidate in the form of etcd's clients.</summary>
    public static byte[] KeyOf(ReadOnlySpan<byte> name, long lease) =>
        [.. name, (byte)'/', .. Encoding.ASCII.GetBytes(EndingOf(lease))];

    /// <summary>Whether a key below a name holds that name or waits for it.</summary>
    /// <param name="ending">The key without the name and its slash.</param>
    /// <param name="lease">The lease of the key.</param>
    public static bool IsCandidate(ReadOnlySpan<byte> ending, long lease) => IsNamedAfterLease(ending, lease)
        // A leader that resumes its election in a new session keeps the key that is named after the old lease.
        || (lease != 0 && ending.Length is >= LeaseDigitsMin and <= LeaseDigitsMax
            && !ending.ContainsAnyExcept(Digits));

    /// <summary>
    /// Whether a key is a candidate that still has its first lease. Data has such a key only by chance.
    /// </summary>
    public static bool IsNamedAfterLease(ReadOnlySpan<byte> ending, long lease)
    {
        if (!IsLeasedChild(ending, lease))
        {
            return false;
        }
        var text = Encoding.Latin1.GetString(ending);
        // Clients differ in how they write a negative lease.
        return lease < 0 || text.Contains(EndingOf(lease), StringComparison.OrdinalIgnoreCase)
            || text.Contains(lease.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal);
    }

    /// <summary>
    /// The part of a candidate's value that can be a mark. Only the value that created the key counts. Otherwise a put
    /// could admit other holders beside an exclusive owner.
    /// </summary>
    public static ReadOnlySpan<byte> MarkOf(ReadOnlySpan<byte> value, long createRevision, long modRevision) =>
        createRevision == modRevision ? value : [];

    /// <summary>Whether a candidate shares the name with other shared ones. See <see cref="MarkOf"/>.</summary>
    public static bool IsShared(ReadOnlySpan<byte> ending, long lease, ReadOnlySpan<byte> mark) =>
        IsNumbered(ending, lease) ? ending[^1] == ReaderMark : mark.SequenceEqual(SharedValue);

    /// <summary>
    /// The most holders that a candidate accepts, including itself: the number of its semaphore, or 1. A candidate
    /// obeys the lowest number of itself and all older ones. Otherwise it could hold a name beside an exclusive owner.
    /// </summary>
    public static int HoldersMaxOf(ReadOnlySpan<byte> ending, long lease, ReadOnlySpan<byte> mark) =>
        !IsNumbered(ending, lease) ? HoldersMaxIn(mark)
        : ending.IndexOf((byte)SemaphoreMark) is >= 0 and var at ? NumberOrOne(ending[(at + 1)..])
        : 1;

    /// <summary>Whether a key below the name of a group is a member. Members choose their endings.</summary>
    public static bool IsMember(ReadOnlySpan<byte> ending, long lease) =>
        IsLeasedChild(ending, lease) && !IsNumbered(ending, lease);

    /// <summary>
    /// A key without a lease is data of the application. A key with a further slash belongs to another name:
    /// <c>orders/42</c> is below <c>orders</c>.
    /// </summary>
    private static bool IsLeasedChild(ReadOnlySpan<byte> ending, long lease) =>
        lease != 0 && !ending.Contains((byte)'/');

    private static int HoldersMaxIn(ReadOnlySpan<byte> value) =>
        value.StartsWith(SemaphoreValueStart) ? NumberOrOne(value[SemaphoreValueStart.Length..]) : 1;

    private static int NumberOrOne(ReadOnlySpan<byte> text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? Math.Max(1, number) : 1;

    private static bool IsNumbered(ReadOnlySpan<byte> ending, long lease) =>
        ending.StartsWith(Encoding.ASCII.GetBytes(NumberedStart(lease)));

    private static string NumberedStart(long lease) => lease.ToString("x", CultureInfo.InvariantCulture) + "-";
}
