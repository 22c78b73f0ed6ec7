using System.Buffers;
using System.Text;
using Synod.Api.Etcd.Gateway;

namespace Synod.Api.Etcd.Tests.Gateway;

/// <summary>A JSON value in many small pieces is parsed when it is complete, and rarely before.</summary>
public sealed class JsonValueScannerTests
{
    [Theory]
    [InlineData("""{"a":"}\\\"]{","b":[{},[1]],"c":{"d":"\\"}}""")]
    [InlineData("""{}""")]
    [InlineData("""  {"a":["\u007d"]}""")]
    public void The_end_is_found_for_every_size_of_pieces(string json)
    {
        var bytes = Encoding.UTF8.GetBytes(json);
        for (var step = 1; step <= bytes.Length; step++)
        {
            var scanner = default(JsonValueScanner);
            var shouldParse = false;
            for (var length = step; length < bytes.Length + step; length += step)
            {
                shouldParse = scanner.ShouldParse(new ReadOnlySequence<byte>(bytes, 0, Math.Min(length, bytes.Length)));
            }
            Assert.True(shouldParse);
        }
    }

    [Fact]
    public void A_long_value_in_small_pieces_is_parsed_only_a_few_times()
    {
        var json = Encoding.UTF8.GetBytes($$"""{"a":[{{string.Join(',', Enumerable.Repeat("{}", 100_000))}}]}""");
        var scanner = default(JsonValueScanner);
        var attempts = 0;
        for (var length = 1; length <= json.Length; length++)
        {
            attempts += scanner.ShouldParse(new ReadOnlySequence<byte>(json, 0, length)) ? 1 : 0;
        }
        Assert.InRange(attempts, 2, 25);
    }
}
