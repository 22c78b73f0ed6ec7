using Google.Protobuf;
using Synod.Api.Etcd.Hosting;
using Synod.Engine.Requests;
using Synod.KeyValue.Watches;
using Synod.Protocol.Etcd;
using WatchRequest = Synod.Protocol.Etcd.WatchRequest;

namespace Synod.Api.Etcd.Tests;

/// <summary>The protocol of watch streams.</summary>
public sealed class WatchStreamTests : IAsyncLifetime
{
    private const string Path = "/etcdserverpb.Watch/Watch";

    private RunningApi _api = null!;

    public async ValueTask InitializeAsync() => _api = await RunningApi.OpenAsync();

    public ValueTask DisposeAsync() => _api.DisposeAsync();

    internal static WatchRequest CreateOf(string key, string end = "", Action<WatchCreateRequest>? also = null)
    {
        var create =
            new WatchCreateRequest { Key = ByteString.CopyFromUtf8(key), RangeEnd = ByteString.CopyFromUtf8(end) };
        also?.Invoke(create);
        return new WatchRequest { CreateRequest = create };
    }

    [Fact]
    public async Task Ids_start_at_zero_and_a_requested_id_is_used()
    {
        using var watch = await _api.Client.OpenAsync(Path);
        Assert.Equal(0, (await CreateAsync(watch, CreateOf("a"))).WatchId);
        Assert.Equal(1, (await CreateAsync(watch, CreateOf("a"))).WatchId);
        Assert.Equal(7, (await CreateAsync(watch, CreateOf("a", also: c => c.WatchId = 7))).WatchId);
        Assert.Equal(2, (await CreateAsync(watch, CreateOf("a"))).WatchId);
        await watch.SendAsync(CreateOf("a", also: c => c.WatchId = 7));
        var refused = await watch.NextAsync();
        Assert.Equal((-1L, true, true), (refused.WatchId, refused.Created, refused.Canceled));
        Assert.Equal("mvcc: duplicate watch ID provided on the WatchStream", refused.CancelReason);
    }

    [Theory]
    [InlineData("b", "a")]
    [InlineData("b", "b")]
    public async Task An_empty_range_is_refused(string key, string end)
    {
        using var watch = await _api.Client.OpenAsync(Path);
        await watch.SendAsync(CreateOf(key, end));
        var refused = await watch.NextAsync();
        Assert.Equal((-1L, true, true), (refused.WatchId, refused.Created, refused.Canceled));
        Assert.Equal("mvcc: watcher range is empty", refused.CancelReason);
    }

    [Fact]
    public async Task A_delete_event_has_only_key_and_revision_and_the_previous_value_on_request()
    {
        await _api.Client.PutAsync("a", "1");
        using var watch = await _api.Client.OpenAsync(Path);
        await CreateAsync(watch, CreateOf("a", also: c => c.PrevKv = true));
        await _api.Client.PutAsync("a", "2");
        var put = Assert.Single((await watch.NextAsync()).Events);
        Assert.Equal(("2", "1", 2L), (put.Kv.Value.ToStringUtf8(), put.PrevKv.Value.ToStringUtf8(), put.Kv.Version));
        await DeleteAsync("a");
        var delete = Assert.Single((await watch.NextAsync()).Events);
        Assert.Equal(
            new Synod.Protocol.Etcd.KeyValue { Key = ByteString.CopyFromUtf8("a"), ModRevision = 4 }, delete.Kv);
        Assert.Equal(Event.Types.EventType.Delete, delete.Type);
        Assert.Equal("2", delete.PrevKv.Value.ToStringUtf8());
        await _api.Client.PutAsync("a", "3");
        Assert.Null(Assert.Single((await watch.NextAsync()).Events).PrevKv);
    }

