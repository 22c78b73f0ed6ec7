using Synod.Hosting.Load;

namespace Synod.Hosting.Usage.Space;

/// <summary>The size of some data.</summary>
/// <param name="Bytes">Names and values, with the history.</param>
/// <param name="HistoryBytes">Those of the bytes that no ordinary read returns.</param>
/// <param name="Count">The entries that exist now.</param>
internal readonly record struct Amount(long Bytes, long HistoryBytes, long Count)
{
    public static Amount OfEntry(long bytes) => new(bytes, 0, 1);

    public static Amount OfHistory(long bytes) => new(bytes, bytes, 0);

    public static Amount operator +(Amount one, Amount other) =>
        new(one.Bytes + other.Bytes, one.HistoryBytes + other.HistoryBytes, one.Count + other.Count);
}

/// <summary>
/// Adds up entries by their parts, and keeps only the largest ones. The entries of a part must follow each other, as in
/// the order of names. So its memory does not depend on the number of entries or parts.
/// </summary>
/// <param name="rule">Finds the parts.</param>
/// <param name="top">The number of parts to keep.</param>
internal sealed class PartTally(PartRule rule, int top)
{
    /// <summary>The smallest comes first. Of equal ones, that is the later one.</summary>
    private readonly PriorityQueue<(byte[] Name, bool IsGroup, Amount Amount), (long Bytes, long Rank)> _largest =
        new();

    private readonly byte[] _name = new byte[rule.NameBytesMax];

    private Amount _total;
    private long _parts;

    // The part that is being added up, unless _parts is 0.
    private int _nameLength;
    private bool _isGroup;
    private Amount _amount;

    public PartRule Rule => rule;

    /// <param name="name">It begins with the prefix.</param>
    /// <param name="amount">An entry, or a piece of one.</param>
    public void Add(ReadOnlySpan<byte> name, Amount amount)
    {
        var current = _name.AsSpan(0, _nameLength);
        if (_parts == 0 || !(_isGroup ? name.StartsWith(current) : name.SequenceEqual(current)))
        {
            EndPart();
            var group = rule.GroupLengthOf(name);
            _isGroup = group is not null;
            _nameLength = group ?? name.Length;
            name[.._nameLength].CopyTo(_name);
            _parts++;
        }
        _amount += amount;
        _total += amount;
    }

    /// <summary>Adds an entry that belongs to no listed part.</summary>
    public void AddToRest(Amount amount) => _total += amount;

    /// <summary>Call it once, after the last entry.</summary>
    public StoreSpace End(string store, ReadOnlySpan<byte> prefix)
    {
        EndPart();
        List<SpacePart> parts =
        [
            .. from item in _largest.UnorderedItems
               orderby item.Priority descending
               let part = item.Element
               select new SpacePart(
                   NameText.Of(part.Name), part.Amount.Bytes, part.Amount.HistoryBytes, part.Amount.Count,
                   Opens: part.IsGroup && part.Name.Length <= PartRule.PrefixBytesMax),
        ];
        var rest = new OtherParts(
            _parts - parts.Count, _total.Bytes - parts.Sum(static part => part.Bytes),
            _total.HistoryBytes - parts.Sum(static part => part.HistoryBytes),
            _total.Count - parts.Sum(static part => part.Count));
        return new(store, NameText.Of(prefix), _total.Bytes, _total.HistoryBytes, _total.Count, parts, rest);
    }

    private void EndPart()
    {
        var isKept = _largest.Count < top || _amount.Bytes > _largest.Peek().Amount.Bytes;
        if (_parts > 0 && isKept)
        {
            _largest.Enqueue((_name[.._nameLength], _isGroup, _amount), (_amount.Bytes, -_parts));
        }
        if (_largest.Count > top)
        {
            _largest.Dequeue();
        }
        _amount = default;
    }
}
