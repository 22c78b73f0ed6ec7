using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Collections;

/// <summary>The members of a sorted set, ordered by score and then by their bytes.</summary>
internal sealed class SortedSet(ArraySegment<byte> stored, WorkBudget work)
    : Collection(ValueKind.SortedSet, stored, work), IComparer<int>
{
    /// <summary>After this many changes without a read of the order, one sort is faster than insertions.</summary>
    private const int InsertionsMax = 1024;

    /// <summary>The steps of a sort for each member, and of writing a score as text.</summary>
    private const int SortSteps = 32;
    private const int ScoreSteps = 32;

    /// <summary>The elements; null until there have been some searches.</summary>
    private NameIndex? _index;
    private int _searches;
    private int _insertions;

    public override int Count => IsOrdered ? base.Count : _index!.Numbers.Count;

    protected override List<int> Ordered
    {
        get
        {
            if (!IsOrdered)
            {
                Elements.Clear();
                Elements.AddRange(_index!.Numbers);
                Sort(CollectionsMarshal.AsSpan(Elements));
            }
            _insertions = 0;
            return Elements;
        }
    }

    /// <summary>Otherwise only the index is up to date.</summary>
    private bool IsOrdered => _insertions <= InsertionsMax;

    /// <inheritdoc cref="Collection.Open"/>
    public static SortedSet? Open(RegisterEdit register, ReplyWriter reply) =>
        (SortedSet?)Open(register, ValueKind.SortedSet, reply);

    public int Compare(int x, int y) =>
        ScoreOf(x).CompareTo(ScoreOf(y)) is not 0 and var order ? order : NameOf(x).SequenceCompareTo(NameOf(y));

    public double ScoreAt(int place) => ScoreOf(InOrder[place]);

    public override void WriteValue(int place, ReplyWriter reply)
    {
        Work.Spend(ScoreSteps);
        reply.Double(ScoreAt(place));
    }

    /// <summary>Returns the place of a member in the order, or -1.</summary>
    public int PlaceOf(ReadOnlySpan<byte> member) =>
        Find(member) is { } element ? InOrder.BinarySearch(element, this) : -1;

    /// <summary>The number of members at the start that fulfil a condition, which no later one fulfils.</summary>
    public int CountWhile(Func<ReadOnlySpan<byte>, double, bool> condition)
    {
        var (low, high) = (0, Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = condition(NameAt(middle), ScoreAt(middle)) ? (middle + 1, high) : (low, middle);
        }
        return low;
    }

    public double? ScoreOf(ReadOnlySpan<byte> member) => Find(member) is { } element ? ScoreOf(element) : null;

    /// <summary>Sets the score of a member.</summary>
    public void Put(ReadOnlySpan<byte> member, double score)
    {
        Span<byte> value = stackalloc byte[sizeof(double)];
        BinaryPrimitives.WriteDoubleLittleEndian(value, score);
        var element = Add(member, value);
        if (TrySearchStored(member, out var old))
        {
            SpliceStored(old, element, before: FirstStoredAbove(element));
            return;
        }
        Remove(member);
        if (KeepsOrder(member))
        {
            Elements.Insert(~Elements.BinarySearch(element, this), element);
        }
        _index?.Numbers.Add(element);
    }

    public override bool Remove(ReadOnlySpan<byte> member)
    {
        if (TrySearchStored(member, out var old))
        {
            return RemoveStored(old);
        }
        if (Find(member) is not { } element)
        {
            return false;
        }
        if (KeepsOrder(member))
        {
            Elements.RemoveAt(Elements.BinarySearch(element, this));
        }
        _index?.Numbers.Remove(element);
        Free(element);
        return true;
    }

    /// <summary>Removes members by their places.</summary>
    public void RemoveRange(int start, int count)
    {
        if (TryRemoveStored(start, count))
        {
            return;
        }
        SpendShift(Count - start);
        Work.Spend(count);
        foreach (var element in CollectionsMarshal.AsSpan(Ordered).Slice(start, count))
        {
            _index?.Numbers.Remove(element);
            Free(element);
        }
        Elements.RemoveRange(start, count);
    }

    /// <summary>Removes the lowest or highest members, and writes them with their scores.</summary>
    public void Pop(bool isLowest, long countMax, bool inPairs, ReplyWriter reply)
    {
        var count = (int)Math.Min(countMax, Count);
        var start = isLowest ? 0 : Count - count;
        WriteArray(PlacesOf(start, count, isReverse: !isLowest), reply, withValues: true, inPairs);
        RemoveRange(start, count);
    }

    private double ScoreOf(int element) => BinaryPrimitives.ReadDoubleLittleEndian(ValueOf(element));

    private int FirstStoredAbove(int element)
    {
        var score = ScoreOf(element);
        var passed = 0;
        var other = Stored.Start;
        for (; other < Stored.End; passed++)
        {
            var next = Stored.After(other);
            var otherScore = BinaryPrimitives.ReadDoubleLittleEndian(Stored.Array.AsSpan(next - sizeof(double)));
            if (otherScore >= score && Compare(other, element) > 0)
            {
                break;
            }
            other = next;
        }
        Work.Spend(SortSteps + passed + ((other - Stored.Start) / WorkBudget.CopiedBytesPerStep));
        return other;
    }

    private int? Find(ReadOnlySpan<byte> member)
    {
        if (TrySearchStored(member, out var found))
        {
            return found;
        }
        if (_index is not null || ++_searches > SearchesMax)
        {
            return Index().Find(member);
        }
        SpendSearch();
        foreach (var element in Elements)
        {
            if (member.SequenceEqual(NameOf(element)))
            {
                return element;
            }
        }
        return null;
    }

    /// <summary>Prepares a change. It counts the work of a later sort now, because that must not fail.</summary>
    private bool KeepsOrder(ReadOnlySpan<byte> member)
    {
        if (_insertions++ == InsertionsMax)
        {
            Work.Spend((SortSteps * (long)Index().Numbers.Count) + (Bytes / WorkBudget.HashedBytesPerStep));
        }
        Work.Spend(SortSteps + (member.Length / WorkBudget.HashedBytesPerStep));
        SpendShift(IsOrdered ? Count : 0);
        return IsOrdered;
    }

    /// <summary>Sorts by the scores first, because comparing plain numbers is several times faster.</summary>
    private void Sort(Span<int> elements)
    {
        var scores = new double[elements.Length];
        for (var i = 0; i < scores.Length; i++)
        {
            scores[i] = ScoreOf(elements[i]);
        }
        scores.AsSpan().Sort(elements);
        Comparison<int> byName = (x, y) => NameOf(x).SequenceCompareTo(NameOf(y));
        for (var (start, end) = (0, 1); start < scores.Length; end++)
        {
            if (end == scores.Length || scores[end] != scores[start])
            {
                elements[start..end].Sort(byName);
                start = end;
            }
        }
    }

    private NameIndex Index()
    {
        if (_index is null)
        {
            _index = new NameIndex(NameOf, Elements.Count, Work);
            _index.Numbers.UnionWith(Elements);
        }
        return _index;
    }
}
