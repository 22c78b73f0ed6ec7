using System.Buffers;
using Google.Protobuf;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Engine.Requests;
using Synod.Hosting.Serving;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Watches;
using Synod.Paxos;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Tests;

/// <summary>Answers and events that exceed the memory budget are sent in pieces from the store.</summary>
public sealed class StreamedAnswerTests : IAsyncLifetime
{
    private const int BudgetBytes = 1_000_000;
    private const int ValueBytes = 700_000;
    private const int Keys = 8;
    private const string Kv = "/etcdserverpb.KV/";

    private static readonly ByteString[] s_values = [.. Enumerable.Range(0, Keys).Select(static key =>
    {
        var value = new byte[ValueBytes + key];
        new Random(key).NextBytes(value);
        return ByteString.CopyFrom(value);
    })];

    private RunningApi _api = null!;

    public async ValueTask InitializeAsync()
    {
        _api = await RunningApi.OpenAsync(static () => new EtcdApiOptions
        {
            AnswersBytesMax = BudgetBytes,
            WatchBacklogsBytesMax = BudgetBytes,
            ClientReadMax = Deadlines.Call,
        });
        for (var key = 0; key < Keys; key++)
        {
            await _api.Client.CallAsync(
                Kv + "Put", new PutRequest { Key = Text($"k{key}"), Value = s_values[key] }, PutResponse.Parser);
        }
    }

    public ValueTask DisposeAsync() => _api.DisposeAsync();

    [Fact]
    public async Task Several_ranges_at_once_exceed_the_budget_with_and_without_Kestrel()
    {
        var descending = All();
        (descending.SortOrder, descending.Limit) = (RangeRequest.Types.SortOrder.Descend, Keys - 1);
        await Task.WhenAll(Enumerable.Range(0, 4).Select(async client =>
        {
            // An encoding keeps a call from being direct.
            var (ending, messages) = await _api.Client.SendAsync(
                Kv + "Range", GrpcClient.Frame(descending.ToByteArray()),
                ("grpc-encoding", client % 2 == 0 ? "gzip" : "identity"));
            Assert.Equal(0, ending.Code);
            var range = RangeResponse.Parser.ParseFrom(Assert.Single(messages));
            Assert.Equal((true, Keys), (range.More, range.Count));
            AssertValues(s_values.Skip(1).Reverse(), range.Kvs);
        }));
        await AssertNothingIsHeldAsync();
    }

    [Fact]
    public async Task An_answer_keeps_its_revision_although_its_keys_are_replaced_and_compacted()
    {
        using var slow = await _api.Client.OpenWithAsync(Kv + "Range", All());
        await DeleteAndCompactAsync();
        for (var key = 0; key < Keys; key++)
        {
            await _api.Client.PutAsync($"k{key}", new string('n', ValueBytes));
        }
        Assert.True(await OnStoreAsync(static store => store.HasWaste));
        AssertValues(s_values, (await slow.NextAsync(RangeResponse.Parser))!.Kvs);
        await AssertNothingIsHeldAsync();
    }

    [Fact]
    public async Task A_client_that_leaves_releases_the_versions()
    {
        using (await _api.Client.OpenWithAsync(Kv + "Range", All()))
        {
            using var watch = await WatchAsync(static _ => { });
            await _api.Client.CallAsync(Kv + "DeleteRange", Deletion(), DeleteRangeResponse.Parser);
            await watch.BeginNextAsync();
        }
        await AssertNothingIsHeldAsync();
    }

    [Fact]
    public async Task An_answer_whose_versions_are_revoked_is_aborted()
    {
        using var slow = await _api.Client.OpenWithAsync(Kv + "Range", All());
        await DeleteAndCompactAsync();
        await OnStoreAsync(static store =>
        {
            store.Holds.RevokeCompacted();
            return store.Reclaim(int.MaxValue);
        });
        await Assert.ThrowsAnyAsync<IOException>(() => slow.NextAsync(RangeResponse.Parser));
    }

