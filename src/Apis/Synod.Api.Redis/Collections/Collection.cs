using System.Runtime.InteropServices;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using static Synod.Api.Redis.Collections.Entries;

namespace Synod.Api.Redis.Collections;

/// <summary>
/// The hash, set, sorted set or list of a register. All commands of a script or transaction share it, so a
/// command checks its arguments before it changes the collection, and calls <see cref="RegisterEdit.Save"/> afterwards.
/// In the register, each entry follows its length. Each change copies all entries, so a collection must be small.
/// </summary>
/// <remarks>
/// An element is one entry, or a name and its value. Decoding copies none, because an object for each would make the
/// garbage collector the main cost. The number of an element is its offset in the register, or negative for a new one.
/// <para>
/// Most commands read or change one element. They work on the stored bytes, and their change is a <see cref="Splice"/>.
/// The collection is decoded only when a change needs <see cref="Elements"/>. Reads share an
/// <see cref="ElementDirectory"/>, so only the first ones after a change walk over the elements.
/// </para>
/// </remarks>
internal abstract class Collection
{
    public const int BytesMax = 1024 * 1024;

    public const int EncodeSteps = 1;

    /// <summary>Up to this many lookups, a search is faster than building a hash table.</summary>
    protected const int SearchesMax = 8;

    /// <summary>Up to this many lookups, a search of the stored bytes is faster than decoding them.</summary>
    private const int StoredSearchesMax = 3;

    private const int AddSteps = 8;

    private readonly List<byte[]?> _added = [];
    private List<int>? _elements;
    private Splice? _splice;
    private int _storedSearches;

    protected Collection(ValueKind kind, ArraySegment<byte> stored, WorkBudget work)
    {
        Kind = kind;
        Work = work;
        Bytes = stored.Count;
        Stored = new StoredElements(stored, hasValues: kind is ValueKind.Hash or ValueKind.SortedSet, work);
    }

    /// <summary>The only change of a collection that is not decoded.</summary>
    /// <param name="Removed">The stored element that it removes.</param>
    /// <param name="Added">The new element.</param>
    /// <param name="Before">The stored element before which the new one stands, or the end of them all.</param>
    private readonly record struct Splice(int? Removed, int? Added, int Before)
    {
        public int Growth => (Added is null ? 0 : 1) - (Removed is null ? 0 : 1);
    }

    public ValueKind Kind { get; }

    public WorkBudget Work { get; }

    public virtual int Count => _elements?.Count ?? (Stored.Count + _splice.GetValueOrDefault().Growth);

    /// <summary>The work of <see cref="Encode"/>.</summary>
    public long StepsToEncode =>
        (_elements is null ? 0 : EncodeSteps * Count) + (Bytes / WorkBudget.AllocatedBytesPerStep);

    /// <summary>The size in the register.</summary>
    public long Bytes { get; private set; }

    protected List<int> Elements => _elements ??= Decode();

    protected StoredElements Stored { get; }

    /// <summary>Whether <see cref="Stored"/> has all elements, so that the next change can be a splice.</summary>
    protected bool IsAsStored => _elements is null && _splice is null;

    /// <summary>The elements as the register stores them. The changes have paid for any work to order them.</summary>
    protected virtual List<int> Ordered => Elements;

    /// <summary>The same for a caller that only reads them, so that they need not be decoded.</summary>
    protected ReadOnlySpan<int> InOrder => IsAsStored ? Stored.InOrder : CollectionsMarshal.AsSpan(Ordered);

    /// <summary>Returns the collection of a register, which is empty if the key does not exist.</summary>
    /// <returns>Null if the key has another type. Then the answer is an error.</returns>
    public static Collection? Open(RegisterEdit register, ValueKind kind, ReplyWriter reply) =>
        !register.Allows(kind, reply) ? null : register.Exists ? Of(register) : Create(kind, default, register.Work);

