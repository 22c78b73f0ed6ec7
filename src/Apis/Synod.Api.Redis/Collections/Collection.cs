using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Collections;

/// <summary>
/// The decoded hash, set, sorted set or list of a register. All commands of a script or transaction share it, so a
/// command checks its arguments before it changes the collection, and calls <see cref="RegisterEdit.Save"/> afterwards.
/// In the register, each entry follows its length. Each change writes all entries, so a collection must be small.
/// </summary>
/// <remarks>
/// An element is one entry, or a name and its value. Decoding copies none, because an object for each would make the
/// garbage collector the main cost. The number of an element is its offset in the register, or negative for a new one.
/// </remarks>
internal abstract class Collection
{
    public const int BytesMax = 1024 * 1024;

    public const int EncodeSteps = 1;

    /// <summary>Up to this many lookups, a search is faster than building a hash table.</summary>
    protected const int SearchesMax = 8;

    private const int DecodeSteps = 1;
    private const int AddSteps = 8;

    private readonly byte[] _stored;
    private readonly List<byte[]?> _added = [];
    private readonly bool _hasValues;

    protected Collection(ValueKind kind, ArraySegment<byte> stored, WorkBudget work)
    {
        (Kind, Work, _stored, Bytes) = (kind, work, stored.Array ?? [], stored.Count);
        _hasValues = kind is ValueKind.Hash or ValueKind.SortedSet;
        Elements = Decode(stored.Offset, stored.Offset + stored.Count);
    }

    public ValueKind Kind { get; }

    public WorkBudget Work { get; }

    public virtual int Count => Elements.Count;

    /// <summary>The size in the register.</summary>
    public long Bytes { get; private set; }

    protected List<int> Elements { get; }

    /// <summary>The elements as the register stores them. The changes have paid for any work to order them.</summary>
    protected virtual List<int> Ordered => Elements;

    /// <summary>Returns the collection of a register, which is empty if the key does not exist.</summary>
    /// <returns>Null if the key has another type. Then the answer is an error.</returns>
    public static Collection? Open(RegisterEdit register, ValueKind kind, ReplyWriter reply) =>
        !register.Allows(kind, reply) ? null : register.Exists ? Of(register) : Create(kind, default, register.Work);

    /// <summary>Returns the collection of a register that has one.</summary>
    public static Collection Of(RegisterEdit register) => register.Decoded ??= Create(
        register.Kind, MemoryMarshal.TryGetArray(register.Memory, out var stored) ? stored : register.Value.ToArray(),
        register.Work);

    /// <summary>The item, member or field at a place in the order of the collection.</summary>
    public ReadOnlySpan<byte> NameAt(int place) => NameOf(Ordered[place]);

    /// <summary>The value of a field.</summary>
    public ReadOnlySpan<byte> ValueAt(int place) => ValueOf(Ordered[place]);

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
            throw new LimitException($"ERR a hash, set, sorted set or list of Synod can have {BytesMax} bytes");
        }
    }

    /// <summary>Fills exactly <see cref="Bytes"/> bytes.</summary>
    public void Encode(Span<byte> buffer)
    {
        foreach (var element in Ordered)
        {
            var bytes = BytesOf(element);
            bytes.CopyTo(buffer);
            buffer = buffer[bytes.Length..];
        }
        Paxos.Check.That(buffer.IsEmpty);
    }

    protected ReadOnlySpan<byte> NameOf(int element) => EntryAt(Locate(element, out var start), start);

    protected ReadOnlySpan<byte> ValueOf(int element)
    {
        var bytes = Locate(element, out var start);
        return EntryAt(bytes, EndOfEntry(bytes, start));
    }

    /// <summary>Creates an element, which the caller puts at a place.</summary>
    protected int Add(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value = default)
    {
        var bytes = new byte[SizeOf(name) + (_hasValues ? SizeOf(value) : 0)];
        Work.Spend(AddSteps + (bytes.Length / WorkBudget.AllocatedBytesPerStep));
        Write(name, bytes);
        if (_hasValues)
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

    private static int SizeOf(ReadOnlySpan<byte> entry) => entry.Length + 1 + (int.Log2(entry.Length) / 7);

    private static void Write(ReadOnlySpan<byte> entry, Span<byte> buffer)
    {
        var (length, end) = ((uint)entry.Length, 0);
        for (; length >= 0x80; length >>= 7)
        {
            buffer[end++] = (byte)(length | 0x80);
        }
        buffer[end++] = (byte)length;
        entry.CopyTo(buffer[end..]);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static (int Start, int Length) ReadLength(byte[] bytes, int at)
    {
        var length = bytes[at] & 0x7F;
        for (var shift = 7; bytes[at++] >= 0x80; shift += 7)
        {
            length |= (bytes[at] & 0x7F) << shift;
        }
        return (at, length);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ReadOnlySpan<byte> EntryAt(byte[] bytes, int at)
    {
        var (start, length) = ReadLength(bytes, at);
        return bytes.AsSpan(start, length);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int EndOfEntry(byte[] bytes, int at)
    {
        var (start, length) = ReadLength(bytes, at);
        return start + length;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int EndOfStored(int element) => EndOfEntry(_stored, _hasValues ? EndOfEntry(_stored, element) : element);

    private byte[] Locate(int element, out int start)
    {
        start = Math.Max(element, 0);
        return element < 0 ? _added[~element]! : _stored;
    }

    private ReadOnlySpan<byte> BytesOf(int element) =>
        element < 0 ? _added[~element] : _stored.AsSpan(element..EndOfStored(element));

    private List<int> Decode(int start, int end)
    {
        Work.Spend((end - start) / WorkBudget.ScannedBytesPerStep);
        var (count, steps) = (0, _hasValues ? 2L * DecodeSteps : DecodeSteps);
        for (var at = start; at < end && steps * count <= Work.Left; at = EndOfStored(at))
        {
            count++;
        }
        Work.Expect((steps + EncodeSteps) * count);
        Work.Spend(steps * count);
        var elements = new List<int>(count + 1); // Most changes add one element.
        for (; start < end; start = EndOfStored(start))
        {
            elements.Add(start);
        }
        ArgumentOutOfRangeException.ThrowIfNotEqual(start, end);
        return elements;
    }
}