    /// <summary>With the lower limit, the outcome of the command has no copies.</summary>
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(long.MaxValue)]
    [InlineData(1_000)]
    public async Task A_transaction_returns_ranges_and_previous_values_above_the_budget(long outcomeBytesMax)
    {
        await OnStoreAsync(store => store.OutcomeBytesMax = outcomeBytesMax);
        var names = All();
        names.KeysOnly = true;
        var request = new TxnRequest
        {
            Success =
            {
                new RequestOp { RequestRange = names },
                new RequestOp { RequestTxn = new TxnRequest { Success = { new RequestOp { RequestRange = All() } } } },
                new RequestOp { RequestPut = new PutRequest { Key = Text("k0"), PrevKv = true } },
                new RequestOp { RequestPut = new PutRequest { Key = Text("new"), PrevKv = true } },
                new RequestOp { RequestDeleteRange = Deletion("k1") },
                new RequestOp { RequestRange = names },
            },
        };
        var answer = await _api.Client.CallAsync(Kv + "Txn", request, TxnResponse.Parser);
        Assert.Equal((true, Keys + 2, 6), (answer.Succeeded, answer.Header.Revision, answer.Responses.Count));
        AssertValues(Enumerable.Repeat(ByteString.Empty, Keys), answer.Responses[0].ResponseRange.Kvs);
        AssertValues(s_values, Assert.Single(answer.Responses[1].ResponseTxn.Responses).ResponseRange.Kvs);
        AssertValues(s_values[..1], [answer.Responses[2].ResponsePut.PrevKv]);
        Assert.Null(answer.Responses[3].ResponsePut.PrevKv);
        Assert.Equal(Keys - 1, answer.Responses[4].ResponseDeleteRange.Deleted);
        AssertValues(s_values[1..], answer.Responses[4].ResponseDeleteRange.PrevKvs);
        Assert.Equal(Text("k0"), Assert.Single(answer.Responses[5].ResponseRange.Kvs).Key);
        await AssertNothingIsHeldAsync();
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public async Task A_deletion_above_the_budget_reaches_a_watcher_with_previous_values(bool fragment, bool isPast)
    {
        await _api.Client.PutAsync("other", "");
        using var early = isPast ? null : await WatchAsync(Adjust);
        var revision = (await _api.Client.CallAsync(Kv + "Txn", new TxnRequest
        {
            Success =
            {
                new RequestOp { RequestDeleteRange = Deletion("k0", "k4") },
                new RequestOp { RequestDeleteRange = Deletion("other", "") },
                new RequestOp { RequestPut = new PutRequest { Key = Text("k") } },
                new RequestOp { RequestDeleteRange = Deletion("k4") },
            },
        }, TxnResponse.Parser)).Header.Revision;
        using var watch = early ?? await WatchAsync(Adjust);
        List<WatchResponse> responses = [await watch.NextAsync()];
        while (responses[^1].Fragment)
        {
            responses.Add(await watch.NextAsync());
        }
        Assert.Equal(fragment, responses.Count > 1);
        Assert.All(responses, response => Assert.Equal(revision, response.Header.Revision));
        AssertValues(s_values, responses.SelectMany(response => response.Events).Select(change => change.PrevKv));
        await _api.Client.CallAsync(Kv + "DeleteRange", Deletion(), DeleteRangeResponse.Parser);
        Assert.Equal(Text("k"), Assert.Single((await watch.NextAsync()).Events).Kv.Key);
        await AssertNothingIsHeldAsync();

        void Adjust(WatchCreateRequest create)
        {
            (create.Fragment, create.StartRevision) = (fragment, Keys + 3);
            create.Filters.Add(WatchCreateRequest.Types.FilterType.Noput);
        }
    }

    [Fact]
    public async Task A_watcher_is_not_too_slow_while_its_revision_is_streamed()
    {
        using var watch = await WatchAsync(static _ => { });
        await _api.Client.CallAsync(Kv + "DeleteRange", Deletion(), DeleteRangeResponse.Parser);
        await _api.Client.PutAsync("k9", "after");
        await Eventually.HoldsAsync(async () => await OnStoreAsync(_ => _api.Node.Hub.WatchersBehind) == 1);
        for (var turn = 0; turn < 3; turn++)
        {
            _api.Node.SkipTime(new WatchLimits().StallMax);
            await OnStoreAsync(static _ => true);
        }
        Assert.Equal(Keys, (await watch.NextAsync()).Events.Count);
        Assert.Equal(Text("k9"), Assert.Single((await watch.NextAsync()).Events).Kv.Key);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_range_of_very_many_keys_waits_until_its_list_of_versions_has_room()
    {
        const int Many = 140_000; // Their list takes most of the budget.
        await OnStoreAsync(static store =>
        {
            var command = new ArrayBufferWriter<byte>();
            for (var key = 0; key < Many; key++, command.ResetWrittenCount())
            {
                var writer = new CommandWriter(command);
                writer.Begin();
                writer.Put(new PutOperation { Key = Text($"m{key}").Span });
                store.Apply(Slot.Zero, command.WrittenSpan, wantOutcome: false);
            }
            return true;
        });
        var request = new RangeRequest { Key = Text("m"), RangeEnd = Text("n") };
        var answers = await Task.WhenAll(
            Enumerable.Range(0, 3).Select(_ => _api.Client.CallAsync(Kv + "Range", request, RangeResponse.Parser)));
        Assert.All(answers, answer => Assert.Equal(Many, answer.Kvs.Count));
    }

    [Fact]
    public void Windows_of_any_length_add_up_to_the_message()
    {
        var expected = new PutRequest { Key = Text("key"), Value = Text(new string('v', 200)), Lease = -1 };
        for (var length = 1; length <= expected.CalculateSize(); length++)
        {
            List<byte> bytes = [];
            for (var isCut = true; isCut;)
            {
                var room = new byte[length];
                var window = new ProtobufWindow(room, bytes.Count);
                window.Field(1, expected.Key.Span);
                window.Field(2, expected.Value.Span);
                window.Field(3, expected.Lease);
                bytes.AddRange(room[..window.Length]);
                isCut = window.IsCut;
            }
            Assert.Equal(expected.ToByteArray(), bytes.ToArray());
        }
    }

    private static ByteString Text(string text) => ByteString.CopyFromUtf8(text);

    private static RangeRequest All() => new() { Key = Text("k"), RangeEnd = Text("l") };

    private static DeleteRangeRequest Deletion(string from = "k", string end = "l") =>
        new() { Key = Text(from), RangeEnd = Text(end), PrevKv = true };

    private static void AssertValues(
        IEnumerable<ByteString> expected, IEnumerable<Synod.Protocol.Etcd.KeyValue> keys) =>
        Assert.True(expected.SequenceEqual(keys.Select(static key => key.Value)), "The values differ.");

    private async Task<T> OnStoreAsync<T>(Func<OrderedStore, T> action) =>
        (await _api.Node.ReadAsync(Caller.Anonymous, false, static (_, _) => true, action)).Value;

    private async Task DeleteAndCompactAsync()
    {
        var deletion = new DeleteRangeRequest { Key = Text("k"), RangeEnd = Text("l") };
        await _api.Client.CallAsync(Kv + "DeleteRange", deletion, DeleteRangeResponse.Parser);
        var revision = (await _api.Client.PutAsync("z", "")).Header.Revision;
        await _api.Client.CallAsync(
            Kv + "Compact", new CompactionRequest { Revision = revision }, CompactionResponse.Parser);
    }

    private async Task AssertNothingIsHeldAsync()
    {
        await DeleteAndCompactAsync();
        await Eventually.HoldsAsync(() => OnStoreAsync(static store =>
        {
            store.Holds.RevokeUnused();
            store.Reclaim(int.MaxValue);
            return !store.HasWaste;
        }));
    }

    private async Task<GrpcDuplex> WatchAsync(Action<WatchCreateRequest> adjust)
    {
        var watch = await _api.Client.OpenAsync("/etcdserverpb.Watch/Watch");
        await watch.SendAsync(WatchStreamTests.CreateOf("k", "l", create =>
        {
            create.PrevKv = true;
            adjust(create);
        }));
        Assert.True((await watch.NextAsync()).Created);
        return watch;
    }
}
