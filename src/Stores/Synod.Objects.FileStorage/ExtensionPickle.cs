using System.Buffers.Binary;
using System.Numerics;
using System.Text;

namespace Synod.Objects.FileStorage;

/// <summary>
/// The further data of a transaction: a pickled dictionary of Python. Its values are null, <see cref="bool"/>,
/// <see cref="long"/>, <see cref="double"/>, <see cref="string"/>, <c>byte[]</c>, arrays of values (tuples), and
/// dictionaries as lists of pairs.
/// </summary>
internal static class ExtensionPickle
{
    /// <summary>More values at once are not supported. This also limits the depth of dictionaries.</summary>
    private const int StackMax = 1000;

    /// <summary>Stands for the beginning of several values on the stack.</summary>
    private static readonly object Mark = new();

    /// <summary>Reads a dictionary.</summary>
    /// <returns>False if it has keys or values of other types.</returns>
    public static bool TryRead(ReadOnlySpan<byte> pickle, out IReadOnlyList<KeyValuePair<string, object?>> entries)
    {
        entries = [];
        if (pickle.IsEmpty)
        {
            return true;
        }
        var stack = new List<object?>();
        var memo = new Dictionary<uint, object?>();
        var input = new Input(pickle);
        while (!input.IsBad)
        {
            var code = input.Take(1) is [var one] ? (char)one : '\0';
            switch (code)
            {
                case '.':
                    var isDictionary = stack is [List<KeyValuePair<string, object?>>];
                    entries = isDictionary ? (List<KeyValuePair<string, object?>>)stack[0]! : [];
                    return isDictionary;
                case '\x80':
                    input.Take(1);
                    break;
                case '\x95':
                    input.Take(8);
                    break;
                case 'q':
                case 'r':
                case '\x94':
                    var place = code == '\x94' ? (uint)memo.Count : input.Number(code == 'q' ? 1 : 4);
                    memo[place] = stack.Count > 0 ? stack[^1] : null;
                    break;
                case 'h':
                case 'j':
                    // A dictionary that is used twice could contain itself.
                    if (!memo.TryGetValue(input.Number(code == 'h' ? 1 : 4), out var known)
                        || known is not (string or byte[]))
                    {
                        return false;
                    }
                    stack.Add(known);
                    break;
                default:
                    if (stack.Count > StackMax || (!TryAddValue(ref input, code, stack) && !TryCombine(code, stack)))
                    {
                        return false;
                    }
                    break;
            }
        }
        return false;
    }

    /// <summary>Writes a dictionary. Nothing stands for an empty one.</summary>
    public static byte[] Write(IReadOnlyList<KeyValuePair<string, object?>> entries)
    {
        ArgumentNullException.ThrowIfNull(entries);
        if (entries.Count == 0)
        {
            return [];
        }
        var output = new MemoryStream();
        output.Write([0x80, 3]);
        Write(output, entries);
        output.WriteByte((byte)'.');
        return output.ToArray();
    }

    private static bool TryAddValue(ref Input input, char code, List<object?> stack)
    {
        object? value;
        switch (code)
        {
            case 'N':
                value = null;
                break;
            case '\x88':
            case '\x89':
                value = code == '\x88';
                break;
            case 'K':
            case 'M':
                value = (long)input.Number(code == 'K' ? 1 : 2);
                break;
            case 'J':
                value = (long)(int)input.Number(4);
                break;
            case '\x8a':
                var digits = input.Take((int)input.Number(1));
                if (digits.Length > sizeof(long))
                {
                    return false;
                }
                value = (long)new BigInteger(digits);
                break;
            case 'G':
                var bytes = input.Take(sizeof(double));
                value = bytes.IsEmpty ? 0.0 : BinaryPrimitives.ReadDoubleBigEndian(bytes);
                break;
            case 'X':
            case '\x8c':
                value = Encoding.UTF8.GetString(input.Take(input.Number(code == 'X' ? 4 : 1)));
                break;
            case 'U':
            case 'T':
                var text = input.Take(input.Number(code == 'T' ? 4 : 1)); // A string of Python 2 is a text or bytes.
                value = Ascii.IsValid(text) ? Encoding.ASCII.GetString(text) : null;
                if (value is null)
                {
                    return false;
                }
                break;
            case 'C':
            case 'B':
                value = input.Take(input.Number(code == 'B' ? 4 : 1)).ToArray();
                break;
            case '}':
                value = new List<KeyValuePair<string, object?>>();
                break;
            case ')':
                value = Array.Empty<object?>();
                break;
            case '(':
                value = Mark;
                break;
            default:
                return false;
        }
        stack.Add(value);
        return true;
    }

