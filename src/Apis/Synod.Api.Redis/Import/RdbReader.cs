using System.Globalization;
using System.Text;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Import;

/// <summary>Reads a snapshot of Redis up to version 8 or of Valkey.</summary>
internal sealed class RdbReader(Stream stream, DumpedKeys keys)
{
    private const string FieldExpiry = "a hash whose fields expire";
    private const int FirstVersionWithChecksum = 5;

    /// <summary>A master ends a snapshot with so many hexadecimal digits, and <c>--rdb -</c> prints them.</summary>
    private const int EndMarkBytes = 40;

    private readonly RdbInput _input = new(stream);
    private bool _isValkey;

    /// <summary>Whether the snapshot says that it is the beginning of an append-only file.</summary>
    public bool IsPreamble { get; private set; }

    /// <summary>Whether a snapshot begins at the position of the stream. The position stays.</summary>
    public static bool BeginsAt(Stream stream)
    {
        var start = new byte["VALKEY0".Length];
        stream.Seek(-stream.ReadAtLeast(start, start.Length, throwOnEndOfStream: false), SeekOrigin.Current);
        return start.AsSpan().StartsWith("REDIS0"u8) || start.AsSpan().StartsWith("VALKEY0"u8);
    }

    /// <summary>Reads up to the end of the snapshot. In an append-only file, commands follow it.</summary>
    public void Read()
    {
        var header = _input.Bytes((ulong)"REDIS0000".Length);
        _isValkey = header[0] == 'V';
        if (!int.TryParse(header.AsSpan(^3), NumberStyles.None, CultureInfo.InvariantCulture, out var version))
        {
            throw _input.Damaged();
        }
        var (database, expires) = (0L, default(long?));
        while (_input.Byte() is not 0xFF and var code)
        {
            switch (code)
            {
                case 0xFE:
                    database = (long)_input.Length();
                    break;
                case 0xFD or 0xFC:
                    expires = code == 0xFC ? _input.Int64() : 1000 * RdbInput.Signed(_input.Bytes(4));
                    break;
                case 0xFB or 0xF8 or 0xF4: // Sizes of tables, or the idle time of the next key.
                    _input.SkipLengths(code switch { 0xF8 => 1, 0xFB => 2, _ => 3 });
                    break;
                case 0xFA: // A property of the server.
                    IsPreamble |= (Encoding.Latin1.GetString(_input.String()), _input.String())
                        is ("aof-preamble" or "aof-base", [(byte)'1']);
                    break;
                case 0xF9: // How often the next key is used.
                    _input.Byte();
                    break;
                case 0xF7:
                    SkipModule();
                    keys.AddOmission("data of a module outside of keys");
                    break;
                case 0xF5:
                    _input.String();
                    keys.AddOmission("a library of functions");
                    break;
                default:
                    ReadKey(code, new DumpedName(database, Encoding.Latin1.GetString(_input.String())), expires);
                    expires = null;
                    break;
            }
        }
        var (sum, stored) = (_input.Sum, version < FirstVersionWithChecksum ? 0 : (ulong)_input.Int64());
        if (stored != sum && stored != 0) // Redis writes 0 if its checksums are switched off.
        {
            throw new InvalidDataException("the checksum of the RDB file is wrong; copy it again");
        }
        if (stream.Length - stream.Position == EndMarkBytes
            && !_input.Bytes(EndMarkBytes).All(static next => char.IsAsciiHexDigit((char)next)))
        {
            stream.Position -= EndMarkBytes;
        }
    }

    private void ReadKey(byte type, DumpedName name, long? expires)
    {
        var (command, items) = ReadValue(type);
        if (items is null)
        {
            keys.Refuse(name, command);
        }
        else if (items.Count > 0)
        {
            keys.Run(name, command, [.. command == "zadd" ? items.Chunk(2).SelectMany(Enumerable.Reverse) : items]);
        }
        keys.Expire(name, expires);
    }

