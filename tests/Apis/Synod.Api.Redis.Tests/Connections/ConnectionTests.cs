using System.Buffers;
using System.Text;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Tests.Servers;
using Synod.Hosting.Limits;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Tests.Connections;

public sealed class ConnectionTests(RedisUnderTest server) : IClassFixture<RedisUnderTest>
{
    [Fact]
    public void A_watch_outlasts_a_stray_EXEC_and_aborts_an_empty_transaction()
    {
        using var client = new RespClient(server.Port);
        string Execute(bool isChanged, bool isEmpty)
        {
            client.Ask("WATCH", "watch:empty");
            client.Ask("EXEC");
            client.Ask(isChanged ? "INCR" : "GET", "watch:empty");
            client.Ask("MULTI");
            if (!isEmpty)
            {
                client.Ask("GET", "watch:empty");
            }
            return client.Ask("EXEC");
        }
        client.Ask("MULTI");
        Assert.Equal(client.Ask("EXEC"), Execute(isChanged: false, isEmpty: true));
        Assert.Equal(Execute(isChanged: true, isEmpty: false), Execute(isChanged: true, isEmpty: true));
    }

    [Fact]
    public void Answers_of_a_pipeline_have_the_order_of_its_commands()
    {
        using var client = new RespClient(server.Port);
        var commands = Enumerable.Range(0, 3000).Select(i => RespClient.Encode((i % 5) switch
        {
            0 => ["SET", $"pipe:{i % 7}", $"{i}"],
            1 => ["ECHO", $"{i}"],
            2 => ["INCR", "pipe:n"],
            3 => ["GET", $"pipe:{(i - 3) % 7}"],
            _ => ["NOSUCH"],
        })).ToList();
        client.Send(commands.SelectMany(command => command).ToArray());
        for (var i = 0; i < commands.Count; i++)
        {
            Assert.Equal(
                (i % 5) switch
                {
                    0 => "+OK",
                    1 => $"\"{i}\"",
                    2 => $"{(i / 5) + 1}",
                    3 => $"\"{i - 3}\"",
                    _ => "-ERR unknown command 'NOSUCH', with args beginning with: ",
                },
                client.Read());
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_pipeline_on_one_key_is_one_change_unless_its_result_is_too_large(bool isTooLarge)
    {
        using var client = new RespClient(server.Port);
        var key = $"hot:{isTooLarge}";
        var requests = 0;
        server.Registers.FailureOf = request =>
        {
            requests += request is ChangeRequest change && change.Key.Span.SequenceEqual(Encoding.ASCII.GetBytes(key))
                ? 1 : 0;
            return isTooLarge && request is ChangeRequest { Change: var bytes } && bytes.Span.IndexOf("pipeline"u8) >= 0
                ? RegisterFailure.TooLarge : null;
        };
        string[][] commands = [.. Enumerable.Range(0, 99).Select(_ => new[] { "INCR", key }), ["GET", key]];
        client.Send(commands.SelectMany(command => RespClient.Encode(command)).ToArray());
        for (var i = 1; i < 100; i++)
        {
            Assert.Equal($"{i}", client.Read());
        }
        Assert.Equal("\"99\"", client.Read());
        Assert.InRange(requests, isTooLarge ? 100 : 1, isTooLarge ? 102 : 3); // The bytes can arrive in several parts.
        server.Registers.FailureOf = _ => null;
    }

    [Fact]
    public void Each_change_of_a_pipeline_that_shows_versions_has_its_own()
    {
        using var client = new RespClient(server.Port);
        string[][] commands =
        [
            ["SET", "v", "a"], ["GETVER", "v"], ["SET", "v", "b"], ["GETVER", "v"], ["LOCK", "l", "x", "9000"],
            ["UNLOCK", "l", "x"], ["LOCK", "l", "x", "9000"],
        ];
        client.Send(commands.SelectMany(command => RespClient.Encode(command)).ToArray());
        var answers = commands.Select(_ => client.Read()).ToArray();
        Assert.NotEqual(answers[1].Split(',')[0], answers[3].Split(',')[0]);
        Assert.True(int.Parse(answers[4]) < int.Parse(answers[6]), string.Join(' ', answers));
    }

    [Fact]
    public void Reads_of_one_key_in_a_pipeline_are_one_read()
    {
        using var client = new RespClient(server.Port);
        client.Ask("SET read:only value");
        var requests = new List<string>();
        server.Registers.FailureOf = request =>
        {
            requests.Add(request.GetType().BaseType!.Name);
            return null;
        };
        client.Send(Enumerable.Repeat(RespClient.Encode("GET", "read:only"), 50).SelectMany(bytes => bytes).ToArray());
        for (var i = 0; i < 50; i++)
        {
            Assert.Equal("\"value\"", client.Read());
        }
        server.Registers.FailureOf = _ => null;
        Assert.InRange(requests.Count, 1, 3); // The bytes can arrive in several parts.
        Assert.All(requests, name => Assert.Equal(nameof(ReadRequest), name));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_short_command_cannot_cause_an_endless_answer()
    {
        using var client = new RespClient(server.Port);
        var value = new string('v', 200_000);
        client.Ask("HSET", "huge:hash", "f", value);
        client.Ask("SADD", "huge:set", value);
        client.Ask("SET", "huge:string", value);
        Assert.StartsWith(
            "-ERR the answer would be too long", client.Ask(["HMGET", "huge:hash", .. Enumerable.Repeat("f", 60_000)]),
            StringComparison.Ordinal);
        Assert.StartsWith(
            "-ERR the answer would be too long", client.Ask("SRANDMEMBER huge:set -262144"), StringComparison.Ordinal);
        Assert.Contains(
            "exceeds the maximum allowed size", client.Ask(["MGET", .. Enumerable.Repeat("huge:string", 60_000)]),
            StringComparison.Ordinal);
        client.Ask("MULTI");
        for (var i = 0; i < 10; i++)
        {
            client.Ask("GET huge:string");
        }
        Assert.StartsWith("-ERR the answer would be too long", client.Ask("EXEC"), StringComparison.Ordinal);
        Assert.Equal("200000", client.Ask("STRLEN huge:string"));
    }

    [Fact]
    public void The_commands_of_a_transaction_have_a_limit_in_bytes()
    {
        using var client = new RespClient(server.Port);
        client.Ask("MULTI");
        var value = new string('v', 400_000);
        Assert.Equal("+QUEUED", client.Ask("SET", "multi:large", value));
        Assert.Equal("+QUEUED", client.Ask("SET", "multi:large", value));
        Assert.Equal(
            "-ERR the commands of a transaction can have 1048576 bytes together", client.Ask("SET", "multi:large", value));
        Assert.StartsWith("-EXECABORT ", client.Ask("EXEC"), StringComparison.Ordinal);
        Assert.Equal("nil", client.Ask("GET multi:large"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Answers_of_a_long_pipeline_of_large_reads_arrive_with_little_memory()
    {
        using var client = new RespClient(server.Port);
        var value = new string('v', 500_000);
        for (var i = 0; i < 20; i++)
        {
            client.Ask("SET", $"piped:{i}", value);
        }
        client.Send(Enumerable.Range(0, 1000).SelectMany(i => RespClient.Encode("GET", $"piped:{i % 20}")).ToArray());
        for (var i = 0; i < 1000; i++)
        {
            Assert.Equal(value.Length + 2, client.Read().Length);
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_client_can_send_a_long_pipeline_before_it_reads()
    {
        const int Pairs = 600; // Neither commands nor answers fit in the buffers of the sockets.
        using var client = new RespClient(server.Port);
        var value = new string('v', 100_000);
        for (var i = 0; i < Pairs; i++)
        {
            client.Send("SET", "ahead", value + i);
            client.Send("GET", "ahead");
        }
        for (var i = 0; i < Pairs; i++)
        {
            Assert.Equal("+OK", client.Read());
            Assert.Equal($"\"{value}{i}\"", client.Read());
        }
        Assert.Equal("+PONG", client.Ask("PING"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_pipeline_of_commands_that_run_alone_pauses_while_the_client_does_not_read()
    {
        const int Scans = 200; // Their answers do not fit in the buffers of the sockets.
        using var client = new RespClient(server.Port);
        using var other = new RespClient(server.Port);
        for (var i = 0; i < 32; i++)
        {
            Assert.Equal("+OK", client.Ask("SET", $"wide:{i}:{new string('k', 16_000)}", "1"));
        }
        var scans = Enumerable.Repeat(RespClient.Encode("KEYS", "wide:*"), Scans);
        client.Send([.. scans.SelectMany(bytes => bytes), .. RespClient.Encode("SET", "after:scans", "1")]);
        var answer = client.Read();
        Assert.Equal("nil", other.Ask("GET after:scans"));
        for (var i = 1; i < Scans; i++)
        {
            Assert.Equal(answer, client.Read());
        }
        Assert.Equal("+OK", client.Read());
    }

    /// <summary>Otherwise a web page could send commands as the body of a request to this port.</summary>
    [Theory]
    [InlineData("POST / HTTP/1.1\r\n")]
    [InlineData("GET / HTTP/1.1\r\nhost: 127.0.0.1\r\n")]
    public void An_HTTP_request_runs_no_command(string request)
    {
        using (var client = new RespClient(server.Port))
        {
            client.Send(Encoding.ASCII.GetBytes(request + "\r\nSET from:http yes\r\n"));
            while (!client.IsAtEnd())
            {
                // The line before is a command without sense, and gets an error.
            }
        }
        using var other = new RespClient(server.Port);
        Assert.Equal("nil", other.Ask("GET from:http"));
    }

    [Fact]
    public void Version_3_has_types_of_its_own()
    {
        using var client = new RespClient(server.Port);
        Assert.StartsWith("{\"server\", \"redis\", ", client.Ask("HELLO 3"), StringComparison.Ordinal);
        Assert.Equal("nil", client.Ask("GET none"));
        client.Ask("HSET three a 1");
        Assert.Equal("{\"a\", \"1\"}", client.Ask("HGETALL three"));
        client.Ask("ZADD three:z 1.5 a");
        Assert.Equal("[[\"a\", 1.5d]]", client.Ask("ZRANGE three:z 0 -1 WITHSCORES"));
        Assert.Equal("1.5d", client.Ask("ZSCORE three:z a"));
        Assert.Equal(
            ">[\"subscribe\", \"__Booksleeve_MasterChanged\", 1]", client.Ask("SUBSCRIBE __Booksleeve_MasterChanged"));
        Assert.Equal("+RESET", client.Ask("RESET"));
        Assert.Equal("[\"a\", \"1\"]", client.Ask("HGETALL three"));
    }

    [Fact]
    public void Large_values_arrive_and_larger_ones_are_refused()
    {
        using var client = new RespClient(server.Port);
        var value = new string('v', RespLimits.ArgumentBytesMax);
        Assert.Equal("+OK", client.Ask("SET", "large", value));
        Assert.Equal($"\"{value}\"", client.Ask("GET large"));
        client.Send(Encoding.ASCII.GetBytes($"*3\r\n$3\r\nSET\r\n$1\r\na\r\n${value.Length + 1}\r\n"));
        Assert.Equal("-ERR Protocol error: invalid bulk length", client.Read());
        Assert.True(client.IsAtEnd());
    }

    [Fact]
    public void Incomplete_commands_of_all_connections_share_a_limit()
    {
        var budget = new ByteBudget(80_000);
        var first = new ReceiveBuffer(budget);
        var second = new ReceiveBuffer(budget);
        var bytes = new ReadOnlySequence<byte>(new byte[60_000]);
        Assert.True(first.TryAppend(bytes));
        Assert.False(second.TryAppend(bytes));
        first.Consume(60_000);
        Assert.True(second.TryAppend(bytes));
        Assert.Equal(60_000, second.Span.Length);
    }

    [Fact]
    public void Quit_is_answered_before_the_connection_ends()
    {
        using var client = new RespClient(server.Port);
        client.Send(
            [.. RespClient.Encode("SET", "quit", "1"), .. RespClient.Encode("QUIT"), .. RespClient.Encode("PING")]);
        Assert.Equal("+OK", client.Read());
        Assert.Equal("+OK", client.Read());
        Assert.True(client.IsAtEnd());
    }

    [Theory]
    [InlineData(RegisterFailure.Unknown, "-UNKNOWN ", "-CLUSTERDOWN ")]
    [InlineData(RegisterFailure.NoQuorum, "-CLUSTERDOWN ", "-CLUSTERDOWN ")]
    [InlineData(RegisterFailure.TooManyRequests, "-TRYAGAIN ", "-TRYAGAIN ")]
    [InlineData(RegisterFailure.NotServing, "-LOADING ", "-LOADING ")]
    [InlineData(RegisterFailure.NoSpace, "-MISCONF ", "-MISCONF ")]
    internal void Only_a_change_that_may_have_happened_is_unknown(RegisterFailure failure, string change, string read)
    {
        using var client = new RespClient(server.Port);
        var place = $"fail:{failure}";
        server.Registers.FailureOf = request => request switch
        {
            ChangeRequest { Key: var key } when key.Span.SequenceEqual(Encoding.ASCII.GetBytes(place)) => failure,
            ReadRequest { Key: var key } when key.Span.SequenceEqual(Encoding.ASCII.GetBytes(place)) => failure,
            TransactionRequest => failure,
            _ => null,
        };
        foreach (var command in new[] { $"SET {place} 1", $"DEL {place}", $"MSET {place} 1", $"EVAL return 1 {place}" })
        {
            var answer = command.StartsWith("EVAL", StringComparison.Ordinal)
                ? client.Ask("EVAL", "return 1", "1", place)
                : client.Ask(command);
            Assert.StartsWith(change, answer, StringComparison.Ordinal);
        }
        foreach (var command in new[] { $"GET {place}", $"MGET {place} b", $"WATCH {place}" })
        {
            Assert.StartsWith(read, client.Ask(command), StringComparison.Ordinal);
        }
        Assert.StartsWith(change, client.Ask($"MSET {place} 1 fail:other 2"), StringComparison.Ordinal);
        server.Registers.FailureOf = _ => null;
    }

    [Fact]
    public void Commands_that_Synod_does_not_have_get_a_hint()
    {
        using var client = new RespClient(server.Port);
        Assert.Equal(
            "-ERR unknown command 'blpop': Synod does not support it: it is no job queue, and its commands never wait "
            + "for data; ask again after a pause", client.Ask("BLPOP a 1"));
        Assert.StartsWith(
            "-ERR unknown command 'exec2'", client.Ask("exec2 a").ToLowerInvariant().Replace(
                "-err", "-ERR", StringComparison.Ordinal), StringComparison.Ordinal);
        Assert.StartsWith("-ERR unknown command 'xadd': Synod", client.Ask("XADD s * a 1"), StringComparison.Ordinal);

        client.Ask("MULTI");
        Assert.StartsWith("-ERR unknown command 'xadd': Synod", client.Ask("XADD s * a 1"), StringComparison.Ordinal);
        Assert.StartsWith("-EXECABORT", client.Ask("EXEC"), StringComparison.Ordinal);
    }
}
