using System.Buffers.Binary;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Collections;

/// <summary>The members of a sorted set, ordered by score and then by their bytes.</summary>
internal sealed class SortedSet : Collection
{
    /// <summary>After this many changes without a read of the order, one sort is faster than insertions.</summary>
    private const int InsertionsMax = 64;

    /// <summary>The steps of a sort for each member, and of writing a score as text.</summary>
    private const int SortSteps = 32;
    private const int ScoreSteps = 16;

    private const int ScoreBytes = 1 + sizeof(double);

    private static readonly Comparer<(byte[] Member, double Score)> Order =
        Comparer<(byte[] Member, double Score)>.Create(static (x, y) =>
            x.Score != y.Score ? x.Score.CompareTo(y.Score) : x.Member.AsSpan().SequenceCompareTo(y.Member));

    /// <summary>The members in order; null while only <see cref="_scores"/> is up to date.</summary>
    private List<(byte[] Member, double Score)>? _members;

    /// <summary>The score of each member; null until there have been some searches.</summary>
    private Dictionary<byte[], double>? _scores;
    private int _searches;
    private int _insertions;

    public SortedSet(List<byte[]> entries, WorkBudget work)
        : base(ValueKind.SortedSet, work)
    {
        _members = new List<(byte[], double)>(entries.Count / 2);
        for (var i = 0; i < entries.Count; i += 2)
        {
            _members.Add((entries[i], BinaryPrimitives.ReadDoubleLittleEndian(entries[i + 1])));
        }
    }

    public override int Count => _members?.Count ?? _scores!.Count;

    /// <summary>The members in order.</summary>
    public List<(byte[] Member, double Score)> Members
    {
        get
        {
            if (_members is null)
            {
                _members = [.. _scores!.Select(static pair => (pair.Key, pair.Value))];
                _members.Sort(Order);
            }
            _insertions = 0;
            return _members;
        }
    }

    /// <summary>All scores use the same array.</summary>
    public override IEnumerable<byte[]> Entries
    {
        get
        {
            var bytes = new byte[sizeof(double)];
            foreach (var (member, score) in Members)
            {
                yield return member;
                BinaryPrimitives.WriteDoubleLittleEndian(bytes, score);
                yield return bytes;
            }
        }
    }

    /// <inheritdoc cref="Collection.Open"/>
    public static SortedSet? Open(RegisterEdit register, ReplyWriter reply) =>
        (SortedSet?)Open(register, ValueKind.SortedSet, reply);

    public override byte[] NameAt(int place) => Members[place].Member;

    public override void WriteValue(int place, ReplyWriter reply)
    {
        Work.Spend(ScoreSteps);
        reply.Double(Members[place].Score);
    }

    /// <summary>Returns the place of a member in the order, or -1.</summary>
    public int PlaceOf(ReadOnlySpan<byte> member) =>
        ScoreOf(member) is { } score ? Members.BinarySearch((member.ToArray(), score), Order) : -1;

    /// <summary>The number of members at the start that fulfil a condition, which no later one fulfils.</summary>
    public int CountWhile(Func<byte[], double, bool> condition)
    {
        var (low, high) = (0, Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = condition(Members[middle].Member, Members[middle].Score) ? (middle + 1, high) : (low, middle);
        }
        return low;
    }

    public double? ScoreOf(ReadOnlySpan<byte> member)
    {
        if (_scores is null && ++_searches <= SearchesMax)
        {
            SpendSearch();
            foreach (var (other, found) in _members!)
            {
                if (member.SequenceEqual(other))
                {
                    return found;
                }
            }
            return null;
        }
        Work.SpendLookup(member.Length);
        return Index().GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(member, out var score) ? score : null;
    }

    /// <summary>Sets the score of a member.</summary>
    public void Put(ReadOnlySpan<byte> member, double score)
    {
        Remove(member);
        var added = (Member: member.ToArray(), score);
        if (KeepsOrder(member))
        {
            _members!.Insert(~_members.BinarySearch(added, Order), added);
        }
        _scores?.Add(added.Member, score);
        Bytes += SizeOf(member) + ScoreBytes;
    }

    public override bool Remove(ReadOnlySpan<byte> member)
    {
        if (ScoreOf(member) is not { } score)
        {
            return false;
        }
        if (KeepsOrder(member))
        {
            _members!.RemoveAt(_members.BinarySearch((member.ToArray(), score), Order));
        }
        _scores?.GetAlternateLookup<ReadOnlySpan<byte>>().Remove(member);
        Bytes -= SizeOf(member) + ScoreBytes;
        return true;
    }

    /// <summary>Removes members by their places.</summary>
    public void RemoveRange(int start, int count)
    {
        SpendShift(Count - start);
        for (var i = start; i < start + count; i++)
        {
            Work.SpendLookup(NameAt(i).Length);
            _scores?.Remove(NameAt(i));
            Bytes -= SizeOf(NameAt(i)) + ScoreBytes;
        }
        Members.RemoveRange(start, count);
    }

    /// <summary>Removes the lowest or highest members, and writes them with their scores.</summary>
    public void Pop(bool isLowest, long countMax, bool inPairs, ReplyWriter reply)
    {
        var count = (int)Math.Min(countMax, Count);
        var start = isLowest ? 0 : Count - count;
        WriteArray(PlacesOf(start, count, isReverse: !isLowest), reply, withValues: true, inPairs);
        RemoveRange(start, count);
    }

    /// <summary>Prepares a change. It counts the work of a later sort now, because that must not fail.</summary>
    private bool KeepsOrder(ReadOnlySpan<byte> member)
    {
        if (_members is not null && ++_insertions > InsertionsMax)
        {
            Work.Spend((SortSteps * (long)Count) + (Bytes / WorkBudget.HashedBytesPerStep));
            Index();
            _members = null;
        }
        Work.Spend(SortSteps + (member.Length / WorkBudget.HashedBytesPerStep));
        SpendShift(_members?.Count ?? 0);
        return _members is not null;
    }

    private Dictionary<byte[], double> Index()
    {
        if (_scores is null)
        {
            Work.Spend((WorkBudget.LookupSteps * (long)Count) + (Bytes / WorkBudget.HashedBytesPerStep));
            _scores =
                _members!.ToDictionary(static pair => pair.Member, static pair => pair.Score, BytesComparer.Instance);
        }
        return _scores;
    }
}
