using System.Runtime.CompilerServices;
using Synod.Api.Redis.Changes;

namespace Synod.Api.Redis.Collections;

/// <summary>The elements of a collection in the bytes of its register. The number of each is its offset.</summary>
internal sealed class StoredElements(ArraySegment<byte> stored, bool hasValues, WorkBudget work)
{
    private int? _count;
    private int[]? _inOrder;
    private (byte[] Name, int? Element)? _lastSearch;

    public byte[] Array { get; } = stored.Array ?? [];

    public int Start { get; } = stored.Offset;

    public int End { get; } = stored.Offset + stored.Count;

    public bool HasValues => hasValues;

    /// <summary>The findings of earlier reads of the same bytes, or null.</summary>
    public ElementDirectory? Directory { get; set; }

    /// <summary>With a directory it lists the elements, so that no later read walks over them.</summary>
    public int Count => Directory is null ? Counted : InOrder.Length;

    /// <summary>All elements. The caller must not change them.</summary>
    public int[] InOrder => _inOrder ??= Directory is null ? ListAll() : Directory.Elements ??= ListAll();

    private int Counted => _count ??= CountAll();

    /// <summary>Skipping an entry is one step of work.</summary>
    private int StepsPerElement => hasValues ? 2 : 1;

    /// <summary>The next element, or <see cref="End"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int After(int element) =>
        Entries.EndOfEntry(Array, hasValues ? Entries.EndOfEntry(Array, element) : element);

    /// <summary>The element with a name, or null.</summary>
    public int? Find(ReadOnlySpan<byte> name)
    {
        if (Directory?.NamesFor(this) is { } names)
        {
            work.SpendLookup(name.Length);
            return names.Find(name);
        }
        // Commands such as ZADD and HINCRBY read an element, and then replace it.
        if (_lastSearch is not { } last || !name.SequenceEqual(last.Name))
        {
            _lastSearch = (name.ToArray(), Search(name));
        }
        return _lastSearch.Value.Element;
    }

    /// <summary>The work was counted with <see cref="Counted"/>.</summary>
    private int[] ListAll()
    {
        work.Expect(Collection.EncodeSteps * Counted);
        var elements = GC.AllocateUninitializedArray<int>(Counted);
        var element = Start;
        for (var place = 0; place < elements.Length; place++)
        {
            elements[place] = element;
            element = After(element);
        }
        return elements;
    }

    /// <summary>Skips from length to length.</summary>
    private int? Search(ReadOnlySpan<byte> name)
    {
        var passedMax = work.Left / StepsPerElement;
        var passed = 0;
        var element = Start;
        for (; element < End && passed <= passedMax; passed++)
        {
            // The names of one collection often begin alike, so the last byte rules out most of them.
            var (start, length) = Entries.ReadLength(Array, element);
            if (length == name.Length && (length == 0 || Array[start + length - 1] == name[^1])
                && name.SequenceEqual(Array.AsSpan(start, length)))
            {
                break;
            }
            element = hasValues ? Entries.EndOfEntry(Array, start + length) : start + length;
        }
        work.Spend((StepsPerElement * passed) + ((element - Start) / WorkBudget.CopiedBytesPerStep));
        if (element < End)
        {
            return element;
        }
        ArgumentOutOfRangeException.ThrowIfNotEqual(element, End);
        _count = passed;
        return null;
    }

    private int CountAll()
    {
        work.Spend((End - Start) / WorkBudget.ScannedBytesPerStep);
        var countMax = work.Left / StepsPerElement;
        var count = 0;
        var element = Start;
        for (; element < End && count <= countMax; element = After(element))
        {
            count++;
        }
        work.Spend(StepsPerElement * count);
        ArgumentOutOfRangeException.ThrowIfNotEqual(element, End);
        return count;
    }
}
