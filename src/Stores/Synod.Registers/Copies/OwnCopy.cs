using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Requests;

namespace Synod.Registers.Copies;

/// <summary>
/// The registers of this node's acceptor, and what a <see cref="CopyComparison"/> has proven about them. For each
/// <em>confirmed</em> key, the acceptor holds what a read during that comparison would have returned.
/// </summary>
internal sealed class OwnCopy(RegisterAcceptor acceptor)
{
    /// <summary>A count reads all doubtful registers at once, so this bounds its memory.</summary>
    private const long DoubtfulBytesMax = 16 << 20;

    /// <summary>The memory of a read beside its key and value.</summary>
    private const int ReadBytes = 1 << 10;

    private long _doubtfulBytes;

    public RegisterAcceptor Acceptor => acceptor;

    /// <summary>The last record from before the comparison.</summary>
    public ulong Record { get; } = acceptor.NewestRecord;

    /// <summary>The keys that differ on a peer, belong to a transaction, or changed during the comparison.</summary>
    public KeySet Doubtful { get; } = [];

    /// <summary>Whether <see cref="Doubtful"/> may lack keys. The copy must not be used then.</summary>
    public bool HasTooManyDoubts => _doubtfulBytes > DoubtfulBytesMax;

    public void Doubt(ReadOnlyMemory<byte> key, int valueBytes)
    {
        if (!HasTooManyDoubts && Doubtful.Add(key))
        {
            _doubtfulBytes += ReadBytes + key.Length + valueBytes;
        }
    }

    /// <summary>A value that the acceptor has taken since the comparison may never be chosen.</summary>
    public bool IsConfirmed(ReadOnlyMemory<byte> key) =>
        acceptor.RecordOf(KeyHash.Of(key.Span)) <= Record && !Doubtful.Contains(key);

    /// <summary>The state of a confirmed register without a time to live; otherwise null.</summary>
    public RegisterView? TryRead(ReadOnlyMemory<byte> key) =>
        IsConfirmed(key) && acceptor.Find(key.Span).AcceptedValue is { } value
        && ContentHead.TryRead(value.Span, out var head) && head is { HasPayload: true, TimeToLive: 0 }
            ? new RegisterView(value.Bytes[head.Transactions.End..], head.Version, 0, null)
            : null;

    /// <summary>Merges keys of this acceptor with the doubtful ones, which it may lack.</summary>
    /// <param name="scan">The request.</param>
    /// <param name="own">In order. Unless they are the last ones, they must be more than the scan wants.</param>
    public CopyPage PageOf(ScanRequest scan, IEnumerable<ReadOnlyMemory<byte>> own)
    {
        var count = CopyPage.CountOf(scan);
        KeySet keys = [.. own.Take(count + 1), .. Doubtful.Within(scan.Prefix, scan.From).Take(count + 1)];
        List<(ReadOnlyMemory<byte> Key, bool Exists)> found = [];
        foreach (var key in keys.Take(count))
        {
            var isConfirmed = IsConfirmed(key);
            if (!isConfirmed || !acceptor.TryFindTombstone(key.Span, out _, out _))
            {
                found.Add((key, isConfirmed));
            }
        }
        return new CopyPage(found, keys.Count > count ? keys.ElementAt(count - 1) : default(ReadOnlyMemory<byte>?));
    }
}