    /// <summary>Returns the collection of a register that has one.</summary>
    public static Collection Of(RegisterEdit register)
    {
        if (register.Decoded is null)
        {
            var stored = MemoryMarshal.TryGetArray(register.Memory, out var array) ? array : register.Value.ToArray();
            register.Decoded = Create(register.Kind, stored, register.Work);
            register.Decoded.Stored.Directory = register.IsOfRead ? ElementDirectory.Of(stored) : null;
        }
        return register.Decoded;
    }

    /// <summary>The item, member or field at a place in the order of the collection.</summary>
    public ReadOnlySpan<byte> NameAt(int place) => NameOf(InOrder[place]);

    /// <summary>The value of a field.</summary>
    public ReadOnlySpan<byte> ValueAt(int place) => ValueOf(InOrder[place]);

    /// <summary>Writes the value of a field, or the score of a member.</summary>
    public virtual void WriteValue(int place, ReplyWriter reply)
    {
        Work.Spend(WorkBudget.ElementSteps);
        reply.Bulk(ValueAt(place));
    }

    /// <summary>Removes a member or field. Returns whether it has existed.</summary>
    public virtual bool Remove(ReadOnlySpan<byte> name) => throw new NotSupportedException();

    /// <summary>Writes an array of elements.</summary>
    /// <param name="places">Their places.</param>
    /// <param name="reply">Receives the answer.</param>
    /// <param name="withValues">Whether each is followed by its value or score.</param>
    /// <param name="inPairs">Whether an element and its value are an array.</param>
    public void WriteArray(IList<int> places, ReplyWriter reply, bool withValues = false, bool inPairs = false)
    {
        reply.Array(withValues && !inPairs ? 2 * places.Count : places.Count);
        WriteElements(places, reply, withValues, inPairs);
    }

    public void WriteElements(IEnumerable<int> places, ReplyWriter reply, bool withValues = false, bool inPairs = false)
    {
        foreach (var place in places)
        {
            Work.Spend(WorkBudget.ElementSteps);
            if (withValues && inPairs)
            {
                reply.Array(2);
            }
            reply.Bulk(NameAt(place));
            if (withValues)
            {
                WriteValue(place, reply);
            }
        }
    }

    /// <summary>The places of a range, from its first or its last element.</summary>
    public int[] PlacesOf(int start, int count, bool isReverse = false)
    {
        Work.Spend(count);
        var places = Enumerable.Range(start, count).ToArray();
        places.AsSpan(0, isReverse ? count : 0).Reverse();
        return places;
    }

    /// <exception cref="LimitException">The collection is too large for a register.</exception>
    public void RequireStorable()
    {
        if (Bytes > BytesMax)
        {
            throw new LimitException(KnownErrors.LargeCollection);
        }
    }

    /// <summary>Fills exactly <see cref="Bytes"/> bytes.</summary>
    public void Encode(Span<byte> buffer)
    {
        if (_elements is null)
        {
            var (removed, added, before) = _splice ?? new Splice(null, null, Stored.End);
            AppendStored(Stored.Start, before, removed, ref buffer);
            Append(added is null ? default : BytesOf(added.Value), ref buffer);
            AppendStored(before, Stored.End, removed, ref buffer);
        }
        else
        {
            AppendElements(ref buffer);
        }
        Paxos.Check.That(buffer.IsEmpty);
    }

    /// <summary>Searches the stored bytes for a name. The element is null if there is none.</summary>
    /// <returns>False if the caller must search <see cref="Elements"/> instead.</returns>
    protected bool TrySearchStored(ReadOnlySpan<byte> name, out int? element)
    {
        var searches = IsAsStored && (Stored.Directory is not null || ++_storedSearches <= StoredSearchesMax);
        element = searches ? Stored.Find(name) : null;
        return searches;
    }

    /// <summary>Makes the first change without decoding; see <see cref="Splice"/>.</summary>
    protected void SpliceStored(int? removed, int? added, int before)
    {
        Paxos.Check.That(IsAsStored);
        if (removed is { } element)
        {
            Free(element);
        }
        _splice = new Splice(removed, added, before);
    }

    /// <summary>Removes the result of <see cref="TrySearchStored"/>. Returns whether there was an element.</summary>
    protected bool RemoveStored(int? element)
    {
        if (element is not null)
        {
            SpliceStored(element, added: null, Stored.End);
        }
        return element is not null;
    }

