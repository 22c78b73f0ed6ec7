namespace Synod.Objects.Transactions;

/// <summary>
/// Locks of objects, from the vote to the end of a transaction. One transaction can hold an object for writing, or several
/// for reading. A transaction takes all its locks at once and never waits while it holds some, so there is no deadlock.
/// Those that wait claim their objects. Otherwise a large transaction could wait without end, because smaller ones always
/// hold some of its objects.
/// </summary>
internal sealed class LockTable
{
    private const int Writer = -1;

    /// <summary>The number of readers of an object, or <see cref="Writer"/>.</summary>
    private readonly Dictionary<ulong, int> _holders = [];

    /// <summary>The first places of the transactions that wait to write an object, or to prevent its change.</summary>
    private readonly Dictionary<ulong, (ulong Writer, ulong Reader)> _claims = [];

    /// <summary>Whether a transaction holds an object.</summary>
    public bool IsLocked(ulong oid) => _holders.ContainsKey(oid);

    /// <summary>Takes all locks, if no other transaction holds one of them or has claimed it before.</summary>
    /// <param name="writes">The objects that are written.</param>
    /// <param name="reads">The objects that must not change; none of them is written.</param>
    /// <param name="place">The place of the transaction among those that wait.</param>
    public bool TryTake(IReadOnlyCollection<ulong> writes, IReadOnlyCollection<ulong> reads, ulong place)
    {
        if (writes.Any(_holders.ContainsKey) || reads.Any(oid => _holders.GetValueOrDefault(oid) == Writer)
            || writes.Any(oid => _claims.TryGetValue(oid, out var at) && Math.Min(at.Writer, at.Reader) < place)
            || reads.Any(oid => _claims.TryGetValue(oid, out var at) && at.Writer < place))
        {
            return false;
        }
        foreach (var oid in writes)
        {
            _holders.Add(oid, Writer);
        }
        foreach (var oid in reads)
        {
            _holders[oid] = _holders.GetValueOrDefault(oid) + 1;
        }
        return true;
    }

    /// <summary>Claims objects for a transaction that waits.</summary>
    public void Claim(IReadOnlyCollection<ulong> writes, IReadOnlyCollection<ulong> reads, ulong place)
    {
        foreach (var oid in writes)
        {
            var (writer, reader) = _claims.GetValueOrDefault(oid, (ulong.MaxValue, ulong.MaxValue));
            _claims[oid] = (Math.Min(writer, place), reader);
        }
        foreach (var oid in reads)
        {
            var (writer, reader) = _claims.GetValueOrDefault(oid, (ulong.MaxValue, ulong.MaxValue));
            _claims[oid] = (writer, Math.Min(reader, place));
        }
    }

    /// <summary>Forgets all claims.</summary>
    public void ClearClaims() => _claims.Clear();

    /// <summary>Frees locks.</summary>
    public void Free(IReadOnlyCollection<ulong> writes, IReadOnlyCollection<ulong> reads)
    {
        foreach (var oid in writes)
        {
            _holders.Remove(oid);
        }
        foreach (var oid in reads)
        {
            if (--_holders[oid] is var left && left == 0)
            {
                _holders.Remove(oid);
            }
        }
    }
}
