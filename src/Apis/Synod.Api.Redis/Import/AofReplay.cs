using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Import.Values;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Strings;

namespace Synod.Api.Redis.Import;

/// <summary>
/// Applies the commands of an append-only file to keys in memory, including commands on several keys. Redis records
/// only commands that have changed something. So a condition on an unknown value counts as met.
/// </summary>
internal sealed class AofReplay(DumpedKeys keys)
{
    private const int ShownNameMax = 32;
    private const string Rewrite = "run BGREWRITEAOF in Redis, or import an RDB file";

    /// <summary>Redis records absolute times, so a relative one was written by another program.</summary>
    private const string RelativeTime = "its time to live counts from an unknown time";

    /// <summary>Commands that are not replayed, and that change only their first key.</summary>
    private static readonly string[] OnFirstKey =
    [
        "setbit", "bitfield", "pfadd", "pfmerge", "pfcount", "geoadd", "geosearchstore", "restore", "zinterstore",
        "zunionstore", "zdiffstore", "zrangestore", "zremrangebylex", "hpexpireat", "hpersist", "hsetex", "hgetdel",
        "spop",
    ];

    private long _database;

    public void Apply(FileCommand command)
    {
        var name = Encoding.ASCII.GetString(command.Words[0]).ToLowerInvariant();
        var words = command.Words.Skip(1).ToArray();
        switch (name, words)
        {
            case ("ping" or "publish" or "spublish" or "script", _):
                break;
            case ("select", [var number]):
                _database = NumberOf(command, number);
                break;
            case ("flushall", _):
                keys.Flush();
                break;
            case ("flushdb", _):
                keys.Flush(_database);
                break;
            case ("swapdb", [var left, var right]):
                keys.Swap(NumberOf(command, left), NumberOf(command, right));
                break;
            case ("del" or "unlink" or "getdel", _):
                Array.ForEach(words, word => keys[Key(word)] = null);
                break;
            case ("mset" or "msetnx" or "setnx" or "getset", { Length: var count }) when count % 2 == 0:
                var pairs = words.Chunk(2).ToList();
                if (name is "mset" or "getset" || !pairs.Any(pair => IsKnown(Key(pair[0]))))
                {
                    pairs.ForEach(Set);
                }
                break;
            case ("set", [var key, var value, .. var options]):
                Set([key, value, .. WithoutComparison(options)]);
                break;
            case ("delex" or "delifeq", [var key, ..]):
                keys[Key(key)] = null;
                break;
            case ("expire" or "pexpire" or "setex" or "psetex", [var key, ..]):
                keys.Refuse(Key(key), RelativeTime);
                break;
            case ("getex", [var key, var option, _]) when IsRelative(option):
                keys.Refuse(Key(key), RelativeTime);
                break;
            case ("pexpireat", [var key, var time, .. var conditions]):
                Expire(Key(key), NumberOf(command, time), conditions);
                break;
            case ("persist", [var key]):
                keys.Expire(Key(key), null);
                break;
            case ("rename" or "renamenx", [var from, var to]):
                Transfer(Key(from), Key(to), keepsSource: false, replaces: name == "rename");
                break;
            case ("move", [var key, var number]):
                var moved = Key(key) with { Database = NumberOf(command, number) };
                Transfer(Key(key), moved, keepsSource: false, replaces: false);
                break;
            case ("copy", [var from, var to, .. var options]):
                var target = options.SkipWhile(static word => !Is(word, "DB"u8)).ElementAtOrDefault(1);
                Transfer(Key(from), Key(to) with { Database = target is null ? _database : NumberOf(command, target) },
                    keepsSource: true, replaces: options.Any(static word => Is(word, "REPLACE"u8)));
                break;
            case ("smove", [var from, var to, var member]):
                MoveMember(Key(from), Key(to), member);
                break;
            case ("sunionstore" or "sinterstore" or "sdiffstore", [var to, _, ..]):
                keys[Key(to)] = Combine(name, [.. words[1..].Select(word => keys[Key(word)] ?? new DumpedSet())]);
                break;
            case ("rpoplpush", [var from, var to]):
                MoveItem(Key(from), Key(to), fromLeft: false, toLeft: true);
                break;
            case ("lmove", [var from, var to, var fromSide, var toSide]):
                MoveItem(Key(from), Key(to), Is(fromSide, "LEFT"u8), Is(toSide, "LEFT"u8));
                break;
            case ("hsetex", [var key, var option, var word, _, .. var fields])
                when Is(option, "KEEPTTL"u8) && Is(word, "FIELDS"u8):
                keys.Run(Key(key), "hset", fields); // Redis 8 records HINCRBYFLOAT in this form.
                break;
            case ("function", _):
                keys.AddOmission("a library of functions");
                break;
            case ("xgroup" or "bitop", [_, var key, ..]):
                keys.Refuse(Key(key), name == "xgroup" ? "a stream" : Changed(name));
                break;
            case (['x', ..], [var key, ..]):
                keys.Refuse(Key(key), "a stream");
                break;
            case (_, [var key, ..]) when OnFirstKey.Contains(name):
                keys.Refuse(Key(key), Changed(name));
                break;
            case (_, [var key, .. var rest]) when CommandTable.Find(command.Words[0]) is { Keys.IsOne: true }:
                keys.Run(Key(key), name, rest);
                break;
            default:
                var shown = name[..Math.Min(name.Length, ShownNameMax)].ToUpperInvariant();
                throw new InvalidDataException(
                    $"line {command.Line}: Synod cannot tell what {shown} has changed; {Rewrite}");
        }
    }

