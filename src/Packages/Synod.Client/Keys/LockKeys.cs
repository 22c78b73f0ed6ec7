using System.Buffers;
using Google.Protobuf;
using Synod.Client.Etcd;
using Synod.Coordination;
using Synod.Protocol.Etcd;

namespace Synod.Client.Keys;

/// <summary>The keys of a range that have a lease, at one revision.</summary>
internal sealed record LeasedKeys(long Revision, IReadOnlyList<ByteString> Locks, IReadOnlyList<ByteString> Data);

/// <summary>
/// Tells the keys of locks, elections and barriers from data. This client names them <c>NAME/LEASE-NUMBER</c>, and
/// other clients <c>NAME/LEASE</c>. The rule is narrower than that of <see cref="QueueKeys"/>, because it hides keys.
/// Services register their address under the id of their lease, so the second form with a value is data.
/// </summary>
internal static class LockKeys
{
    private static readonly SearchValues<byte> NumberCharacters = SearchValues.Create("0123456789rs"u8);

    public static bool IsLock(KeyValue pair) => IsLock(pair.Key, pair.Lease, pair.Value);

    /// <summary>Whether some lease would make this key a lock. The event of a deletion has only the key.</summary>
    public static bool MayBeLock(ByteString key) => LeaseIn(key.Span, out _) != 0;

    /// <summary>Refuses a key that ranges would hide.</summary>
    public static PutRequest RequireData(PutRequest put) => IsLock(put.Key, put.Lease, put.Value)
        ? throw new ArgumentException(
            $"The key {put.Key.ToStringUtf8()} would be taken for a lock, because it ends with the hexadecimal id of "
            + "its lease. Give it another ending.")
        : put;

    /// <summary>The interval of all keys with which the same client can ask for the same lock.</summary>
    public static (ByteString From, ByteString To) PlacesLike(ByteString key)
    {
        LeaseIn(key.Span, out var numberLength);
        if (numberLength == 0)
        {
            return (key, ByteString.CopyFrom([.. key.Span, 0]));
        }
        var start = key.Span[..^numberLength];
        return (ByteString.CopyFrom([.. start, (byte)'0']), ByteString.CopyFrom([.. start, (byte)('9' + 1)]));
    }

    /// <summary>Finds the keys with a lease among those that a request selects. It loads no other values.</summary>
    /// <exception cref="EtcdException">A read has failed.</exception>
    public static async Task<LeasedKeys> FindAsync(
        Requests requests, RangeRequest request, CancellationToken cancellation)
    {
        List<ByteString> locks = [];
        List<ByteString> data = [];
        var revision = request.Revision;
        request.KeysOnly = true;
        await foreach (var page in RangePages.ReadAsync(ReadAsync, request).ConfigureAwait(false))
        {
            revision = revision == 0 ? page.Header.Revision : revision;
            foreach (var pair in page.Kvs.Where(static pair => pair.Lease != 0))
            {
                if (LeaseIn(pair.Key.Span, out var numberLength) == pair.Lease && numberLength == 0)
                {
                    var whole = await ReadAsync(new() { Key = pair.Key, Revision = revision }).ConfigureAwait(false);
                    pair.Value = whole.Kvs[0].Value;
                }
                (IsLock(pair) ? locks : data).Add(pair.Key);
            }
        }
        return new LeasedKeys(revision, locks, data);

        Task<RangeResponse> ReadAsync(RangeRequest part) => requests.TryReadAsync(
            (invoker, options) => new KV.KVClient(invoker).RangeAsync(part, options), cancellation);
    }

    private static bool IsLock(ByteString key, long lease, ByteString value) =>
        lease != 0 && LeaseIn(key.Span, out var numberLength) == lease
        && (numberLength > 0 || value.IsEmpty || QueueKeys.IsMark(value.Span));

    /// <summary>The lease after which a key is named, or 0. A short id is an ordinary word or number.</summary>
    private static long LeaseIn(ReadOnlySpan<byte> key, out int numberLength)
    {
        numberLength = 0;
        var slash = key.LastIndexOf((byte)'/');
        var ending = key[(slash + 1)..];
        if (ending.LastIndexOf((byte)'-') is > 0 and var dash
            && ending[(dash + 1)..] is [>= (byte)'0' and <= (byte)'9', ..] number
            && !number.ContainsAnyExcept(NumberCharacters))
        {
            numberLength = number.Length;
            ending = ending[..dash];
        }
        var lease = slash < 0 ? 0 : QueueKeys.LeaseOf(ending);
        return lease is >= QueueKeys.ChosenLeaseMin or <= -QueueKeys.ChosenLeaseMin ? lease : 0;
    }
}
