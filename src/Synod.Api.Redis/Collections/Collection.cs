using System.Runtime.CompilerServices;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Collections;

/// <summary>
/// The decoded hash, set, sorted set or list of a register. All commands of a script or transaction share it, so a
/// command checks its arguments before it changes the collection, and calls <see cref="RegisterEdit.Save"/> afterwards.
/// In the register, each entry follows its length. Each change writes all entries, so a collection must be small.
/// </summary>
internal abstract class Collection(ValueKind kind, WorkBudget work)
{
    public const int BytesMax = 1024 * 1024;

    public const int EncodeSteps = 2;

    /// <summary>Up to this many lookups, a search is faster than building a hash table.</summary>
    protected const int SearchesMax = 8;

    private const int DecodeSteps = 3;

    public ValueKind Kind => kind;

    public WorkBudget Work => work;

    public abstract int Count { get; }

    /// <summary>The size in the register.</summary>
    public long Bytes { get; protected set; }

    /// <summary>The entries as the register stores them. Listing them spends no work.</summary>
    public abstract IEnumerable<byte[]> Entries { get; }

    /// <summary>Returns the collection of a register, which is empty if the key does not exist.</summary>
    /// <returns>Null if the key has another type. Then the answer is an error.</returns>
    public static Collection? Open(RegisterEdit register, ValueKind kind, ReplyWriter reply) =>
        !register.Allows(kind, reply) ? null : register.Exists ? Of(register) : Create(kind, [], register.Work);

    /// <summary>Returns the collection of a register that has one.</summary>
    public static Collection Of(RegisterEdit register)
    {
        if (register.Decoded is null)
        {
            register.Decoded = Create(register.Kind, Decode(register.Value, register.Work), register.Work);
            register.Decoded.Bytes = register.Value.Length;
        }
        return register.Decoded;
    }

    /// <summary>The item, member or field at a place in the order of the collection.</summary>
    public abstract byte[] NameAt(int place);

    /// <summary>Writes the value of a field, or the score of a member.</summary>
    public virtual void WriteValue(int place, ReplyWriter reply) => throw new NotSupportedException();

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
            work.Spend(WorkBudget.ElementSteps);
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
        work.Spend(count);
        var places = Enumerable.Range(start, count).ToArray();
        places.AsSpan(0, isReverse ? count : 0).Reverse();
        return places;
    }

    /// <summary>Fills exactly <see cref="Bytes"/> bytes.</summary>
    public void Encode(Span<byte> buffer)
    {
        var end = 0;
        foreach (var entry in Entries)
        {
            var length = (uint)entry.Length;
            for (; length >= 0x80; length >>= 7)
            {
                buffer[end++] = (byte)(length | 0x80);
            }
            buffer[end++] = (byte)length;
            entry.CopyTo(buffer[end..]);
            end += entry.Length;
        }
        Paxos.Check.That(end == buffer.Length);
    }

    protected static int SizeOf(ReadOnlySpan<byte> entry) => entry.Length + 1 + (int.Log2(entry.Length) / 7);

    /// <summary>Counts the work of comparing all elements with one.</summary>
    protected void SpendSearch() => work.Spend(Count + (Bytes / WorkBudget.CopiedBytesPerStep));

    /// <summary>Counts the work of inserting or removing an element before others.</summary>
    protected void SpendShift(int elements) => work.Spend(1 + (elements / 16));

    private static Collection Create(ValueKind kind, List<byte[]> entries, WorkBudget work) => kind switch
    {
        ValueKind.List => new ItemList(entries, work),
        ValueKind.SortedSet => new SortedSet(entries, work),
        _ => new FieldMap(kind, entries, work),
    };

    private static List<byte[]> Decode(ReadOnlySpan<byte> bytes, WorkBudget work)
    {
        work.SpendCopy(bytes.Length);
        var count = 0;
        for (var rest = bytes; !rest.IsEmpty && DecodeSteps * count <= work.Left; count++)
        {
            TakeEntry(ref rest);
        }
        work.Expect((DecodeSteps + EncodeSteps) * count);
        work.Spend(DecodeSteps * count);
        var entries = new List<byte[]>(count + 2); // Most changes add one element.
        while (!bytes.IsEmpty)
        {
            entries.Add(TakeEntry(ref bytes).ToArray());
        }
        return entries;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ReadOnlySpan<byte> TakeEntry(scoped ref ReadOnlySpan<byte> rest)
    {
        var (length, used) = (0, 0);
        do
        {
            length |= (rest[used] & 0x7F) << (7 * used);
        }
        while (rest[used++] >= 0x80);
        var entry = rest.Slice(used, length);
        rest = rest[(used + length)..];
        return entry;
    }
}
