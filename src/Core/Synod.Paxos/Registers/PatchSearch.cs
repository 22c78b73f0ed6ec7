namespace Synod.Paxos.Registers;

/// <summary>
/// Finds the <see cref="Patch"/> between two values, whatever their format. It follows equal bytes as far as they go.
/// After a difference it takes samples of the new value at doubling distances, and searches the base for each, in a
/// window that grows too. So a few edits cost one comparison of the values, and no hash or index.
/// </summary>
internal ref struct PatchSearch
{
    /// <summary>A shorter sample would often match a similar element of a collection, instead of its own.</summary>
    private const int SampleBytesMax = 128;
    private const int SamplesPerValueMin = 8;

    private const int ReachBytesMin = 1024;
    private const int ReachPerDistance = 16;

    /// <summary>The search ends when it has read the base this often. The rest of the value counts as new.</summary>
    private const int PassesMax = 16;

    /// <summary>A patch must save this part of the value.</summary>
    private const int SavedDivisor = 4;

    private readonly ReadOnlySpan<byte> _base;
    private readonly ReadOnlySpan<byte> _value;
    private long _bytesLeft;

    private PatchSearch(ReadOnlySpan<byte> baseValue, ReadOnlySpan<byte> value)
    {
        _base = baseValue;
        _value = value;
        _bytesLeft = (long)PassesMax * baseValue.Length;
    }

    /// <summary>Bytes that both values have.</summary>
    private readonly record struct Match(int InValue, int InBase, int Length);

    /// <summary>Returns the patch; null if it would save too little.</summary>
    public static Patch? Between(Ballot baseBallot, ReadOnlySpan<byte> baseValue, ReadOnlySpan<byte> value)
    {
        if (value.SequenceEqual(baseValue))
        {
            return new Patch(baseBallot, default);
        }
        if (value.Length > Patch.LengthMaxFrom(baseValue.Length))
        {
            return null;
        }

        var search = new PatchSearch(baseValue, value);
        var matches = new List<Match>();
        var copied = 0;
        for (var next = search.After(default); next is { } match; next = search.After(match))
        {
            matches.Add(match);
            copied += match.Length;
        }
        return copied > value.Length / SavedDivisor ? new Patch(baseBallot, Encode(value, matches, copied)) : null;
    }

    private static byte[] Encode(ReadOnlySpan<byte> value, List<Match> matches, int copied)
    {
        if (matches[^1].InValue + matches[^1].Length < value.Length)
        {
            matches.Add(new Match(value.Length, 0, 0));
        }
        var pieces = new byte[(matches.Count * Patch.PieceHeadBytes) + value.Length - copied];
        var written = 0;
        var done = 0;
        foreach (var match in matches)
        {
            written += Patch.WritePiece(pieces.AsSpan(written), value[done..match.InValue], match.InBase, match.Length);
            done = match.InValue + match.Length;
        }
        return pieces;
    }

    private Match? After(Match last)
    {
        var sampleBytes = Math.Clamp(_value.Length / SamplesPerValueMin, 1, SampleBytesMax);
        var done = last.InValue + last.Length;
        var distance = 0;
        while (done + distance + sampleBytes <= _value.Length && _bytesLeft > 0)
        {
            var sample = _value.Slice(done + distance, sampleBytes);
            if (Find(sample, last.InBase + last.Length, ReachBytesMin + (ReachPerDistance * distance)) is { } found)
            {
                return Extend(done + distance, found, done);
            }
            distance = Math.Max(2 * distance, sampleBytes);
        }
        return null;
    }

    /// <summary>Searches after a place first, because most edits keep the order of the other bytes.</summary>
    private int? Find(ReadOnlySpan<byte> sample, int near, int reach) =>
        FindBetween(sample, near, near + reach) ?? FindBetween(sample, Math.Max(0, near - reach), near);

    private int? FindBetween(ReadOnlySpan<byte> sample, int first, int last)
    {
        var window = _base[first..Math.Min(_base.Length, last + sample.Length)];
        var found = window.IndexOf(sample);
        _bytesLeft -= found < 0 ? window.Length : found;
        return found < 0 ? null : first + found;
    }

    private readonly Match Extend(int inValue, int inBase, int done)
    {
        while (inValue > done && inBase > 0 && _value[inValue - 1] == _base[inBase - 1])
        {
            inValue--;
            inBase--;
        }
        return new Match(inValue, inBase, _value[inValue..].CommonPrefixLength(_base[inBase..]));
    }
}
