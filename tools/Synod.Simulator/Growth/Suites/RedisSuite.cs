using System.Globalization;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Redis;
using Synod.Api.Redis.Changes;
using Synod.Engine.Lifecycle;
using Synod.Node.Stores.Registers;
using Synod.Simulation.WholeNodes;
using Synod.Simulator.Redis;

namespace Synod.Simulator.Growth.Suites;

#pragma warning disable CA1001 // The API has only simulated timers, which end with their world.

/// <summary>Each probe has a connection of its own, because some commands change or end theirs.</summary>
internal sealed class RedisSuite : Suite
{
    private const string Script = "return(redis.call('GET',KEYS[1]))";
    private const string ScriptHash = "bfef805d9dcd9d3857da9372933ef22c17736f58";

    /// <summary>
    /// The last command of a line is counted, and the others prepare it. The keys hash, list, set and zset are the
    /// large collections, and text is the long string. The keys set1 and zset1 have one member. A destination is
    /// deleted first, because an equal result would travel as a short patch.
    /// </summary>
    private static readonly string[] Lines =
    [
        "SET k 1", "GET k", "DEL k; SETNX k 1", "SETEX k 900 1", "PSETEX k 900000 1", "GETSET k 1",
        "SET k 1; GETDEL k", "SET k 1; GETEX k EX 900", "INCR k", "DECR k", "INCRBY k 2", "DECRBY k 2",
        "INCRBYFLOAT k 0.5", "MSET k 1 j 2", "MGET k j", "DEL k j; MSETNX k 1 j 2", "LCS k j",
        "SET k 1; CAS k 1 2", "DEL k; CASVER k 0 1", "GETVER k",
        "DEL l; LOCK l me 900000", "EXTEND l me 900000", "LOCKINFO l", "LOCK l me 900000; UNLOCK l me",

        "APPEND text x", "STRLEN text", "GETRANGE text 0 9", "SUBSTR text 0 9", "SETRANGE text 5 y; SETRANGE text 5 x",
        "GETBIT text 9", "SETBIT text 9 0; SETBIT text 9 1", "BITCOUNT text", "BITPOS text 1",
        "DEL out; BITOP NOT out text", "BITFIELD text INCRBY u8 0 1", "BITFIELD_RO text GET u8 0",

        "EXISTS hash", "TOUCH hash", "TYPE hash", "EXPIRE hash 900", "PEXPIRE hash 900000",
        "EXPIREAT hash 1900000000", "PEXPIREAT hash 1900000000000", "TTL hash", "PTTL hash", "EXPIRETIME hash",
        "PEXPIRETIME hash", "EXPIRE hash 900; PERSIST hash", "DEL out; COPY hash out", "COPY hash out; DEL out",
        "COPY hash out; UNLINK out", "DEL new; COPY hash out; RENAME out new",
        "DEL new; COPY hash out; RENAMENX out new",

        "HDEL hash x; HSET hash x 1", "HDEL hash x; HMSET hash x 1", "HDEL hash x; HSETNX hash x 1",
        "HINCRBY hash x 1", "HINCRBYFLOAT hash x 0.5", "HGET hash x", "HMGET hash x y", "HEXISTS hash x",
        "HSTRLEN hash x", "HSET hash x 1; HDEL hash x", "HLEN hash", "HRANDFIELD hash", "HSCAN hash 0",
        "HGETALL hash", "HKEYS hash", "HVALS hash",

        "LPUSH list x", "RPUSH list x", "LPUSHX list x", "RPUSHX list x", "LPOP list", "RPOP list",
        "LMPOP 1 list LEFT", "LLEN list", "LRANGE list 0 9", "LTRIM list 1 -1", "LINDEX list -1",
        "LSET list 5 y; LSET list 5 x", "RPOPLPUSH list list1", "LMOVE list list1 LEFT LEFT",
        "RPUSH list z; LPOS list z", "LINSERT list BEFORE z y", "RPUSH list z; LREM list 0 z",

        "SREM set x; SADD set x", "SISMEMBER set x", "SMISMEMBER set x y", "SADD set x; SREM set x", "SCARD set",
        "SPOP set", "SRANDMEMBER set", "SSCAN set 0", "SMEMBERS set", "SADD set x; SMOVE set set1 x",
        "SINTER set set1", "SINTERCARD 2 set set1", "SINTERSTORE out set set1", "SUNION set set1",
        "DEL out; SUNIONSTORE out set set1", "SDIFF set set1", "DEL out; SDIFFSTORE out set set1",

        "ZREM zset x; ZADD zset 5 x", "ZINCRBY zset 1 x", "ZSCORE zset x", "ZMSCORE zset x y", "ZRANK zset x",
        "ZREVRANK zset x", "ZCARD zset", "ZRANDMEMBER zset", "ZSCAN zset 0", "ZRANGE zset 0 9", "ZREVRANGE zset 0 9",
        "ZRANGEBYSCORE zset 1 9", "ZREVRANGEBYSCORE zset 9 1", "ZRANGEBYLEX zset [x +", "ZREVRANGEBYLEX zset + [x",
        "ZRANGESTORE out zset 0 9", "ZCOUNT zset 1 9", "ZLEXCOUNT zset [x +", "ZADD zset 5 x; ZREM zset x",
        "ZPOPMIN zset", "ZPOPMAX zset", "ZMPOP 1 zset MIN", "ZREMRANGEBYRANK zset 0 0",
        "ZADD zset 5 x; ZREMRANGEBYSCORE zset 5 5", "ZADD zset 0 x; ZREMRANGEBYLEX zset [x +",
        "ZADD zset1 1 x; ZINTER 2 zset zset1", "ZINTERCARD 2 zset zset1", "ZINTERSTORE out 2 zset zset1",
        "ZUNION 2 zset zset1", "DEL out; ZUNIONSTORE out 2 zset zset1", "ZDIFF 2 zset zset1",
        "DEL out; ZDIFFSTORE out 2 zset zset1",

        "MULTI", "MULTI; INCR k; INCR j; EXEC", "MULTI; DISCARD", "WATCH k", "WATCH k; UNWATCH",
        $"SCRIPT LOAD {Script}", $"EVAL {Script} 1 k", $"EVAL_RO {Script} 1 k", $"EVALSHA {ScriptHash} 1 k",
        $"EVALSHA_RO {ScriptHash} 1 k",
        "SUBSCRIBE c", "SSUBSCRIBE c", "PSUBSCRIBE c*", "SUBSCRIBE c; UNSUBSCRIBE c", "SSUBSCRIBE c; SUNSUBSCRIBE c",
        "PSUBSCRIBE c*; PUNSUBSCRIBE c*", "PUBLISH c x", "SPUBLISH c x", "PUBSUB CHANNELS",
        "PING", "ECHO x", "SELECT 1", "WAIT 1 0", "HELLO 2", "AUTH default x", "RESET", "QUIT", "CLIENT LIST", "INFO",
        "CONFIG GET *", "TIME", "ROLE", "COMMAND COUNT", "SENTINEL MASTERS", "CLUSTER INFO", "READONLY", "READWRITE",
        "ASKING", "EXPORT BEGIN", "SCAN 0", "KEYS *", "DBSIZE", "RANDOMKEY",
    ];

