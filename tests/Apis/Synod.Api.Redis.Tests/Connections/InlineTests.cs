using System.Buffers;
using System.Collections.Concurrent;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Tests.Registers;
using Synod.Api.Redis.Tests.Servers;
using Synod.Hosting.Http;
using Synod.Hosting.Limits;
using Synod.Registers;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Tests.Connections;

/// <summary>Which commands avoid the thread pool. The test ends each request in place of the core.</summary>
public sealed class InlineTests : IAsyncLifetime, IRegisterNode
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(60);

    private readonly HttpHost _host = new(new HttpHostOptions { ListenUrls = [] }, NullLoggerFactory.Instance);
    private readonly MemoryRegisters _registers = new(new RedisChanges(), TimeProvider.System);
    private readonly BlockingCollection<(RegisterRequest Request, bool IsOnPool)> _submitted = [];
    private RespClient _client = null!;

    string? IRegisterNode.Fault => null;

    public async ValueTask InitializeAsync()
    {
        var endpoint = _host.Add(new RedisApi(
            this, new RedisApiOptions { ListenUrls = ["redis://127.0.0.1:0"] }, NullLoggerFactory.Instance));
        await _host.StartAsync();
        _client = new RespClient(new Uri(endpoint.Addresses[0]).Port);
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        _client.Dispose();
        _submitted.Dispose();
    }

    void IRegisterNode.Submit(RegisterRequest request) =>
        _submitted.Add((request, Thread.CurrentThread.IsThreadPoolThread));

    [Fact]
    public void A_long_command_is_parsed_on_the_thread_pool()
    {
        RunUntilInline();
        Assert.True(RunsOnPool("SET", "long", new string('v', 3000)));
        RunUntilInline();
    }

    [Fact]
    public void A_command_that_runs_alone_runs_on_the_thread_pool()
    {
        RunUntilInline();
        Assert.True(RunsOnPool("SCAN", "0"));
    }

    [Fact]
    public void A_connection_that_reads_only_collections_leaves_the_thread_pool()
    {
        RunsOnPool("HSET", "hash", "field", "value");
        for (var tries = 0; RunsOnPool("HGET", "hash", "field") || tries < 2; tries++)
        {
            Assert.True(tries < 10_000, "reads of a collection always use the thread pool");
        }
    }

    [Theory]
    [InlineData("SET", 10, true)]
    [InlineData("SET", 3000, false)]
    [InlineData("SADD", 10, false)]
    public async Task A_first_read_ends_on_the_thread_of_the_core_only_for_a_short_string(string write, int bytes, bool isInline)
    {
        RunsOnPool(write, "key", new string('v', bytes));
        var batch = new CommandBatch(this, new ByteBudget(long.MaxValue));
        var command = Command.Of(2, 0, "get"u8.ToArray(), "key"u8.ToArray());
        batch.Add(new KeyRead(batch, command.Memory(1), command, CommandTable.Find("get"u8)!));
        batch.TryStart();
        var continuesOnPool = ContinuesOnPoolAsync(batch);
        EndNextRequest();
        Assert.Equal(isInline, !await continuesOnPool);
    }

    [Theory]
    [InlineData("HGET small field", "$5\r\nvalue\r\n", true)]
    [InlineData("HSTRLEN large long", ":3000\r\n", true)]
    [InlineData("HGET large long", "$3000\r\n", false)]
    [InlineData("HLEN many", ":20000\r\n", false)]
    public async Task After_a_quick_read_of_a_collection_the_core_answers_the_next_if_it_is_quick_too(
        string read, string answer, bool isInline)
    {
        RunsOnPool("HSET", "small", "field", "value");
        RunsOnPool("HSET", "large", "long", new string('v', 3000));
        RunsOnPool(["HSET", "many", .. Enumerable.Range(0, 20_000).SelectMany(static n => new[] { $"{n}", "v" })]);
        var batch = new CommandBatch(this, new ByteBudget(long.MaxValue));
        Assert.Equal((":1\r\n", false), await ReadAsync(batch, "HLEN small"));

        var result = await ReadAsync(batch, read);

        Assert.StartsWith(answer, result.Answer, StringComparison.Ordinal);
        Assert.Equal((isInline, 0), (result.IsInline, batch.Held.Bytes));
    }

    private async Task<(string Answer, bool IsInline)> ReadAsync(CommandBatch batch, string read)
    {
        var words = read.Split(' ').Select(static word => (ReadOnlyMemory<byte>)Encoding.ASCII.GetBytes(word));
        var command = Command.Of(2, 0, [.. words]);
        var call = new KeyRead(batch, command.Memory(1), command, CommandTable.Find(command.Arguments[0])!);
        batch.Add((IPendingReply)call);
        batch.Add(call);
        batch.TryStart();
        var continuesOnPool = ContinuesOnPoolAsync(batch);
        EndNextRequest();
        var isInline = !await continuesOnPool;
        var answer = new ArrayBufferWriter<byte>();
        Assert.True(batch.TryWriteReply(new ReplyWriter(answer)));
        return (Encoding.ASCII.GetString(answer.WrittenSpan), isInline);
    }

    private static async Task<bool> ContinuesOnPoolAsync(CommandBatch batch)
    {
        await batch.WhenEnded(mayEndInline: true).ConfigureAwait(false);
        return Thread.CurrentThread.IsThreadPoolThread;
    }

    /// <summary>A request can end before its connection waits for it. Then the next one uses the pool too.</summary>
    private void RunUntilInline()
    {
        for (var tries = 0; RunsOnPool("GET", "key"); tries++)
        {
            Assert.True(tries < 10_000, "short commands always use the thread pool");
        }
    }

    private bool RunsOnPool(params string[] command)
    {
        _client.Send(command);
        var isOnPool = EndNextRequest();
        Assert.False(_client.Read().StartsWith('-'));
        return isOnPool;
    }

    /// <summary>Returns whether the request was submitted on the thread pool.</summary>
    private bool EndNextRequest()
    {
        Assert.True(_submitted.TryTake(out var submitted, RequestTimeout));
        var core = new Thread(() => _registers.Submit(submitted.Request));
        core.Start();
        core.Join();
        return submitted.IsOnPool;
    }
}
