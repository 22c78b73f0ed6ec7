using System.Net;
using System.Text;
using Google.Protobuf;
using Synod.Api.Etcd.Hosting;
using Synod.KeyValue.Watches;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Tests;

/// <summary>Responses that exceed the memory budget are refused without an effect on other calls.</summary>
public sealed class AnswerBudgetTests : IAsyncLifetime
{
    private const int ValueBytes = 500_000;
    private const string RangePath = "/etcdserverpb.KV/Range";
    private const string WatchPath = "/etcdserverpb.Watch/Watch";

    /// <summary>For tests with a client that does not read. Other clients may read slowly on a busy machine.</summary>
    private static readonly TimeSpan ShortReadMax = TimeSpan.FromMilliseconds(200);

    private readonly List<IDisposable> _observers = [];
    private RunningApi? _opened;

    private RunningApi Api => _opened!;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        _observers.ForEach(static observer => observer.Dispose());
        if (_opened is not null)
        {
            await _opened.DisposeAsync();
        }
    }

    [Fact]
    public async Task A_range_over_the_limit_is_refused_and_smaller_ones_succeed()
    {
        await OpenAsync();
        for (var round = 0; round < 10; round++)
        {
            var ending = await Api.Client.FailAsync(RangePath, All());
            Assert.Equal(8, ending.Code);
            Assert.Contains("the answer is too large", ending.Message, StringComparison.Ordinal);
            var request = All();
            request.Limit = 2;
            var part = await Api.Client.CallAsync(RangePath, request, RangeResponse.Parser);
            Assert.Equal(2, part.Kvs.Count);
            Assert.All(part.Kvs, pair => Assert.Equal(ValueBytes, pair.Value.Length));
        }
    }

    [Fact]
    public async Task The_gateway_refuses_a_response_that_is_too_large_as_JSON()
    {
        await OpenAsync();
        var all = Convert.ToBase64String("k"u8);
        var end = Convert.ToBase64String("l"u8);
        using var body = new StringContent(
            $$"""{"key":"{{all}}","range_end":"{{end}}"}""", Encoding.UTF8, "application/json");
        using var http = new HttpClient();
        using var response = await http.PostAsync(new Uri(Api.Address + "/v3/kv/range"), body);
        Assert.Equal(HttpStatusCode.TooManyRequests, response.StatusCode);
        Assert.Contains(
            "the answer is too large", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Watchers_that_need_more_than_the_budget_get_their_events_one_after_the_other()
    {
        await OpenAsync();
        var watches = new List<GrpcDuplex>();
        for (var i = 0; i < 8; i++)
        {
            watches.Add(await WatchAsync());
        }
        await DeleteAsync("k0", "k2");
        await Api.Client.PutAsync("k9", "after");
        await Task.WhenAll(watches.Select(ReadAsync));

        static async Task ReadAsync(GrpcDuplex watch)
        {
            var deletes = await watch.NextAsync();
            Assert.Equal(2, deletes.Events.Count);
            Assert.All(deletes.Events, change => Assert.Equal(ValueBytes, change.PrevKv.Value.Length));
            Assert.Equal("k9", Assert.Single((await watch.NextAsync()).Events).Kv.Key.ToStringUtf8());
            watch.Dispose();
        }
    }

    [Fact]
    public async Task A_watcher_whose_client_does_not_read_does_not_block_the_budget()
    {
        await OpenAsync(clientReadMax: ShortReadMax);
        using var stalled = await WatchAsync();
        var deleted = await DeleteAsync("k0", "k2");
        await stalled.BeginNextAsync();
        using var watch = await Api.Client.OpenAsync(WatchPath);
        await watch.SendAsync(WatchStreamTests.CreateOf("k", "l", create =>
        {
            create.PrevKv = true;
            create.StartRevision = deleted.Header.Revision;
        }));
        Assert.True((await watch.NextAsync()).Created);
        Assert.Equal(2, (await watch.NextAsync()).Events.Count);
    }

    [Fact]
    public async Task A_client_that_does_not_read_a_large_response_does_not_block_the_budget()
    {
        await OpenAsync();
        var request = All();
        request.Limit = 2;
        using var stalled = await Api.Client.OpenWithAsync(RangePath, request);
        using var second = await Api.Client.OpenWithAsync(RangePath, request);
        Assert.Equal(2, (await Api.Client.CallAsync(RangePath, request, RangeResponse.Parser)).Kvs.Count);
    }

    [Fact]
    public async Task A_client_that_does_not_read_is_aborted_although_a_refused_request_returned_its_part()
    {
        var budget = new AnswerBudget(1_000_000, 1_000_000) { BlockingMax = ShortReadMax };
        Assert.True(budget.TryTake(600_000));
        var sending = new TaskCompletionSource<bool>();
        var reading = budget.WaitForClientAsync(sending.Task, () => sending.TrySetResult(false));
        Assert.True(budget.TryTake(300_000));
        Assert.False(budget.TryTake(300_000));
        budget.Return(300_000);
        Assert.False(await reading.WaitAsync(Deadlines.Call));
    }

    [Fact]
    public async Task A_revision_that_never_fits_cancels_only_its_watcher()
    {
        await OpenAsync();
        using var large = await WatchAsync();
        using var small = await WatchAsync(withPrevious: false);
        await DeleteAsync("k", "l");
        Assert.Equal(6, (await small.NextAsync()).Events.Count);
        var ending = large.NextAsync();
        await Eventually.HoldsAsync(() =>
        {
            Api.Node.SkipTime(new WatchLimits().StallMax);
            return Task.FromResult(ending.IsCompleted);
        });
        var last = await ending;
        Assert.True(last.Canceled);
        Assert.Contains("one revision has more bytes of events", last.CancelReason, StringComparison.Ordinal);
    }

    /// <summary>Otherwise the call would never end, even after its deadline or a disconnect.</summary>
    [Fact]
    public async Task A_call_with_several_steps_ends_if_its_answer_is_over_the_limit()
    {
        _opened = await RunningApi.OpenAsync(() => new EtcdApiOptions { AnswerBytesMax = ValueBytes / 2 });
        await Api.Client.PutAsync("election/1", new string('v', ValueBytes));
        var ending = await Api.Client.FailAsync(
            "/v3electionpb.Election/Leader", new LeaderRequest { Name = ByteString.CopyFromUtf8("election") });
        Assert.Equal(8, ending.Code);
        Assert.Contains("answer is too large", ending.Message, StringComparison.Ordinal);
    }

    /// <summary>Otherwise a few observers would use up the budget for as long as the leader stays.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public async Task Observers_that_have_read_their_answer_keep_no_part_of_the_budget()
    {
        await ObserveOverBudgetAsync(async stream =>
            Assert.Equal(ValueBytes, (await stream.NextAsync(LeaderResponse.Parser))?.Kv.Value.Length));
    }

    [Fact]
    public async Task Observers_that_do_not_read_are_aborted_when_memory_is_short()
    {
        await ObserveOverBudgetAsync(static _ => Task.CompletedTask, ShortReadMax);
        await Eventually.HoldsAsync(async () => (await Api.Client.Http.GetStringAsync("/metrics")).Split('\n').Any(
            static line => line.Contains("\"Canceled\",grpc_method=\"Observe\"", StringComparison.Ordinal)
                && !line.EndsWith(" 0", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_returned_buffer_frees_its_part_of_the_budget()
    {
        var budget = new AnswerBudget(1_000_000, 600_000);
        var buffer = new PooledBuffer(budget);
        buffer.Append(new byte[1_000]);
        Assert.Equal(1_000_000, budget.FreeBytes);
        buffer.Append(new byte[400_000]);
        Assert.InRange(budget.FreeBytes, 400_000, 599_000);
        Assert.Throws<AnswerTooLargeException>(() => buffer.Append(new byte[300_000]));
        Assert.Equal(401_000, buffer.Length);
        Assert.Throws<AnswerTooLargeException>(() => new PooledBuffer(budget).Append(new byte[599_999 + 1]));
        buffer.Return();
        Assert.Equal(1_000_000, budget.FreeBytes);
    }

    /// <summary>Opens observers of a long value until their answers together exceed the budget.</summary>
    private async Task ObserveOverBudgetAsync(Func<GrpcDuplex, Task> use, TimeSpan? clientReadMax = null)
    {
        const int BudgetBytes = 17_000_000;
        _opened = await RunningApi.OpenAsync(() => new()
        {
            AnswersBytesMax = BudgetBytes,
            MessageBytesMax = 2 * ValueBytes,
            ClientReadMax = clientReadMax ?? Deadlines.Call,
        });
        await Api.Client.PutAsync("election/1", new string('v', ValueBytes));
        while (_observers.Count <= BudgetBytes / ValueBytes)
        {
            var stream = await Api.Client.OpenAsync("/v3electionpb.Election/Observe");
            _observers.Add(stream);
            await stream.SendAsync(new LeaderRequest { Name = ByteString.CopyFromUtf8("election") });
            await use(stream);
        }
    }

    private async Task OpenAsync(TimeSpan? clientReadMax = null)
    {
        _opened = await RunningApi.OpenAsync(() => new EtcdApiOptions
        {
            AnswerBytesMax = 4 * ValueBytes,
            AnswersBytesMax = 4 * ValueBytes,
            WatchBacklogsBytesMax = 4 * ValueBytes,
            ClientReadMax = clientReadMax ?? Deadlines.Call,
        });
        for (var key = 0; key < 6; key++)
        {
            await Api.Client.PutAsync($"k{key}", new string('v', ValueBytes));
        }
    }

    private static RangeRequest All() =>
        new() { Key = ByteString.CopyFromUtf8("k"), RangeEnd = ByteString.CopyFromUtf8("l") };

    private async Task<GrpcDuplex> WatchAsync(bool withPrevious = true)
    {
        var watch = await Api.Client.OpenAsync(WatchPath);
        await watch.SendAsync(WatchStreamTests.CreateOf("k", "l", create => create.PrevKv = withPrevious));
        Assert.True((await watch.NextAsync()).Created);
        return watch;
    }

    private Task<DeleteRangeResponse> DeleteAsync(string from, string end) => Api.Client.CallAsync(
        "/etcdserverpb.KV/DeleteRange",
        new DeleteRangeRequest { Key = ByteString.CopyFromUtf8(from), RangeEnd = ByteString.CopyFromUtf8(end) },
        DeleteRangeResponse.Parser);
}
