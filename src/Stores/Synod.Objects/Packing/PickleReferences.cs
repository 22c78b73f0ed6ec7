using System.Buffers.Binary;

namespace Synod.Objects.Packing;

/// <summary>
/// Finds the objects to which a record of ZODB refers. A record consists of two pickles. The scanner follows the stack of
/// the pickle machine, but it creates no objects and loads no classes.
/// </summary>
internal sealed class PickleReferences
{
    private const int OidBytes = 8;

    /// <summary>
    /// The most values on the stack, in the memo and in the result together. Each byte of a record can add one, and
    /// every replica scans it. A record with more counts as unreadable.
    /// </summary>
    private const int ValuesMax = 8 << 20;

    /// <summary>The memory for more values is freed before the next record.</summary>
    private const int ValuesKept = 1 << 16;

    /// <summary>What the scanner knows about a value on the stack.</summary>
    private enum Kind : byte
    {
        Other,
        Mark,

        /// <summary>A text or bytes that can be the number of an object.</summary>
        Oid,

        /// <summary>A tuple whose first element can be the number of an object.</summary>
        TupleWithOid,

        /// <summary>The text <c>m</c> or <c>n</c>, with which a reference to another database begins.</summary>
        ForeignTag,

        /// <summary>A list with such a text.</summary>
        ForeignList,
    }

    private readonly record struct Item(Kind Kind, ulong Oid);

    private readonly List<Item> _stack = [];
    private readonly Dictionary<uint, Item> _memo = [];
    private readonly List<ulong> _found = [];

    /// <summary>The objects that the last record refers to. They can be repeated.</summary>
    public IReadOnlyList<ulong> Found => _found;

    /// <summary>Whether the last record has a reference to another database. Weak references do not count.</summary>
    internal bool HasForeign { get; private set; }

    /// <summary>Scans a record.</summary>
    /// <returns>
    /// False if the record is not two pickles. <see cref="Found"/> then has the references before the fault.
    /// </returns>
    public bool TryScan(ReadOnlySpan<byte> record)
    {
        _found.Clear();
        HasForeign = false;
        _memo.Clear(); // Only here, because ZODB writes both pickles with one memo.
        _stack.Clear();
        if (_stack.Capacity + _memo.Capacity + _found.Capacity > ValuesKept)
        {
            _stack.TrimExcess();
            _memo.TrimExcess();
            _found.TrimExcess();
        }
        var position = 0;
        return TryScanPickle(record, ref position) && TryScanPickle(record, ref position);
    }

    private bool TryScanPickle(ReadOnlySpan<byte> record, ref int position)
    {
        _stack.Clear();
        while (position < record.Length)
        {
            var code = record[position++];
            if (code == (byte)'.')
            {
                return true;
            }
            if (!TryRun(code, record, ref position) || _stack.Count + _memo.Count + _found.Count >= ValuesMax)
            {
                return false;
            }
        }
        return false;
    }

    private bool TryRun(byte code, ReadOnlySpan<byte> record, ref int position)
    {
        switch ((char)code)
        {
            case '(':
                _stack.Add(new Item(Kind.Mark, 0));
                return true;
            case 'N' or ')' or '}' or ']' or '\x88' or '\x89' or '\x8f':
                return Push();
            case 'F' or 'I' or 'L':
                return TryTakeLine(record, ref position, out _) && Push();
            case 'S' or 'V':
                return TryTakeLine(record, ref position, out _) && Push();
            case 'c':
                return TryTakeLine(record, ref position, out _) && TryTakeLine(record, ref position, out _) && Push();
            case 'i':
                return TryTakeLine(record, ref position, out _) && TryTakeLine(record, ref position, out _)
                    && PopToMark(out _) && Push();
            case 'K' or '\x82':
                return TrySkip(record, ref position, 1) && Push();
            case 'M' or '\x83':
                return TrySkip(record, ref position, 2) && Push();
            case 'J' or '\x84':
                return TrySkip(record, ref position, 4) && Push();
            case 'G':
                return TrySkip(record, ref position, 8) && Push();
            case 'U' or 'C' or '\x8c':
                return TryTakeBytes(record, ref position, 1);
            case 'T' or 'X' or 'B':
                return TryTakeBytes(record, ref position, 4);
            case '\x8d' or '\x8e' or '\x96':
                return TryTakeBytes(record, ref position, 8);
            case '\x8a':
                return TryReadLength(record, ref position, 1, out var digits) && TrySkip(record, ref position, digits) && Push();
            case '\x8b':
                return TryReadLength(record, ref position, 4, out digits) && TrySkip(record, ref position, digits) && Push();
            case '\x80':
                return TrySkip(record, ref position, 1);
            case '\x95':
                return TrySkip(record, ref position, 8);
            default:
                return TryCombine(code, record, ref position);
        }
    }