    private static bool Is(byte[] word, ReadOnlySpan<byte> text) => Ascii.EqualsIgnoreCase(word, text);

    private static bool IsRelative(byte[] option) => Is(option, "EX"u8) || Is(option, "PX"u8);

    /// <summary>Redis 8.4 and Valkey compare the old value for these options. A recorded comparison has held.</summary>
    private static byte[][] WithoutComparison(byte[][] options) =>
        Array.FindIndex(options, static word =>
            Is(word, "IFEQ"u8) || Is(word, "IFNE"u8) || Is(word, "IFDEQ"u8) || Is(word, "IFDNE"u8))
            is >= 0 and var at && at + 1 < options.Length
            ? [.. options[..at], .. options[(at + 2)..]]
            : options;

    private static string Changed(string name) => $"{name.ToUpperInvariant()} has changed it; {Rewrite}";

    private static long NumberOf(FileCommand command, byte[] word) => Numbers.TryRead(word, out long number)
        ? number : throw new InvalidDataException($"line {command.Line}: a number in this command is malformed");

    private static DumpedValue Combine(string name, DumpedValue[] sources)
    {
        if (!sources.All(static source => source is DumpedSet))
        {
            return new UnknownValue(Changed(name));
        }
        var (result, sets) = (new DumpedSet(), Array.ConvertAll(sources, static set => ((DumpedSet)set).Members));
        result.Members.UnionWith(name switch
        {
            "sunionstore" => sets.SelectMany(static set => set),
            "sinterstore" => sets.MinBy(static set => set.Count)!.Where(item => sets.All(set => set.Contains(item))),
            _ => sets[0].Where(item => !sets.Skip(1).Any(set => set.Contains(item))),
        });
        return result;
    }

    private DumpedName Key(byte[] word) => new(_database, Encoding.Latin1.GetString(word));

    private bool IsKnown(DumpedName key) => keys[key] is not (null or UnknownValue);

    private void Set(byte[][] words)
    {
        var (key, old) = (Key(words[0]), keys[Key(words[0])]);
        var arguments = Command.Of(2, 0, ["set"u8.ToArray(), .. words[2..]]).Arguments;
        if (!SetOptions.TryRead(arguments, 1, out var options, out _) || (options.KeepsExpiry && old is UnknownValue))
        {
            keys.Refuse(key, Changed("set"));
        }
        else if (words[2..].Any(IsRelative))
        {
            keys.Refuse(key, RelativeTime);
        }
        else if (!(options.OnlyIfAbsent && IsKnown(key)) && !(options.OnlyIfPresent && old is null))
        {
            keys[key] = DumpedValue.Of(
                ValueKind.String, [words[1]], options.KeepsExpiry ? old?.Expires : options.Expires);
        }
    }

    private void Expire(DumpedName key, long time, byte[][] conditions)
    {
        var old = keys[key]?.Expires;
        if (conditions.Length > 0 && keys[key] is UnknownValue)
        {
            keys.Expire(key, null);
        }
        else if (conditions.All(word => Is(word, "NX"u8) ? old is null : Is(word, "XX"u8) ? old is not null
            : Is(word, "GT"u8) ? time > old : old is null || time < old))
        {
            keys.Expire(key, time);
        }
    }

    private void Transfer(DumpedName from, DumpedName to, bool keepsSource, bool replaces)
    {
        if (keys[from] is { } value && (replaces || !IsKnown(to)))
        {
            keys[from] = keepsSource ? value.Copy() : null;
            keys[to] = value;
        }
    }

    private void MoveMember(DumpedName from, DumpedName to, byte[] member)
    {
        if (from != to && keys[from] is { } source && (source is not DumpedSet set || set.Members.Contains(member)))
        {
            keys.Run(from, "srem", member);
            keys.Run(to, "sadd", member);
        }
    }

    private void MoveItem(DumpedName from, DumpedName to, bool fromLeft, bool toLeft)
    {
        // The push comes first. Otherwise a list with one item would lose its time to live when it rotates.
        if (keys[from] is DumpedList list)
        {
            keys.Run(to, toLeft ? "lpush" : "rpush", list.ItemAt(fromLeft));
        }
        else if (keys[from] is not null)
        {
            keys.Refuse(to, $"it has an item of a list that cannot be imported; {Rewrite}");
        }
        keys.Run(from, fromLeft ? "lpop" : "rpop");
    }
}