    private MeteredCluster _cluster = null!;
    private RedisApi _api = null!;
    private PipeClient? _client;
    private int _keys;

    public override Dimension[] Dimensions => [new("keys", 200), new("members of the key", 400)];

    public override StoreName[] Stores => [StoreName.Registers];

    public override NodeWorldOptions Options => new() { Function = new RedisChanges() };

    public override async Task FillAsync(MeteredCluster cluster, int[] sizes)
    {
        var registers = (RegisterHost)cluster.Entry.Find(StoreName.Registers)!.Store;
        var options = new RedisApiOptions
        {
            Relay = registers.Relay,
            Random = new Random(1),
            OrdersPipelines = false,
            AdvertiseUrls = ["redis://localhost:6379"],
        };
        _cluster = cluster;
        _api = new RedisApi(registers.Node, options, NullLoggerFactory.Instance, cluster.Time);
        _keys = sizes[0];
        var members = Enumerable.Range(0, sizes[1]).Select(static i => $"member-{i:D9}").ToList();
        await ConnectAsync(
        [
            $"HSET hash {string.Join(" 1 ", members)} 1",
            $"RPUSH list {string.Join(' ', members)}",
            $"SADD set {string.Join(' ', members)}",
            $"ZADD zset 0 {string.Join(" 0 ", members)}",
            $"SET text {string.Concat(members)}",
        ]);
        await AddKeysAsync();
    }