    [Fact]
    public async Task Filters_exclude_puts_or_deletes()
    {
        using var watch = await _api.Client.OpenAsync(Path);
        await CreateAsync(watch, CreateOf("a", also: c => c.Filters.Add(WatchCreateRequest.Types.FilterType.Noput)));
        await CreateAsync(watch, CreateOf("a", also: c => c.Filters.Add(WatchCreateRequest.Types.FilterType.Nodelete)));
        await _api.Client.PutAsync("a", "1");
        await DeleteAsync("a");
        var first = await watch.NextAsync();
        var second = await watch.NextAsync();
        Assert.Equal((1L, Event.Types.EventType.Put), (first.WatchId, Assert.Single(first.Events).Type));
        Assert.Equal((0L, Event.Types.EventType.Delete), (second.WatchId, Assert.Single(second.Events).Type));
    }

    [Fact]
    public async Task A_cancelled_watcher_sends_no_events_and_the_cancellation_of_an_unknown_one_is_ignored()
    {
        using var watch = await _api.Client.OpenAsync(Path);
        await CreateAsync(watch, CreateOf("a"));
        await CreateAsync(watch, CreateOf("a"));
        await watch.SendAsync(new WatchRequest { CancelRequest = new WatchCancelRequest { WatchId = 99 } });
        await watch.SendAsync(new WatchRequest { CancelRequest = new WatchCancelRequest { WatchId = 0 } });
        var cancelled = await watch.NextAsync();
        Assert.Equal(
            (0L, true, false, ""),
            (cancelled.WatchId, cancelled.Canceled, cancelled.Created, cancelled.CancelReason));
        await _api.Client.PutAsync("a", "1");
        Assert.Equal(1, (await watch.NextAsync()).WatchId);
        await watch.SendAsync(new WatchRequest { CancelRequest = new WatchCancelRequest { WatchId = 1 } });
        Assert.True((await watch.NextAsync()).Canceled);
    }

    [Fact]
    public async Task A_progress_notification_follows_the_earlier_events_of_the_stream()
    {
        using var watch = await _api.Client.OpenAsync(Path);
        await CreateAsync(watch, CreateOf("a"));
        await _api.Client.PutAsync("a", "1");
        await _api.Client.PutAsync("b", "1");
        await watch.SendAsync(new WatchRequest { ProgressRequest = new WatchProgressRequest() });
        Assert.Single((await watch.NextAsync()).Events);
        var progress = await watch.NextAsync();
        Assert.Equal((-1L, 3L, 0), (progress.WatchId, progress.Header.Revision, progress.Events.Count));
    }

    /// <summary>Caches read at a revision and watch from the next one. On a quiet store no event comes.</summary>
    [Fact]
    public async Task A_watcher_from_the_next_revision_gets_progress_without_an_event()
    {
        await _api.Client.PutAsync("a", "1");
        using var watch = await _api.Client.OpenAsync(Path);
        await CreateAsync(watch, CreateOf("a", also: c => c.StartRevision = 3));
        await watch.SendAsync(new WatchRequest { ProgressRequest = new WatchProgressRequest() });
        Assert.Equal(2, (await watch.NextAsync()).Header.Revision);
    }

    /// <summary>Automatic ids do not tell which request an answer belongs to.</summary>
    [Fact]
    public async Task Answers_to_create_requests_have_the_order_of_the_requests()
    {
        for (var i = 0; i < 50; i++)
        {
            using var watch = await _api.Client.OpenAsync(Path);
            await watch.SendAsync(CreateOf("a"));
            await watch.SendAsync(CreateOf("b", "a"));
            Assert.False((await watch.NextAsync()).Canceled);
            Assert.True((await watch.NextAsync()).Canceled);
        }
    }

    [Fact]
    public async Task Below_the_compacted_revision_a_watcher_is_created_and_then_cancelled_without_a_reason()
    {
        await _api.Client.PutAsync("a", "1");
        await _api.Client.PutAsync("a", "2");
        await _api.Client.CallAsync(
            "/etcdserverpb.KV/Compact", new CompactionRequest { Revision = 3 }, CompactionResponse.Parser);
        using var watch = await _api.Client.OpenAsync(Path);
        await CreateAsync(watch, CreateOf("a", also: c => c.StartRevision = 2));
        var cancelled = await watch.NextAsync();
        Assert.Equal((true, 3L, ""), (cancelled.Canceled, cancelled.CompactRevision, cancelled.CancelReason));
        await CreateAsync(watch, CreateOf("a", also: c => c.StartRevision = 3));
        Assert.Equal("2", Assert.Single((await watch.NextAsync()).Events).Kv.Value.ToStringUtf8());
    }

