using System.Text;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Tests.Servers;

namespace Synod.Api.Redis.Tests.Protocol;

public sealed class RespParserTests
{
    [Fact]
    public void The_room_for_many_arguments_is_not_kept_for_the_next_command()
    {
        const int Arguments = 60_000;
        var command = Servers.RespClient.Encode([.. Enumerable.Repeat("a", Arguments)]);
        var parser = new RespParser();
        parser.Read(command);
        parser.Read([]);
        var before = GC.GetAllocatedBytesForCurrentThread();
        parser.Read(command);
        Assert.True(GC.GetAllocatedBytesForCurrentThread() - before > Arguments);
        Assert.Equal(Arguments, parser.Count);
    }

    [Fact]
    public void A_command_is_found_wherever_the_network_splits_it()
    {
        var bytes = (byte[])[.. RespClient.Encode("SET", "key", "a\r\nb"), .. "PING x\r\n"u8, .. RespClient.Encode("")];
        for (var first = 0; first <= bytes.Length; first++)
        {
            for (var second = first; second <= bytes.Length; second++)
            {
                Assert.Equal(["SET key a\r\nb", "PING x", ""], Commands(bytes, first, second));
            }
        }
    }

    [Theory]
    [InlineData("*1\r\n+PING\r\n", "expected '$', got '+'")]
    [InlineData("*x\r\n", "invalid multibulk length")]
    [InlineData("*65537\r\n", "invalid multibulk length")]
    [InlineData("*1\r\n$-1\r\n", "invalid bulk length")]
    [InlineData("*1\r\n$4194305\r\n", "invalid bulk length")]
    [InlineData("SET \"a\r\n", "unbalanced quotes in request")]
    public void Faulty_bytes_get_an_error_of_Redis(string input, string error)
    {
        var parser = new RespParser();
        Assert.Equal(ParseStatus.Faulty, parser.Read(Encoding.ASCII.GetBytes(input)));
        Assert.Equal("Protocol error: " + error, parser.Error);
    }

    [Fact]
    public void Lines_without_end_are_refused()
    {
        var filler = new string('1', RespLimits.LineBytesMax + 1);
        foreach (var start in new[] { "*", "*1\r\n$", "a" })
        {
            Assert.Equal(ParseStatus.Faulty, new RespParser().Read(Encoding.ASCII.GetBytes(start + filler)));
        }
    }

    [Fact]
    public void Inline_words_can_have_quotes_and_escapes()
    {
        var line = """SET "a \"b\"\x41\n" 'c \'d\' \n' e""" + "\r\n";
        Assert.Equal(["SET a \"b\"A\n c 'd' \\n e"], Commands(Encoding.ASCII.GetBytes(line)));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Random_bytes_never_break_the_parser()
    {
        var random = new Random(1);
        var pieces =
            new[] { "*1\r\n", "*2\r\n", "$3\r\n", "GET", "\r\n", "$", "*", "\"", "\\x4", "-1", "\n", "\0", " " };
        for (var round = 0; round < 200_000; round++)
        {
            var text = string.Concat(Enumerable.Range(0, random.Next(12)).Select(
                _ => pieces[random.Next(pieces.Length)]));
            var bytes = Encoding.Latin1.GetBytes(text);
            var whole = Commands(bytes);
            Assert.Equal(whole, Commands(bytes, random.Next(bytes.Length + 1)));
        }
    }

    [Fact]
    public void Parsing_allocates_nothing()
    {
        var parser = new RespParser();
        var bytes = RespClient.Encode("SET", "key", "value");
        Assert.Equal(ParseStatus.Complete, parser.Read(bytes));
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < 1000; i++)
        {
            parser.Read(bytes);
        }
        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    }

    /// <summary>Parses bytes that arrive in parts; the last entry can be an error.</summary>
    private static List<string> Commands(ReadOnlySpan<byte> bytes, params int[] splits)
    {
        var parser = new RespParser();
        var found = new List<string>();
        var start = 0;
        foreach (var end in splits.Append(bytes.Length))
        {
            while (start <= end)
            {
                var input = bytes[start..end];
                var status = parser.Read(input);
                if (status == ParseStatus.Incomplete)
                {
                    break;
                }
                if (status == ParseStatus.Faulty)
                {
                    found.Add(parser.Error);
                    return found;
                }
                var words = new List<string>();
                for (var i = 0; i < parser.Count; i++)
                {
                    words.Add(Encoding.Latin1.GetString(parser.Argument(input, i)));
                }
                found.Add(string.Join(' ', words));
                start += parser.Consumed;
            }
        }
        return found;
    }
}