    /// <summary>Combines values of the stack into a tuple, or adds them to a dictionary.</summary>
    private static bool TryCombine(char code, List<object?> stack)
    {
        var count = code switch
        {
            '\x85' => 1,
            '\x86' or 's' => 2,
            '\x87' => 3,
            't' or 'u' => stack.Count - 1 - stack.LastIndexOf(Mark),
            _ => -1,
        };
        var hasMark = code is 't' or 'u';
        if (count < 0 || count + (hasMark ? 1 : 0) > stack.Count)
        {
            return false;
        }
        var values = stack[^count..].ToArray();
        stack.RemoveRange(stack.Count - count - (hasMark ? 1 : 0), count + (hasMark ? 1 : 0));
        if (values.Contains(Mark))
        {
            return false;
        }
        if (code is not ('s' or 'u'))
        {
            stack.Add(values);
            return !values.Any(static value => value is object?[] or List<KeyValuePair<string, object?>>);
        }
        if (stack.Count == 0 || stack[^1] is not List<KeyValuePair<string, object?>> into || count % 2 != 0)
        {
            return false;
        }
        for (var i = 0; i < count; i += 2)
        {
            if (values[i] is not string key)
            {
                return false;
            }
            into.RemoveAll(pair => pair.Key == key);
            into.Add(new(key, values[i + 1]));
        }
        return true;
    }

    private static void Write(MemoryStream output, object? value)
    {
        switch (value)
        {
            case null:
                output.WriteByte((byte)'N');
                break;
            case bool truth:
                output.WriteByte(truth ? (byte)0x88 : (byte)0x89);
                break;
            case long or ulong:
                var integer = value is long signed ? new BigInteger(signed) : new BigInteger((ulong)value);
                var digits = integer.ToByteArray();
                output.Write([0x8a, (byte)digits.Length, .. digits]);
                break;
            case double number:
                output.WriteByte((byte)'G');
                var bytes = new byte[sizeof(double)];
                BinaryPrimitives.WriteDoubleBigEndian(bytes, number);
                output.Write(bytes);
                break;
            case string text:
                WriteBytes(output, 'X', Encoding.UTF8.GetBytes(text));
                break;
            case byte[] data:
                WriteBytes(output, 'B', data);
                break;
            case IReadOnlyList<KeyValuePair<string, object?>> entries:
                output.Write("}("u8);
                foreach (var (key, entry) in entries)
                {
                    Write(output, key);
                    Write(output, entry);
                }
                output.WriteByte((byte)'u');
                break;
            case IReadOnlyList<object?> items:
                output.WriteByte((byte)'(');
                foreach (var item in items)
                {
                    Write(output, item);
                }
                output.WriteByte((byte)'t');
                break;
            default:
                throw new ArgumentException($"values of type {value.GetType()} are not supported");
        }
    }

    private static void WriteBytes(MemoryStream output, char code, byte[] bytes)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, bytes.Length);
        output.Write([(byte)code, .. length, .. bytes]);
    }

    /// <summary>The rest of a pickle. Numbers are little-endian.</summary>
    private ref struct Input(ReadOnlySpan<byte> rest)
    {
        private ReadOnlySpan<byte> _rest = rest;

        /// <summary>Whether more bytes were taken than there are.</summary>
        public bool IsBad { get; private set; }

        public ReadOnlySpan<byte> Take(long count)
        {
            if (count > _rest.Length)
            {
                IsBad = true;
                return _rest = default;
            }
            var taken = _rest[..(int)count];
            _rest = _rest[(int)count..];
            return taken;
        }

        public uint Number(int bytes)
        {
            var number = 0U;
            var shift = 0;
            foreach (var one in Take(bytes))
            {
                number |= (uint)one << shift;
                shift += 8;
            }
            return number;
        }
    }
}
