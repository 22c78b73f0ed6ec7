using System.Globalization;

namespace Synod.Api.Redis.Tests.Servers;

/// <summary>The same commands get the same answers from Synod and from a real redis-server, byte by byte.</summary>
[Trait("Category", "System")]
public sealed class DifferentialTests(RedisUnderTest synod, RealRedis redis)
    : IClassFixture<RedisUnderTest>, IClassFixture<RealRedis>
{
    /// <summary>Words that the random commands are made of.</summary>
    private static readonly string[] Words =
    [
        "0", "1", "-1", "2", "10", "007", "1.5", "1e3", "nan", "inf", "9223372036854775807", "-9223372036854775808",
        "abc",
        "", "EX", "PX", "NX", "XX", "GET", "KEEPTTL", "PERSIST", "GT", "LT", "ex", "a", "b", "c",
    ];

    [Fact]
    public void Commands_on_strings_answer_as_Redis_does() => Compare("""
        GET s
        SET s v
        GET s
        SET s v2 NX
        SET s v2 XX GET
        SET s v3 GET
        SET s
        SET s v PX
        SET s v PX 0
        SET s v PX x
        SET s v EX -5
        SET s v NX XX
        SET s v EX 10 PX 10
        SET s v EX 10 KEEPTTL
        SET s 10 EX 1000
        TTL s
        INCR s
        TTL s
        INCRBY s 5
        DECRBY s 3
        DECR s
        INCRBYFLOAT s 1.5
        INCR s
        INCRBYFLOAT s -0.1
        INCRBYFLOAT s x
        INCRBYFLOAT large:float 1e17
        INCRBYFLOAT large:float 1
        INCRBYFLOAT large:float 9223372036854775807
        INCRBYFLOAT large:float -9323372036854775809
        HINCRBYFLOAT large:floats a 1152921504606846977
        INCRBYFLOAT odd:float .5
        INCRBYFLOAT odd:float +25.E-2
        INCRBYFLOAT odd:float -0.75
        INCRBYFLOAT odd:float -1e-30
        INCRBYFLOAT small:float 1e-7
        APPEND s xyz
        STRLEN s
        GETRANGE s 0 -2
        GETRANGE s -3 -1
        GETRANGE s 5 1
        SET one:byte x
        GETRANGE one:byte -3 -3
        GETRANGE one:byte 0 -3
        GETRANGE one:byte -3 -4
        GETRANGE one:byte 1 -3
        GETRANGE no:bytes 0 -3
        SETRANGE s 2 __
        SETRANGE s -1 a
        SETRANGE new 3 x
        GET new
        SETNX new a
        SETNX other a
        GETSET other b
        GETDEL other
        GETDEL other
        SETEX e 0 v
        SETEX e 100 v
        PSETEX e 100000 v
        GETEX e PERSIST
        TTL e
        GETEX e EX 100 PERSIST
        GETEX e EX 100
        TTL e
        PERSIST e
        PERSIST e
        TTL none
        PTTL none
        EXPIRE e 10 NX
        EXPIRE e 20 NX
        EXPIRE e 20 GT
        EXPIRE e 10 GT
        EXPIRE e 10 LT
        EXPIRE e 10 XX NX
        EXPIRE e 10 GT LT
        EXPIRE e 10 FOO
        EXPIRE e x
        EXPIRE e 9223372036854775807
        EXPIRE e -1
        EXISTS e
        MSET a 1 b 2 a 3
        MSET a
        MSET a 1 b
        MGET a b none
        DEL a b none
        EXISTS s s none
        TYPE s
        TYPE none
        INCR big
        SET big 9223372036854775807
        INCR big
        DECRBY big -9223372036854775808
        """);

    [Fact]
    public void Commands_about_the_connection_answer_as_Redis_does() => Compare("""
        PING
        PING hello
        PING a b
        ECHO x
        ECHO
        SELECT 99
        SELECT 0
        SELECT -1
        SELECT x
        AUTH secret
        AUTH default secret
        AUTH other secret
        CLIENT SETNAME me
        CLIENT GETNAME
        CLIENT SETNAME
        CLIENT NOTHING
        CONFIG GET databases-none
        HELLO 4
        HELLO x
        HELLO 2 AUTH a b
        HELLO 3 FOO
        NOSUCH a b
        nosuch
        SCAN x
        SCAN 0 COUNT 0
        SCAN 0 FOO 1
        MULTI
        MULTI
        SET t 1
        INCR t
        GET t
        EXEC
        EXEC
        DISCARD
        MULTI
        SET t
        SET t 5
        EXEC
        WATCH t
        SET t 6
        MULTI
        SET t 7
        EXEC
        GET t
        WATCH t
        MULTI
        WATCH t
        SET t 7
        APPEND t x
        EXEC
        MULTI
        EXEC
        MULTI
        DISCARD
        """);

    [Fact]
    public void Commands_on_collections_answer_as_Redis_does() => Compare("""
        HSET h a 1 b 2
        HSET h a 3 c 4
        HSET h a
        HMSET h d 5
        HMSET h d
        HSETNX h d 6
        HSETNX h e 6
        HGET h a
        HGET h none
        HMGET h a none b
        HGETALL h
        HGETALL none
        HKEYS h
        HVALS h
        HLEN h
        HEXISTS h a
        HSTRLEN h a
        HINCRBY h a 5
        HINCRBYFLOAT h a 0.5
        HINCRBY h a 5
        HINCRBYFLOAT h a x
        HSCAN h 0
        HSCAN h 0 MATCH a*
        HDEL h a b none
        GET h
        LPUSH h 1
        HDEL h c d e
        EXISTS h
        SADD set b a c a
        SADD set a
        SMEMBERS set
        SCARD set
        SISMEMBER set a
        SMISMEMBER set a none
        SREM set a none
        SPOP none
        SPOP none 3
        SPOP set -1
        SRANDMEMBER none
        SRANDMEMBER none 2
        SPOP set 5
        TYPE set
        RPUSH l a b c
        LPUSH l x y
        LPUSHX none a
        LRANGE l 0 -1
        LRANGE l 1 2
        LINDEX l -1
        LINDEX l 9
        LSET l 0 z
        LSET l 9 z
        LSET none 0 z
        LREM l 1 a
        LPOP l
        RPOP l 2
        LPOP l 0
        LPOP none 1
        LPOP l -1
        LLEN l
        RPUSH l 1 2 1 3 1
        LREM l -2 1
        RPUSH lp a b c a b a 1 2 a
        LPOS lp a
        LPOS lp a RANK 2
        LPOS lp a RANK -2
        LPOS lp a COUNT 0
        LPOS lp a COUNT 2 RANK -1
        LPOS lp a COUNT 0 MAXLEN 4
        LPOS lp a RANK 0
        LPOS lp a COUNT -1
        LPOS lp a MAXLEN -1
        LPOS lp a RANK x
        LPOS lp a NOSUCH 1
        LPOS lp a RANK
        LPOS lp none
        LPOS lp none COUNT 1
        LPOS none a
        LPOS none a COUNT 1
        LINSERT lp BEFORE c x
        LINSERT lp AFTER c y
        LINSERT lp AFTER none y
        LINSERT lp NEAR c y
        LINSERT none AFTER c y
        LRANGE lp 0 -1
        SRANDMEMBER s -9223372036854775808
        PEXPIREAT lp 9223372036854770000
        PEXPIRE lp 9223372036854770000
        PEXPIREAT lp -9223372036854770000
        EXISTS lp
        LTRIM l 1 2
        LRANGE l 0 -1
        LTRIM l 5 1
        EXISTS l
        ZADD z 2 b 1 a 3 c
        ZADD z 2 b 5 a
        ZADD z CH 2 b 1 a
        ZADD z NX 9 a 4 d
        ZADD z XX 9 none
        ZADD z GT CH 0 a 7 b
        ZADD z LT CH 0 a 9 b
        ZADD z INCR 1.5 a
        ZADD z NX INCR 1.5 a
        ZADD z NX XX 1 a
        ZADD z GT LT 1 a
        ZADD z INCR 1 a 2 b
        ZADD z x a
        ZADD z 1
        ZADD z 1 a 2
        ZSCORE z a
        ZSCORE z none
        ZMSCORE z a none
        ZINCRBY z 2 a
        ZINCRBY z x a
        ZCARD z
        ZRANK z c
        ZREVRANK z c
        ZRANK z none
        ZRANGE z 0 -1
        ZRANGE z 0 -1 WITHSCORES
        ZRANGE z 0 1 REV
        ZRANGE z (1 4 BYSCORE
        ZRANGE z 4 1 BYSCORE REV
        ZRANGE z -inf +inf BYSCORE LIMIT 1 2
        ZRANGE z 0 1 LIMIT 1 2
        ZREVRANGE z 0 1 WITHSCORES
        ZRANGEBYSCORE z 1 (7 WITHSCORES
        ZRANGEBYSCORE z x 7
        ZREVRANGEBYSCORE z 7 1 LIMIT 0 -1
        ZCOUNT z 1 4
        ZREM z c none
        ZREMRANGEBYRANK z 0 0
        ZREMRANGEBYSCORE z 7 9
        ZADD z inf i -inf j
        ZRANGE z 0 -1 WITHSCORES
        ZPOPMAX z
        ZPOPMIN z 1
        ZPOPMIN z 9
        ZPOPMIN z
        EXISTS z
        """);

    [Theory]
    [InlineData("h", "HSET HSETNX HGET HDEL HLEN HKEYS HVALS HGETALL HINCRBY HEXISTS HSTRLEN HMGET DEL")]
    [InlineData("l", "LPUSH RPUSH LPUSHX LPOP RPOP LLEN LRANGE LINDEX LSET LREM LTRIM LPOS LINSERT")]
    [InlineData("s", "SADD SREM SCARD SISMEMBER SMISMEMBER SMEMBERS")]
    [InlineData(
        "z", "ZADD ZREM ZSCORE ZCARD ZRANK ZREVRANK ZRANGE ZREVRANGE ZRANGEBYSCORE ZCOUNT ZINCRBY ZPOPMIN ZPOPMAX")]
    [InlineData("m", "SET GET LPUSH HSET SADD ZADD TYPE APPEND INCR LLEN HLEN SCARD ZCARD MGET SETNX DEL GETSET")]
    public void Random_commands_on_collections_answer_as_Redis_does(string prefix, string names) =>
        CompareRandom(1, prefix, names.Split(' '));

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Random_commands_on_strings_answer_as_Redis_does(int seed)
    {
        string[] names =
        [
            "SET", "GET", "SETNX", "GETSET", "GETDEL", "GETEX", "INCR", "DECR", "INCRBY", "DECRBY", "APPEND", "STRLEN",
            "GETRANGE", "SETRANGE", "DEL", "EXISTS", "TYPE", "PERSIST", "MGET", "MSET", "EXPIRE",
        ];
        CompareRandom(seed, "r", names);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    public void Random_commands_and_transactions_on_several_keys_answer_as_Redis_does(int together)
    {
        var forms = (
            "SET k w|SET k w EX 9999|INCR k|GET k|TYPE k|PERSIST k|SADD k w w|SADD k w w|RPUSH k w w|RPUSH k w w|"
            + "LRANGE k 0 -1|SCARD k|SISMEMBER k w|MSET k w k w|MSET k w k|MSETNX k w k w|MGET k k k|DEL k k|"
            + "UNLINK k k|EXISTS k k k|RENAME k k|RENAMENX k k|COPY k k|COPY k k REPLACE|COPY k k w|SMOVE k k w|"
            + "SINTERSTORE k k k|SUNIONSTORE k k k k|SDIFFSTORE k k k|SINTERCARD 2 k k|SINTERCARD w k k|"
            + "SINTERCARD 1 k LIMIT w|SINTER k k|"
            + "SUNION k k|SDIFF k k k|RPOPLPUSH k k|LMOVE k k s s|LMPOP 2 k k s|LMPOP w k s COUNT w|"
            + "EVAL return{redis.call('exists',KEYS[1],KEYS[2]),redis.call('del',KEYS[2])} 2 k k").Split('|');
        var (random, lines) = (new Random(together), new List<string[]>());
        string[] Draw(string form) => [.. form.Split(' ').Select(word => word switch
        {
            "k" => $"several{together}:{random.Next(8)}",
            "w" => $"{random.Next(-1, 4)}",
            "s" => new[] { "LEFT", "RIGHT", "left", "UP" }[random.Next(4)],
            _ => word,
        })];
        for (var i = 0; i < 1500; i++)
        {
            var isTransaction = random.Next(4) == 0;
            lines.AddRange(random.Next(12) == 0 ? [Draw("WATCH k k")] : []);
            lines.AddRange(isTransaction ? [["MULTI"]] : []);

            // The members of a set have no order, so they are not compared inside the answer of a transaction.
            lines.AddRange(Enumerable.Range(0, 3).Select(_ => Draw(forms[random.Next(forms.Length)]))
                .Where(command => !isTransaction || command[0] is not ("SINTER" or "SUNION" or "SDIFF")));
            lines.AddRange(isTransaction ? [["EXEC"]] : []);
        }
        Compare(lines, together);
    }

    [Theory]
    [InlineData("2", 1)]
    [InlineData("3", 100)]
    public void Random_commands_on_bits_and_several_sorted_sets_answer_as_Redis_does(string protocol, int together)
    {
        var forms = (
            "ZADD z n m n m n m|ZADD z n m n m|ZADD y 0 m 0 m 0 m|SADD s m m|ZREM z m|DEL k|ZRANGE k 0 -1 WITHSCORES|"
            + "ZUNION 2 k k WITHSCORES|ZINTER 2 z k WEIGHTS n n AGGREGATE a WITHSCORES|ZDIFF 3 k k k o|ZUNION w k o o|"
            + "ZUNIONSTORE z 3 z k k WEIGHTS n n w AGGREGATE a|ZINTERSTORE z 2 z k o|ZDIFFSTORE z w k k|"
            + "ZINTERCARD 2 k k LIMIT w|ZINTERCARD w k o|ZMPOP 2 k k a|ZMPOP w k a COUNT w|ZRANGESTORE z k w w|"
            + "ZRANGESTORE z z n n BYSCORE o|ZRANGE z n n BYSCORE REV LIMIT w w|ZRANGE k w w o o|ZRANK z m|"
            + "ZRANGE y x x BYLEX o|ZRANGEBYLEX y x x LIMIT w w|ZREVRANGEBYLEX y x x|ZLEXCOUNT y x x|ZCOUNT k n n|"
            + "ZREMRANGEBYLEX y x x|ZREMRANGEBYSCORE z n n|ZREMRANGEBYRANK z w w|ZREVRANGE z w w|ZPOPMAX z w|"
            + "ZRANDMEMBER none w o|HRANDFIELD none w WITHVALUES|HRANDFIELD k|SET b m|APPEND b m|GET b|SETBIT b i w|"
            + "GETBIT k i|BITCOUNT k|BITCOUNT b i i u|BITCOUNT b w w|BITPOS b w|BITPOS b w w|BITPOS b w i i u|"
            + "BITOP p b b k|BITOP p b b|BITFIELD b OVERFLOW f INCRBY t i v SET t i v GET t #2|BITFIELD_RO k GET t i|"
            + "BITFIELD_RO b SET t i v|LCS b b|LCS b k LEN|LCS b b IDX MINMATCHLEN w WITHMATCHLEN").Split('|');
        var words = new Dictionary<string, string>
        {
            ["m"] = "a b c d ab \u00ff\u00ff",
            ["n"] = "0 1 2 -3 1.5 inf (1 -inf",
            ["w"] = "-1 0 1 1 2 3",
            ["a"] = "MIN MAX sum",
            ["o"] = "WITHSCORES REV BYLEX",
            ["x"] = "- + [a (a [c (d [ b",
            ["i"] = "0 1 7 8 13 30 -1 -9",
            ["u"] = "BIT byte BIT x",
            ["p"] = "AND or XOR NOT x",
            ["f"] = "WRAP SAT FAIL",
            ["t"] = "i1 u1 i5 u8 i16 u63 i64 u64",
            ["k"] = "z0 z1 z2 y0 s0 b0 none",
            ["v"] = "0 1 -1 100 -200 4611686018427387904",
            ["z"] = "z0 z1 z2",
            ["y"] = "y0",
            ["s"] = "s0",
            ["b"] = "b0 b1",
        };
        var random = new Random(together);
        string Draw(string word) => (word is "k" or "z" or "y" or "s" or "b" ? $"bits{together}:" : "")
            + random.GetItems(words.GetValueOrDefault(word, word).Split(' '), 1)[0];
        var lines = Enumerable.Range(0, 1000 + (30 * together)).Select(_ =>
            forms[random.Next(forms.Length)].Split(' ').Select(Draw).ToArray());
        Compare(lines, together, protocol);
    }

    private void CompareRandom(int seed, string prefix, string[] names)
    {
        var random = new Random(seed);
        // Redis 7.0 shows large scores with more digits than necessary, later versions do not.
        var words = prefix == "z" ? Words.Where(word => word.Length < 10).ToArray() : Words;
        var lines = new List<string[]>();
        for (var i = 0; i < 3000; i++)
        {
            lines.Add([
                names[random.Next(names.Length)], $"{prefix}{seed}:{random.Next(3)}",
                .. Enumerable.Range(0, random.Next(4)).Select(_ => words[random.Next(words.Length)]),
            ]);
        }
        Compare(lines);
        Compare(lines, together: 100);
    }

    private void Compare(string script) => Compare(script.Split('\n').Select(line => line.Split(' ')));

    /// <param name="commands">The commands.</param>
    /// <param name="together">How many are sent at once.</param>
    /// <param name="protocol">The version of the protocol.</param>
    private void Compare(IEnumerable<string[]> commands, int together = 1, string protocol = "2")
    {
        using var ours = new RespClient(synod.Port);
        using var theirs = new RespClient(redis.Port);
        _ = (ours.Ask("HELLO", protocol), theirs.Ask("HELLO", protocol));
        var differences = new List<string>();
        foreach (var (command, expected, actual) in commands.Chunk(together).SelectMany(AskBoth))
        {
            var isEqual = command[0] switch
            {
                "SMEMBERS" or "SPOP" or "SINTER" or "SUNION" or "SDIFF" => Sort(expected) == Sort(actual),
                // Redis reads options of ZADD here, so some faulty numbers get another error.
                "ZINCRBY" when expected[0] == '-' => actual[0] == '-',
                // Redis shows the sign of a zero in some of its encodings.
                ['Z', ..] => expected.Replace("-0d", "0d").Replace("\"-0\"", "\"0\"") == actual,
                // The limits have different names.
                "SETRANGE" when expected.Contains("maximum allowed size", StringComparison.Ordinal) =>
                    actual.Contains("maximum allowed size", StringComparison.Ordinal),
                _ => expected == actual,
            };
            if (!isEqual)
            {
                differences.Add(string.Create(
                    CultureInfo.InvariantCulture,
                    $"{string.Join(' ', command)}\n  redis: {expected}\n  synod: {actual}"));
            }
        }
        Assert.True(differences.Count == 0, string.Join('\n', differences.Take(40)));

        IEnumerable<(string[], string, string)> AskBoth(string[][] chunk)
        {
            var bytes = chunk.SelectMany(command => RespClient.Encode(command)).ToArray();
            theirs.Send(bytes);
            ours.Send(bytes);
            return chunk.Select(command => (command, theirs.Read(), ours.Read()));
        }
    }

    /// <summary>The members of a set have no order.</summary>
    private static string Sort(string answer) => string.Join(
        ", ", answer.Trim('[', ']').Split(", ").Order(StringComparer.Ordinal));
}
