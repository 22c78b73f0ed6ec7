using System.Threading.Channels;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Synod.Engine.Requests;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Tests;

public sealed class AuditTests
{
    [Theory]
    [InlineData(Failure.TimedOut, "unknown")]
    [InlineData(Failure.Stopped, "unknown")]
    [InlineData(Failure.NoLeader, "failed")]
    [InlineData(Failure.NotAllowed, "denied")]
    internal async Task A_change_is_recorded_with_the_outcome_that_the_node_knows(Failure failure, string result)
    {
        using var log = new AuditLines();
        await using var api = await RunningApi.OpenAsync(loggers: log);
        api.Node.FailWritesWith = failure;
        await api.Client.FailAsync("/etcdserverpb.Auth/UserDelete", new AuthUserDeleteRequest { Name = "alice" });
        Assert.EndsWith(
            $"user=- address=127.0.0.1 api=etcd action=UserDelete object=user:alice result={result}",
            await log.All.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public async Task A_denial_names_the_whole_range_and_the_first_keys_of_a_transaction()
    {
        using var log = new AuditLines();
        await using var api = await RunningApi.OpenAsync(loggers: log);
        api.Node.FailWritesWith = Failure.NotAllowed;
        var deletion = new DeleteRangeRequest { Key = Text("b/"), RangeEnd = Text("\0") };
        var nested = new TxnRequest { Failure = { new RequestOp { RequestDeleteRange = deletion } } };
        (string Method, IMessage Request, string Subject)[] calls =
        [
            ("DeleteRange", deletion, "key:b/,end:%00"),
            ("Txn", new TxnRequest { Success = { new RequestOp { RequestTxn = nested } } }, "key:b/,end:%00"),
            ("Txn", new TxnRequest(nested) { Compare = { new Compare { Key = Text("a/lock") } } }, "key:a/lock"),
        ];
        foreach (var (method, request, subject) in calls)
        {
            await api.Client.FailAsync($"/etcdserverpb.KV/{method}", request);
            Assert.EndsWith(
                $"action={method} object={subject} result=denied",
                await log.All.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1)));
        }

        static ByteString Text(string text) => ByteString.CopyFromUtf8(text);
    }

    [Fact]
    public async Task A_denial_names_the_lock_the_election_or_the_lease()
    {
        using var log = new AuditLines();
        await using var api = await RunningApi.OpenAsync(loggers: log);
        api.Node.FailWritesWith = Failure.NotAllowed;
        var name = ByteString.CopyFromUtf8("jobs");
        (string Path, IMessage Request, string Subject)[] calls =
        [
            ("/v3lockpb.Lock/Lock", new LockRequest { Name = name, Lease = 1 }, "name:jobs"),
            ("/v3lockpb.Lock/Unlock", new UnlockRequest { Key = name }, "key:jobs"),
            ("/v3electionpb.Election/Campaign", new CampaignRequest { Name = name, Lease = 1 }, "name:jobs"),
            ("/v3electionpb.Election/Resign", new ResignRequest { Leader = new() { Key = name } }, "key:jobs"),
            ("/etcdserverpb.Lease/LeaseRevoke", new LeaseRevokeRequest { ID = 255 }, "lease:ff"),
        ];
        foreach (var (path, request, subject) in calls)
        {
            await api.Client.FailAsync(path, request);
            Assert.EndsWith(
                $"object={subject} result=denied",
                await log.All.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1)));
        }
    }

    private sealed class AuditLines : ILoggerFactory, ILogger
    {
        public Channel<string> All { get; } = Channel.CreateUnbounded<string>();

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) =>
            _ = formatter(state, exception) is var line && line.StartsWith("audit ", StringComparison.Ordinal)
                && All.Writer.TryWrite(line);

        public void Dispose() => All.Writer.TryComplete();
    }
}