    public override IEnumerable<Probe> Probes() =>
    [
        .. Lines.Select(static line => line.Split("; ")).Select(commands =>
            new Probe(commands[^1].Split(' ')[0], () => SendAsync(commands[^1]), () => ConnectAsync(commands[..^1]))),
        new("A restart, keys of many ages", _cluster.RestartAsync, RenewKeysSlowlyAsync) { RunsOnce = true },
        new("A new voter", _cluster.AddVoterAsync) { RunsOnce = true },
        new("FLUSHDB", () => SendAsync("FLUSHDB")) { RunsOnce = true },
        new("FLUSHALL", () => SendAsync("FLUSHALL"), AddKeysAsync) { RunsOnce = true },
    ];

    public override Task<IEnumerable<string>> OperationsAsync() =>
        Task.FromResult(CommandTable.All.Select(static command => command.Name.ToUpperInvariant()));

    private IEnumerable<string> KeyWrites() =>
        Enumerable.Range(0, _keys).Select(static i => $"SET key{i:D6} 1 EX 90000");

    /// <summary>A simulated fill takes almost no time, so one age would describe all keys.</summary>
    private async Task RenewKeysSlowlyAsync()
    {
        foreach (var pipeline in KeyWrites().Chunk(3))
        {
            await SendAsync(pipeline);
            await _cluster.World.Routines.DelayAsync(TimeSpan.FromMilliseconds(60));
        }
    }

    private async Task AddKeysAsync()
    {
        foreach (var pipeline in KeyWrites().Chunk(100))
        {
            await SendAsync(pipeline);
        }
    }

    private async Task ConnectAsync(string[] commands)
    {
        _client?.Close();
        _client = new PipeClient(_cluster, _api);
        foreach (var command in commands)
        {
            await SendAsync(command);
        }
    }

    private async Task SendAsync(params string[] pipeline)
    {
        await _client!.SendAsync([.. pipeline.SelectMany(static command => RespReply.Encode(command.Split(' ')))]);
        await SkipAnswersAsync(pipeline.Length);
    }

    /// <summary>
    /// The allocations of this client count too. So it keeps no item, and does not parse an array again for each part
    /// that arrives. That would be quadratic.
    /// </summary>
    private async Task SkipAnswersAsync(int count)
    {
        for (var left = count; left > 0; left--)
        {
            var line = await _client!.ReceiveLineAsync();
            if (line[0] == '-')
            {
                throw new InvalidOperationException(Encoding.Latin1.GetString(line));
            }
            if (line[0] == '*')
            {
                left += Math.Max(0, NumberOf(line));
            }
            else if (line[0] == '$' && NumberOf(line) >= 0)
            {
                await _client.ReceiveAsync(NumberOf(line) + "\r\n".Length);
            }
        }

        static int NumberOf(byte[] line) => int.Parse(line.AsSpan(1), CultureInfo.InvariantCulture);
    }
}