    [Fact]
    public async Task A_large_response_is_split_only_for_watchers_that_requested_fragments()
    {
        await using var api = await RunningApi.OpenAsync(
            () => new EtcdApiOptions { WatchFragmentBytes = 1_000 });
        using var watch = await api.Client.OpenAsync(Path);
        await CreateAsync(watch, CreateOf("k", "l", c => c.Fragment = true));
        await CreateAsync(watch, CreateOf("k", "l"));
        var txn = new TxnRequest();
        var value = ByteString.CopyFrom(new byte[200]);
        for (var i = 0; i < 30; i++)
        {
            txn.Success.Add(new RequestOp
            {
                RequestPut = new PutRequest { Key = ByteString.CopyFromUtf8($"k{i}"), Value = value },
            });
        }
        await api.Client.CallAsync("/etcdserverpb.KV/Txn", txn, TxnResponse.Parser);
        var byWatcher = new Dictionary<long, List<WatchResponse>> { [0] = [], [1] = [] };
        while (byWatcher.Values.Sum(answers => answers.Sum(answer => answer.Events.Count)) < 60)
        {
            var answer = await watch.NextAsync();
            byWatcher[answer.WatchId].Add(answer);
        }
        Assert.Single(byWatcher[1]);
        Assert.True(byWatcher[0].Count > 3);
        Assert.All(byWatcher[0].SkipLast(1), answer => Assert.True(answer.Fragment));
        Assert.False(byWatcher[0][^1].Fragment);
        Assert.Equal(30, byWatcher[0].Sum(answer => answer.Events.Count));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_client_that_pauses_reading_loses_no_events()
    {
        await using var api = await RunningApi.OpenAsync(() => SmallBacklog);
        using var watch = await api.Client.OpenAsync(Path);
        await CreateAsync(watch, CreateOf("a"));
        const int Puts = 400;
        var value = new string('x', 32 * 1024);
        for (var i = 0; i < Puts; i++)
        {
            await api.Client.PutAsync("a", value);
        }
        var seen = new List<long>();
        while (seen.Count < Puts)
        {
            seen.AddRange((await watch.NextAsync()).Events.Select(e => e.Kv.ModRevision));
        }
        Assert.Equal(Enumerable.Range(2, Puts).Select(i => (long)i), seen);
    }

    [Fact]
    public async Task A_client_that_never_reads_is_cancelled_with_a_reason_and_others_continue()
    {
        var limits = new WatchLimits();
        await using var api = await RunningApi.OpenAsync(() => SmallBacklog, limits);
        using var stalled = await api.Client.OpenAsync(Path);
        await CreateAsync(stalled, CreateOf("a"));
        using var client = new GrpcClient(api.Address);
        using var other = await client.OpenAsync(Path);
        await CreateAsync(other, CreateOf("a"));
        var value = new string('x', 64 * 1024);
        var puts = 0;
        using var deadline = new CancellationTokenSource(Deadlines.Call);
        while (api.Node.Hub.WatchersCut == 0)
        {
            deadline.Token.ThrowIfCancellationRequested();
            await client.PutAsync("a", value);
            puts++;
            Assert.Single((await other.NextAsync()).Events);
            api.Node.SkipTime(limits.StallMax); // Only now, while no event waits for the other client.
        }
        var seen = 0;
        WatchResponse answer;
        while (!(answer = await stalled.NextAsync()).Canceled)
        {
            seen += answer.Events.Count;
        }
        Assert.Contains("too slow", answer.CancelReason, StringComparison.Ordinal);
        Assert.InRange(seen, 1, puts - 1);
        await CreateAsync(stalled, CreateOf("b"));
    }

    [Fact]
    public async Task A_watcher_above_the_limit_is_refused_and_a_cancelled_one_makes_room()
    {
        await using var api = await RunningApi.OpenAsync(watchLimits: new WatchLimits { WatchersMax = 3 });
        using var watch = await api.Client.OpenAsync(Path);
        for (var i = 0; i < 3; i++)
        {
            Assert.False((await CreateAsync(watch, CreateOf("a"))).Canceled);
        }
        await CreateAsync(watch, CreateOf("a"));
        var refused = await watch.NextAsync();
        Assert.True(refused.Canceled);
        Assert.Contains("too many watchers", refused.CancelReason, StringComparison.Ordinal);
        await watch.SendAsync(new WatchRequest { CancelRequest = new WatchCancelRequest { WatchId = 1 } });
        Assert.True((await watch.NextAsync()).Canceled);
        await CreateAsync(watch, CreateOf("a"));
        await api.Client.PutAsync("a", "1");
        Assert.Single((await watch.NextAsync()).Events);
    }

    [Fact]
    public async Task A_disconnect_removes_the_watchers_from_the_hub()
    {
        using (var client = new GrpcClient(_api.Address))
        {
            using var watch = await client.OpenAsync(Path);
            for (var i = 0; i < 10; i++)
            {
                await CreateAsync(watch, CreateOf("a"));
            }
            // The hub answers before it counts a watcher.
            await Eventually.HoldsAsync(() => Task.FromResult(_api.Node.Hub.Watchers == 10));
        }
        using var deadline = new CancellationTokenSource(Deadlines.Call);
        while (_api.Node.Hub.Watchers > 0)
        {
            await Task.Delay(5, deadline.Token);
        }
    }

    [Fact]
    public async Task When_the_node_stops_its_streams_end_so_that_clients_use_another_member()
    {
        using var watch = await _api.Client.OpenAsync(Path);
        await CreateAsync(watch, CreateOf("a"));
        await CreateAsync(watch, CreateOf("b"));
        _api.Node.StopWatching();
        Assert.Null(await watch.NextAsync(WatchResponse.Parser));
        Assert.Equal(new GrpcEnding(14, "etcdserver: server stopped", false), watch.Ending);
    }

    /// <summary>Clients resume the watchers of an ended stream, but not a canceled watcher.</summary>
    [Fact]
    public async Task The_stream_ends_on_a_member_that_lacks_a_value_of_its_journal()
    {
        _api.Node.FailWith = Failure.ValueDamaged;
        using var watch = await _api.Client.OpenAsync(Path);
        await watch.SendAsync(CreateOf("a"));
        Assert.Null(await watch.NextAsync(WatchResponse.Parser));
        Assert.Equal(14, watch.Ending?.Code);
    }

    [Fact]
    public async Task Events_continue_after_the_client_has_completed_its_requests()
    {
        using var watch = await _api.Client.OpenAsync(Path);
        await CreateAsync(watch, CreateOf("a"));
        watch.CompleteRequests();
        await _api.Client.PutAsync("a", "1");
        Assert.Single((await watch.NextAsync()).Events);
    }

    [Fact]
    public async Task Malformed_bytes_end_a_watch_stream_with_a_status()
    {
        using var watch = await _api.Client.OpenAsync(Path);
        await CreateAsync(watch, CreateOf("a"));
        await watch.SendBytesAsync([0, 0, 0, 0, 1, 0xff]);
        Assert.Null(await watch.NextAsync(WatchResponse.Parser));
        Assert.Equal(13, watch.Ending.Code);
        await _api.Client.PutAsync("a", "1");
    }

    private static EtcdApiOptions SmallBacklog => new()
    {
        WatchBacklogBytesMax = 128 * 1024,
        WatcherBacklogBytesMax = 64 * 1024,
    };

    private static async Task<WatchResponse> CreateAsync(GrpcDuplex watch, WatchRequest request)
    {
        await watch.SendAsync(request);
        var answer = await watch.NextAsync();
        Assert.True(answer.Created, answer.ToString());
        return answer;
    }

    private Task<DeleteRangeResponse> DeleteAsync(string key) => _api.Client.CallAsync(
        "/etcdserverpb.KV/DeleteRange", new DeleteRangeRequest { Key = ByteString.CopyFromUtf8(key) },
        DeleteRangeResponse.Parser);
}
