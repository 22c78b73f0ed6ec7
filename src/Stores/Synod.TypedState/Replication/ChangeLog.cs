namespace Synod.TypedState.Replication;

/// <summary>One write, with the row that it has replaced. Null is an absent row.</summary>
internal readonly record struct StoredChange(RowKey Key, Row? Old, Row? New);

/// <summary>
/// The latest transactions of a replica, for all its subscribers. It is empty until the first of them comes. The apply
/// actor calls its methods, and any thread may follow the links.
/// </summary>
internal sealed class ChangeLog
{
    /// <summary>How far a subscriber may fall behind.</summary>
    public const int BytesMax = 32 << 20;

    private const int LinkBytes = 128;

    private (Link First, Link Last)? _chain;
    private long _bytes;

    /// <summary>The apply actor calls it after each transaction that has written. It must not block.</summary>
    public Action? Appended { get; set; }

    /// <summary>The link after which the transactions will follow.</summary>
    /// <param name="revision">The present revision of the replica.</param>
    public Link Follow(ulong revision)
    {
        if (_chain?.Last.Revision != revision) // A snapshot has skipped transactions, or no subscriber came before.
        {
            var start = new Link(revision, []);
            (_chain, _bytes) = ((start, start), start.Bytes);
        }
        return _chain!.Value.Last;
    }

    public void Append(ulong revision, List<StoredChange> changes)
    {
        if (_chain is null)
        {
            return;
        }
        var last = Follow(revision - 1).Next = new Link(revision, changes.FindAll(static c => c.Key.IsOfApplication));
        var first = _chain.Value.First;
        for (_bytes += last.Bytes; _bytes > BytesMax && first.Next is { } second && second != last; first = second)
        {
            _bytes -= first.Bytes;
            first.Next = null; // Otherwise a subscriber that has stopped would keep all later rows in memory.
        }
        _chain = (first, last);
    }

    public sealed class Link(ulong revision, List<StoredChange> changes)
    {
        public ulong Revision => revision;

        public List<StoredChange> Changes { get; } = changes;

        public long Bytes { get; } = LinkBytes + changes.Sum(static change =>
            StoredTable.BytesOf(change.Key.Key, change.Old) + StoredTable.BytesOf(change.Key.Key, change.New));

        /// <summary>Null at the end, and where later transactions are no longer kept.</summary>
        public Link? Next { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }
    }
}
