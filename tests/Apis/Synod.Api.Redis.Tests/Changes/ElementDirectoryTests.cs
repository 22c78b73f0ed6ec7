using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Registers;

namespace Synod.Api.Redis.Tests.Changes;

/// <summary>The reads of one stored collection share what they have found.</summary>
public sealed class ElementDirectoryTests
{
    private const int Members = 2000;
    private const int Reads = 20;

    [Theory]
    [InlineData("HSET # #", "HGET k #", "HMGET k # # # # none", "HLEN k")]
    [InlineData("SADD #", "SISMEMBER k #", "SISMEMBER k none", "SCARD k")]
    [InlineData(
        "ZADD # #", "ZRANK k #", "ZREVRANK k #", "ZREVRANGE k 0 9 WITHSCORES", "ZRANGEBYSCORE k # +inf LIMIT 0 3")]
    [InlineData("RPUSH #", "LINDEX k #", "LRANGE k -10 -1", "LLEN k")]
    public void Later_reads_have_the_same_answers_without_a_walk(string filler, params string[] commands)
    {
        var random = new Random(1);
        foreach (var command in commands)
        {
            var payload = Filled(filler, 0);
            var steps = 0L;
            for (var read = 0; read < Reads; read++)
            {
                string[] words = [.. command.Split(' ').Select(word => word == "#" ? $"{random.Next(Members)}" : word)];
                (var answer, steps) = Run(payload, words, isOfRead: true);
                Assert.Equal(Run(payload, words, isOfRead: false).Answer, answer);
            }
            Assert.InRange(steps, 0, Members / 4);
        }
    }

    [Fact]
    public void Two_collections_in_one_array_are_told_apart()
    {
        var first = Filled("RPUSH #", 0);
        byte[] both = [.. first.Span, .. Filled("RPUSH #", 50_000).Span];

        Assert.EndsWith("\n1999", Run(both.AsMemory(..first.Length), ["LINDEX", "k", "-1"], isOfRead: true).Answer);
        Assert.EndsWith("\n51999", Run(both.AsMemory(first.Length..), ["LINDEX", "k", "-1"], isOfRead: true).Answer);
    }

    private static ReadOnlyMemory<byte> Filled(string filler, int first)
    {
        var words = filler.Split(' ');
        var members = Enumerable.Range(first, Members).SelectMany(i => Enumerable.Repeat($"{i}", words.Length - 1));
        return new RedisChanges()
            .Apply(new RegisterView(null, 0, 1, null), Edit.CommandOf([words[0], "k", .. members]).Bytes)
            .Payload!.Value;
    }

    private static (string Answer, long Steps) Run(ReadOnlyMemory<byte> payload, string[] words, bool isOfRead)
    {
        var edit = new RegisterEdit(new RegisterView(payload, 1, 2, null), now: 0) { IsOfRead = isOfRead };
        Assert.True(RedisChanges.TryRun(
            edit, Edit.CommandOf(words).Arguments, new AnswerBuffer(RespLimits.AnswerBytesMax), out var outcome));
        return (Encoding.Latin1.GetString(outcome.Span).TrimEnd(), edit.Steps);
    }
}
