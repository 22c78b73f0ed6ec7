using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Tests.Servers;

namespace Synod.Api.Redis.Tests.Locks;

/// <summary>Runs every command of the table against the lock of another owner.</summary>
[Trait("Category", "System")]
public sealed class ForeignLockTests(RedisUnderTest server) : IClassFixture<RedisUnderTest>
{
    /// <summary>
    /// K is the lock, and O another key. A new command that writes needs a form here with which it changes some key.
    /// </summary>
    private static readonly string[] Forms =
    [
        "K", "K 1", "K 0", "K -1", "K 99999999999999", "K 1 1", "K 1 2", "K 0 0", "K 0 -1", "K 1 LT", "K 1 XX",
        "K 2 XX GET", "K 2 KEEPTTL", "K PERSIST", "K PX 1", "K BEFORE 1 2", "K O", "O K", "K O O", "O K 1", "K O 1",
        "O K REPLACE", "K O REPLACE", "O 1 K 1", "K O LEFT LEFT", "O K LEFT LEFT", "1 K LEFT", "K none",
        "K - +", "K 1 O", "K O 0 -1", "1 K MIN", "K SET u8 0 7", "NOT K O",
    ];

    /// <summary>They create each type of value.</summary>
    private static readonly string[] Fillings =
        ["DEL @", "SET @ 1 EX 99", "HSET @ 1 1", "RPUSH @ 1", "SADD @ 1", "ZADD @ 1 1", "LOCK @ 1 99000"];

    public static TheoryData<string> Ways => ["alone", "pipeline", "one key", "two keys", "script", "script in MULTI"];

    private static IEnumerable<CommandSpec> OnKeys =>
        CommandTable.All.Where(static command => command is { Function: not null, Keys.IsNone: false });

    private static IEnumerable<string> Writing => OnKeys.Where(static c => !c.IsRead).Select(static c => c.Name);

    [Theory]
    [MemberData(nameof(Ways))]
    public void Only_a_deletion_changes_the_lock_of_another_owner(string way)
    {
        using var client = new RespClient(server.Port);
        server.Registers.StopClock();
        var names = OnKeys.Select(static command => command.Name);
        var changing = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var name in names)
        {
            var trials =
                from form in Forms
                where CommandTable.Find(Encoding.ASCII.GetBytes(name))?.Accepts(form.Split(' ').Length + 1) == true
                from filling in form.Contains('O', StringComparison.Ordinal) ? Fillings : Fillings[..1]
                select Wrap(way, $"{name} {form}").Prepend(filling.Replace('@', 'O')).Prepend("DEL O");
            var held = Ask(client, ["DEL K", "LOCK K holder 60000", "LOCKINFO K"]);
            Assert.EndsWith("\"pttl\", 60000]", held, StringComparison.Ordinal);
            if (Ask(client, [.. trials.SelectMany(static lines => lines), "LOCKINFO K"]) != held)
            {
                changing.Add(name);
            }
        }
        Assert.Equal(["del", "unlink"], changing);
    }

    /// <summary>Otherwise a command could pass the test above with nothing but errors of syntax.</summary>
    [Fact]
    public void Every_command_that_writes_has_a_form_that_changes_a_key()
    {
        using var client = new RespClient(server.Port);
        server.Registers.StopClock();
        Assert.All(Writing, name => Assert.Contains(
            from form in Forms
            from filling in Fillings
            from other in new[] { filling, "SET @ 1" }
            select (form, filling, other),
            trial =>
            {
                Ask(client, ["DEL K O", trial.filling.Replace('@', 'K'), trial.other.Replace('@', 'O'), "WATCH K"]);
                return Ask(client, [$"{name} {trial.form}", "MULTI", "EXEC"]) == "[nil]";
            }));
    }

    [Theory]
    [InlineData("EXPIRE K 1")]
    [InlineData("PEXPIRE K 1")]
    [InlineData("EXPIREAT K 1")]
    [InlineData("PEXPIREAT K 1")]
    [InlineData("PERSIST K")]
    public void A_change_of_the_expiry_is_refused(string line)
    {
        using var client = new RespClient(server.Port);
        var answer = Ask(client, ["DEL K", "LOCK K holder 60000", line]);
        Assert.StartsWith("-WRONGTYPE the key is a lock", answer, StringComparison.Ordinal);
    }

    private static string[] Wrap(string way, string line)
    {
        var script = $"EVAL return(redis.pcall(unpack(ARGV))) 2 K O {line}";
        return way switch
        {
            "alone" => ["PING", line, "PING"],
            "pipeline" => ["PING", "TYPE K", line, "TYPE K", "SET third 1", line, "PING"],
            "one key" => ["MULTI", line, "EXEC"],
            "two keys" => ["MULTI", "SET third 1", line, "EXEC"],
            "script" => [script, $"EVAL return(redis.pcall(unpack(ARGV))) 1 K {line}"],
            _ => ["MULTI", script, "EXEC"],
        };
    }

    /// <summary>Sends the commands at once, and returns the last answer.</summary>
    private static string Ask(RespClient client, string[] lines)
    {
        client.Send([.. lines.SelectMany(static line => RespClient.Encode(line.Split(' ')))]);
        return Array.ConvertAll(lines, _ => client.Read())[^1];
    }
}