    /// <summary>Removes the elements at some places by a splice. Returns false if that is not possible.</summary>
    protected bool TryRemoveStored(int start, int count) =>
        IsAsStored && count == 1 && RemoveStored(Stored.InOrder[start]);

    protected ReadOnlySpan<byte> NameOf(int element) => EntryAt(Locate(element, out var start), start);

    protected ReadOnlySpan<byte> ValueOf(int element)
    {
        var bytes = Locate(element, out var start);
        return EntryAt(bytes, EndOfEntry(bytes, start));
    }

    /// <summary>Creates an element, which the caller puts at a place.</summary>
    protected int Add(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value = default)
    {
        var bytes = new byte[SizeOf(name) + (Stored.HasValues ? SizeOf(value) : 0)];
        Work.Spend(AddSteps + (bytes.Length / WorkBudget.AllocatedBytesPerStep));
        Write(name, bytes);
        if (Stored.HasValues)
        {
            Write(value, bytes.AsSpan(SizeOf(name)));
        }
        Bytes += bytes.Length;
        _added.Add(bytes);
        return -_added.Count;
    }

    /// <summary>Frees an element, which the caller takes from its place.</summary>
    protected void Free(int element)
    {
        Bytes -= BytesOf(element).Length;
        if (element < 0)
        {
            _added[~element] = null;
        }
    }

    /// <summary>Counts the work of comparing all elements with one.</summary>
    protected void SpendSearch() => Work.Spend(Count + (Bytes / WorkBudget.CopiedBytesPerStep));

    /// <summary>Counts the work of inserting or removing an element before others.</summary>
    protected void SpendShift(int elements) => Work.Spend(1 + (elements / 64));

    private static Collection Create(ValueKind kind, ArraySegment<byte> stored, WorkBudget work) => kind switch
    {
        ValueKind.List => new ItemList(stored, work),
        ValueKind.SortedSet => new SortedSet(stored, work),
        _ => new FieldMap(kind, stored, work),
    };

    private static void Append(ReadOnlySpan<byte> bytes, ref Span<byte> buffer)
    {
        bytes.CopyTo(buffer);
        buffer = buffer[bytes.Length..];
    }

    private void AppendStored(int start, int end, int? removed, ref Span<byte> buffer)
    {
        if (removed is { } gap && gap >= start && gap < end)
        {
            Append(Stored.Array.AsSpan(start..gap), ref buffer);
            start = Stored.After(gap);
        }
        Append(Stored.Array.AsSpan(start..end), ref buffer);
    }

    /// <summary>Stored elements that are still neighbours are copied together.</summary>
    private void AppendElements(ref Span<byte> buffer)
    {
        var elements = CollectionsMarshal.AsSpan(Ordered);
        for (var place = 0; place < elements.Length;)
        {
            var first = elements[place++];
            if (first < 0)
            {
                Append(BytesOf(first), ref buffer);
                continue;
            }
            var end = Stored.After(first);
            while (place < elements.Length && elements[place] == end)
            {
                end = Stored.After(elements[place++]);
            }
            Append(Stored.Array.AsSpan(first..end), ref buffer);
        }
    }

    private byte[] Locate(int element, out int start)
    {
        start = Math.Max(element, 0);
        return element < 0 ? _added[~element]! : Stored.Array;
    }

    private ReadOnlySpan<byte> BytesOf(int element) =>
        element < 0 ? _added[~element] : Stored.Array.AsSpan(element..Stored.After(element));

    private List<int> Decode()
    {
        var elements = new List<int>(Stored.InOrder.Length + 1); // Most changes add one element.
        elements.AddRange(Stored.InOrder);
        var (removed, added, before) = _splice.GetValueOrDefault();
        if (removed is not null)
        {
            elements.RemoveAt(elements.BinarySearch(removed.Value));
        }
        if (added is not null)
        {
            var place = elements.BinarySearch(before);
            elements.Insert(place < 0 ? ~place : place, added.Value);
        }
        return elements;
    }
}
