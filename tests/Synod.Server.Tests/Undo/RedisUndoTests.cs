using System.Globalization;
using StackExchange.Redis;
using Synod.Client.Etcd;
using Synod.Server.CommandLine;
using Synod.Server.Registers;

namespace Synod.Server.Tests.Undo;

[Trait("Category", "Slow")]
public sealed class RedisUndoTests : UndoTest
{
    private RegisterClient _client = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _client = await RegisterClient.ConnectAsync(RedisAddress, TimeSpan.FromMinutes(1), ClientCredentials.None);
    }

    [Fact]
    public async Task Every_type_returns_in_its_database_with_its_time_of_expiry()
    {
        await SendAsync(
            $"set app:s {new string('x', 300)}", "hset app:h b 1 a 2", "rpush app:l x y x", "sadd app:set q p",
            "zadd app:z 0.1 a -inf b 1e30 c 3 d", "expire app:h 1000", "set app:t 1 ex 2000", "set other 1",
            "lock app:lock me 600000");
        await _client.SendToAsync(3, "set", "app:s", "third");
        string[] reads =
            ["get app:s", "hgetall app:h", "lrange app:l 0 -1", "smembers app:set", "zrange app:z 0 -1 withscores"];
        var saved = await SendAsync(reads);
        await BackUpAsync();
        await SendAsync("flushall");

        Assert.Equal("create 7", await UndoAsync("--prefix app:"));

        Assert.Equal(saved, await SendAsync(reads));
        Assert.Equal("third", (string?)await _client.SendToAsync(3, "get", "app:s"));
        Assert.InRange((long)await _client.SendAsync("ttl", "app:h"), 800, 1010);
        Assert.InRange((long)await _client.SendAsync("ttl", "app:t"), 1800, 2020);
        Assert.Equal("-1|0", await SendAsync("ttl app:l", "exists other app:lock"));
        Assert.Equal("equal 7, lock 1", await PlanAsync("--prefix app: --replace --delete"));
    }

    [Fact]
    public async Task No_flag_touches_a_lock_or_a_key_with_a_time_to_live_or_a_change_after_the_plan()
    {
        await SendAsync("mset app:a 1 app:b 1 app:c 1 app:d 1 app:mutex 1", "sadd app:e 1");
        await BackUpAsync();
        await SendAsync(
            "flushall", "hset app:a f 2", "mset app:b 2 app:c 2 app:new 2 app:newer 2", "set app:mutex me ex 600",
            "lock app:lock me 600000");
        AfterPlan = () =>
            SendAsync("set app:b 3", "expire app:c 600", "set app:d 3", "sadd app:e 3", "set app:newer 3");

        Assert.Equal("replace 1, delete 1, conflict 5", await UndoAsync("--prefix app: --replace --delete", 1));

        Assert.Equal(
            "1 3 2 3 me  3|3|1",
            await SendAsync(
                "mget app:a app:b app:c app:d app:mutex app:new app:newer", "smembers app:e", "exists app:lock"));
    }

    [Theory]
    [InlineData("rpush", "llen", 500_000)]
    [InlineData("sadd", "scard", 100_000)]
    public async Task The_largest_collection_returns_whole_and_leaves_no_draft(string add, string count, int length)
    {
        var words = Enumerable.Range(0, length)
            .Select(i => (object)(add == "sadd" ? i : i % 10).ToString(CultureInfo.InvariantCulture));
        foreach (var part in words.Chunk(20_000))
        {
            await _client.SendAsync(add, ["app:large", .. part]);
        }
        await BackUpAsync();
        await SendAsync("flushall");

        Assert.Equal("create 1", await UndoAsync("--prefix app:"));

        Assert.Equal($"{length}|-1|app:large", await SendAsync($"{count} app:large", "ttl app:large", "keys *"));
        Assert.Matches("^(equal|unreadable) 1$", await UndoAsync("--prefix app: --replace"));
    }

    [Fact]
    public async Task Redis_keys_in_the_backup_need_an_address_or_must_be_left_out()
    {
        await SendAsync("set app:a 1");
        await SynodAsync("put app:a 1");
        await BackUpAsync();
        await SynodAsync("del app:a");

        Assert.Contains(
            "--redis-endpoints", await SynodAsync($"undo {Backup} --prefix app: --yes", 2), StringComparison.Ordinal);
        Assert.Equal("create 1", CountsOf(await SynodAsync($"undo {Backup} --prefix app: --only etcd --yes --json")));
    }

    [Fact]
    public async Task An_import_replaces_keys_of_any_type_and_size_with_the_same_writer()
    {
        await SendAsync("set list old", "hset hash old 1", "sadd text old", "expire hash 600");
        var end = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds();
        string[] commands =
        [
            "SELECT 0", $"RPUSH list {string.Join(' ', Enumerable.Range(0, 5000))}", $"PEXPIREAT list {end}",
            "HSET hash a 1", "SET text new", "SELECT 2", "ZADD ranks 1.5 a",
        ];

        Assert.Equal("imported 4 keys", await ImportAsync(commands));

        Assert.Equal(
            "5000|4999|a 1|-1|new|3",
            await SendAsync("llen list", "lindex list -1", "hgetall hash", "ttl hash", "get text", "dbsize"));
        Assert.InRange((long)await _client.SendAsync("ttl", "list"), 3000, 3640);
        Assert.Equal(1.5, (double)await _client.SendToAsync(2, "zscore", "ranks", "a"));
    }

    [Theory]
    [InlineData(16 << 10, 3000, 1)]
    [InlineData(1, 2048, 500)]
    [InlineData(1, 2049, 500)]
    public async Task An_import_takes_the_longest_names_and_the_largest_lists_again_and_again(
        int nameBytes, int count, int wordBytes)
    {
        var name = new string('k', nameBytes);
        var command = $"RPUSH {name} {string.Join(' ', Enumerable.Repeat(new string('v', wordBytes), count))}";

        Assert.StartsWith("imported 1 key", await ImportAsync("SELECT 0", command), StringComparison.Ordinal);
        Assert.StartsWith("imported 1 key", await ImportAsync("SELECT 0", command), StringComparison.Ordinal);

        Assert.Equal($"{count}|1", await SendAsync($"llen {name}", "dbsize"));
    }

    public override async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await base.DisposeAsync();
    }

    private static string TextOf(RedisResult answer) => answer.Resp2Type == ResultType.Array
        ? string.Join(' ', Enumerable.Range(0, answer.Length).Select(i => TextOf(answer[i])))
        : (string?)answer ?? "";

    private async Task<string> ImportAsync(params string[] commands)
    {
        await File.WriteAllTextAsync($"{Backup}.aof", string.Concat(
            from command in commands
            let words = command.Split(' ')
            select $"*{words.Length}\r\n"
                + string.Concat(words.Select(static word => $"${word.Length}\r\n{word}\r\n"))),
            Deadline);
        using var text = new StringWriter();
        await SynodCommandLine.RunAsync(
            ["register", "import", $"{Backup}.aof", "--endpoints", RedisAddress], text, text);
        return $"{text}".Trim();
    }

    private async Task<string> SendAsync(params string[] commands)
    {
        List<string> answers = [];
        foreach (var words in commands.Select(static command => command.Split(' ')))
        {
            answers.Add(TextOf(await _client.SendAsync(words[0], [.. words[1..]])));
        }
        return string.Join('|', answers);
    }
}