    /// <summary>Runs codes that use values from the stack.</summary>
    private bool TryCombine(byte code, ReadOnlySpan<byte> record, ref int position)
    {
        switch ((char)code)
        {
            case '0' or 'b':
                return Pop(1);
            case 'a':
                return _stack is [.., var element] && Pop(1) && Append(element);
            case 'e':
                return PopToMark(out element) && Append(element);
            case 'l':
                return PopToMark(out element) && Push() && Append(element);
            case 's':
                return Pop(2);
            case '1' or 'u' or '\x90':
                return PopToMark(out _);
            case 'd' or 'o' or '\x91':
                return PopToMark(out _) && Push();
            case 'R' or '\x81' or '\x93':
                return Pop(2) && Push();
            case '\x92':
                return Pop(3) && Push();
            case '2':
                return _stack.Count > 0 && Push(_stack[^1]);
            case 't':
                return PopToMark(out var first) && Push(TupleOf(first));
            case '\x85' or '\x86' or '\x87':
                var count = code - 0x84;
                var item = _stack.Count >= count ? TupleOf(_stack[^count]) : default;
                return Pop(count) && Push(item);
            case 'Q':
                if (_stack.Count == 0)
                {
                    return false;
                }
                HasForeign |= _stack[^1].Kind == Kind.ForeignList;
                if (_stack[^1].Kind is Kind.Oid or Kind.TupleWithOid)
                {
                    _found.Add(_stack[^1].Oid);
                }
                return Pop(1) && Push();
            case 'P':
                if (!TryTakeLine(record, ref position, out var id))
                {
                    return false;
                }
                if (id.Length == OidBytes)
                {
                    _found.Add(BinaryPrimitives.ReadUInt64BigEndian(id));
                }
                return Push();
            case 'p' or 'g':
                return TryTakeLine(record, ref position, out var digits) && uint.TryParse(digits, out var line)
                    && (code == 'p' ? Remember(line) : Push(_memo.GetValueOrDefault(line)));
            case 'q' or 'h':
                return TryReadLength(record, ref position, 1, out var place)
                    && (code == 'q' ? Remember((uint)place) : Push(_memo.GetValueOrDefault((uint)place)));
            case 'r' or 'j':
                return TryReadLength(record, ref position, 4, out place)
                    && (code == 'r' ? Remember((uint)place) : Push(_memo.GetValueOrDefault((uint)place)));
            case '\x94':
                return Remember((uint)_memo.Count);
            default:
                return false;
        }
    }

    private static Item TupleOf(Item first) => first.Kind == Kind.Oid ? first with { Kind = Kind.TupleWithOid } : default;

    /// <summary>Adds an element to the list at the top of the stack.</summary>
    private bool Append(Item element)
    {
        if (element.Kind == Kind.ForeignTag && _stack is [.., { Kind: Kind.Other }])
        {
            _stack[^1] = new Item(Kind.ForeignList, 0);
        }
        return true;
    }

    private bool Push(Item item = default)
    {
        _stack.Add(item);
        return true;
    }

    private bool Pop(int count)
    {
        if (_stack.Count < count)
        {
            return false;
        }
        _stack.RemoveRange(_stack.Count - count, count);
        return true;
    }

    /// <summary>Removes all values above the last mark, and the mark.</summary>
    private bool PopToMark(out Item first)
    {
        var mark = _stack.FindLastIndex(static item => item.Kind == Kind.Mark);
        first = mark >= 0 && mark + 1 < _stack.Count ? _stack[mark + 1] : default;
        return mark >= 0 && Pop(_stack.Count - mark);
    }

    private bool Remember(uint place)
    {
        if (_stack.Count == 0)
        {
            return false;
        }
        _memo[place] = _stack[^1];
        return true;
    }

    private bool TryTakeBytes(ReadOnlySpan<byte> record, ref int position, int lengthBytes)
    {
        if (!TryReadLength(record, ref position, lengthBytes, out var length) || length > record.Length - position)
        {
            return false;
        }
        var bytes = record.Slice(position, length);
        position += length;
        return Push(length == OidBytes ? new Item(Kind.Oid, BinaryPrimitives.ReadUInt64BigEndian(bytes))
            : bytes is [(byte)'m' or (byte)'n'] ? new Item(Kind.ForeignTag, 0)
            : default);
    }

    private static bool TryReadLength(ReadOnlySpan<byte> record, ref int position, int bytes, out int length)
    {
        length = 0;
        if (record.Length - position < bytes)
        {
            return false;
        }
        var value = 0UL;
        for (var i = bytes - 1; i >= 0; i--)
        {
            value = (value << 8) | record[position + i];
        }
        position += bytes;
        length = (int)Math.Min(value, int.MaxValue);
        return true;
    }

    private static bool TrySkip(ReadOnlySpan<byte> record, ref int position, int count)
    {
        var fits = count <= record.Length - position;
        position += fits ? count : 0;
        return fits;
    }

    private static bool TryTakeLine(ReadOnlySpan<byte> record, ref int position, out ReadOnlySpan<byte> line)
    {
        var length = record[position..].IndexOf((byte)'\n');
        line = length < 0 ? default : record.Slice(position, length);
        position += length + 1;
        return length >= 0;
    }
}