    /// <summary>
    /// Returns the command that creates a value, and its items. Without items, the text names the value.
    /// </summary>
    private (string Command, List<byte[]>? Items) ReadValue(byte type) => type switch
    {
        0 => ("set", [_input.String()]),
        1 => ("rpush", Many(() => [_input.String()])),
        2 => ("sadd", Many(() => [_input.String()])),
        3 => ("zadd", Many(() => [_input.String(), ReadTextScore()])),
        4 => ("hset", Many(() => [_input.String(), _input.String()])),
        5 => ("zadd", Many(() => [_input.String(), ReadBinaryScore()])),
        7 => Skip("a value of a module", SkipModule),
        9 => ("hset", PackedLists.ReadZipMap(_input)),
        10 => ("rpush", PackedLists.ReadZipList(_input)),
        11 => ("sadd", PackedLists.ReadIntegerSet(_input)),
        12 or 13 => (type == 12 ? "zadd" : "hset", PackedLists.ReadZipList(_input)),
        14 => ("rpush", Many(() => PackedLists.ReadZipList(_input))),
        15 or 19 or 21 or 26 or 27 => Skip("a stream", () => SkipStream(type)),
        16 or 17 or 20 => (type switch { 16 => "hset", 17 => "zadd", _ => "sadd" }, PackedLists.ReadListPack(_input)),
        18 => ("rpush", Many(() => _input.Length() == 1 ? [_input.String()] : PackedLists.ReadListPack(_input))),
        22 when _isValkey =>
            Skip(FieldExpiry, () => _input.Repeat(() => _ = (_input.String(), _input.String(), _input.Int64()))),
        24 when !_isValkey => Skip(FieldExpiry, () =>
        {
            _input.Int64();
            _input.Repeat(() => _ = (_input.Length(), _input.String(), _input.String()));
        }),
        25 when !_isValkey => Skip(FieldExpiry, () => _ = (_input.Int64(), _input.String())),
        _ => throw new InvalidDataException(string.Create(
            CultureInfo.InvariantCulture,
            $"the RDB file has the unknown type {type} before byte {stream.Position}. It is damaged, or has a "
            + $"value in a newer format; delete such keys and save it again")),
    };

    private static (string, List<byte[]>?) Skip(string what, Action skip)
    {
        skip();
        return (what, null);
    }

    private List<byte[]> Many(Func<List<byte[]>> read)
    {
        var items = new List<byte[]>();
        _input.Repeat(() => items.AddRange(read()));
        return items;
    }

    private byte[] ReadBinaryScore() =>
        Encoding.ASCII.GetBytes(Numbers.TextOf(BitConverter.Int64BitsToDouble(_input.Int64())));

    private byte[] ReadTextScore() => _input.Byte() switch
    {
        254 => "inf"u8.ToArray(),
        255 => "-inf"u8.ToArray(),
        var length => _input.Bytes(length),
    };

    /// <summary>A module's id is followed by values, each after a code for its type.</summary>
    private void SkipModule()
    {
        _input.Length();
        while (_input.Length() is not 0 and var code)
        {
            _ = code switch
            {
                1 or 2 => _input.Length(),
                3 or 4 => (ulong)_input.Bytes(code == 3 ? 4UL : 8).Length,
                5 => (ulong)_input.String().Length,
                _ => throw _input.Damaged(),
            };
        }
    }

    /// <summary>The entries, their counters, and the groups with their pending entries and consumers.</summary>
    private void SkipStream(byte type)
    {
        const int IdBytes = 16;
        _input.Repeat(() => _ = (_input.String(), _input.String()));
        _input.SkipLengths(type == 15 ? 3 : 8);
        _input.Repeat(() =>
        {
            _input.String();
            _input.SkipLengths(type == 15 ? 2 : 3);
            _input.Repeat(() => _ = (_input.Bytes(IdBytes), _input.Int64(), _input.Length()));
            _input.Repeat(() =>
            {
                _ = (_input.String(), _input.Bytes(type >= 21 ? 16UL : 8));
                _input.Repeat(() => _input.Bytes(IdBytes));
            });
            if (type >= 27)
            {
                _input.Repeat(() => _input.Bytes(IdBytes)); // Entries that consumers have given back.
            }
        });
        if (type >= 26)
        {
            // The recent ids of each producer, between two pairs of counters.
            _input.SkipLengths(2);
            _input.Repeat(() =>
            {
                _input.String();
                _input.Repeat(() => _ = (_input.String(), _input.Length(), _input.Length()));
            });
            _input.SkipLengths(2);
        }
    }
}
