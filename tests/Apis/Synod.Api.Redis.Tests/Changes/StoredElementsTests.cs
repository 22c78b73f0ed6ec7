using Synod.Api.Redis.Changes;
using Synod.Registers;
using Synod.Registers.Contents;

namespace Synod.Api.Redis.Tests.Changes;

/// <summary>Commands on one member work on the stored bytes of their collection.</summary>
public sealed class StoredElementsTests
{
    private readonly PayloadBuffers _buffers = new();

    [Theory]
    [InlineData("HSET # #", "HSET k new 1", "HSET k 5000 1", "HGET k 9999", "HDEL k 7", "HINCRBY k 8 1", "HLEN k")]
    [InlineData("SADD #", "SADD k new", "SISMEMBER k 9999", "SREM k 7")]
    [InlineData("ZADD # #", "ZADD k 5000 new", "ZINCRBY k 5000 8", "ZSCORE k 9999", "ZREM k 7")]
    [InlineData("RPUSH #", "LPUSH k new", "RPUSH k new")]
    public void A_command_on_one_member_allocates_nothing_for_the_others(string filler, params string[] commands)
    {
        var words = filler.Split(' ');
        var members = Enumerable.Range(0, 10_000).SelectMany(i => Enumerable.Repeat($"{i}", words.Length - 1));
        var payload = Apply(null, [words[0], "k", .. members]).Payload;
        foreach (var command in commands)
        {
            Assert.NotEqual((byte)'-', Apply(payload, command.Split(' ')).Outcome.Span[0]);
            var before = GC.GetAllocatedBytesForCurrentThread();
            Apply(payload, command.Split(' '));
            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 5000);
        }
    }

    /// <summary>The first command of each row decodes the collection.</summary>
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(
        "'hmget', 1, 2, 3, 4", "'hkeys'", "'hset', #, #", "'hdel', #", "'hincrby', #, 1", "'hget', #", "'hlen'")]
    [InlineData("'smismember', 1, 2, 3, 4", "'smembers'", "'sadd', #", "'srem', #", "'sismember', #", "'scard'")]
    [InlineData(
        "'zmscore', 1, 2, 3, 4", "'zrange', 0, -1", "'zpopmin'", "'zpopmax'",
        "'zadd', #, #", "'zrem', #", "'zincrby', -1, #", "'zrank', #", "'zcard'")]
    [InlineData("'lrem', 0, 'none'", "'lrange', 0, -1", "'lpush', #", "'rpush', #", "'lpop'", "'rpop'", "'llen'")]
    public void The_results_are_those_of_a_decoded_collection(params string[] commands)
    {
        const string Call = "local function call(name, ...) return redis.call(name, 'k', ...) end";
        var random = new Random(1);
        ReadOnlyMemory<byte>? payload = null;
        for (var i = 0; i < 300; i++)
        {
            var calls = string.Join(", ", random.GetItems(commands, random.Next(1, 4)).Select(WithNumbers));
            var decoded = Apply(payload, ["run", $"{Call} call({commands[0]}) return {{{calls}}}", "1", "k", ""]);
            var expected = decoded.Payload?.ToArray();

            var stored = Apply(payload, ["run", $"{Call} return {{{calls}}}", "1", "k", ""]);

            Assert.Equal((byte)'*', stored.Outcome.Span[0]);
            Assert.Equal(decoded.Outcome.Span, stored.Outcome.Span);
            Assert.Equal(expected, stored.Payload?.ToArray());
            payload = stored.Payload;
        }

        string WithNumbers(string command) =>
            $"call({string.Concat(command.Select(letter => letter == '#' ? $"{random.Next(12)}" : $"{letter}"))})";
    }

    private ChangeResult Apply(ReadOnlyMemory<byte>? payload, string[] words) => new RedisChanges().Apply(
        new RegisterView(payload, 1, 2, null) { Buffers = _buffers }, Edit.CommandOf(words).Bytes);
}
