using System.Buffers;
using System.Text;
using Google.Protobuf;
using Synod.Hosting.Serving;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.Paxos;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Tests;

/// <summary>The long ranges of a transaction are read after it, in slices, while other commands are applied.</summary>
public sealed class SlicedTxnTests
{
    private const int Keys = 6000;
    private const string Txn = "/etcdserverpb.KV/Txn";

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("all sorted page count old nested", 6)]
    [InlineData("all put nested old page", 4)]
    [InlineData("delete old all", 2)]
    [InlineData("put all old delete sorted", 2)]
    public async Task The_answer_is_the_one_without_slices(string operations, int slicesMin)
    {
        var request = new TxnRequest { Success = { operations.Split(' ').Select(OperationOf) } };
        await using RunningApi whole = await OpenAsync(), sliced = await OpenAsync();
        var slices = 0;
        sliced.Node.BeforeSlice = store => Disturb(store, ++slices);
        Assert.Equal(
            await whole.Client.CallAsync(Txn, request, TxnResponse.Parser),
            await sliced.Client.CallAsync(Txn, request, TxnResponse.Parser));
        Assert.InRange(slices, slicesMin, 4 * slicesMin);
    }

    [Fact]
    public async Task Random_transactions_have_the_answers_without_slices_and_release_their_holds()
    {
        var (random, slices, puts) = (new Random(1), 0, 0);
        await using RunningApi whole = await OpenAsync(), sliced = await OpenAsync();
        sliced.Node.BeforeSlice = _ => slices++;
        for (var round = 0; round < 20; round++)
        {
            var request = TxnOf(depth: 0);
            Assert.Equal(
                await whole.Client.CallAsync(Txn, request, TxnResponse.Parser),
                await sliced.Client.CallAsync(Txn, request, TxnResponse.Parser));
        }
        Assert.InRange(slices, 10, int.MaxValue);
        Assert.Equal(new NodeAnswer<bool>(false, null), await sliced.Node.ReadAsync(
            Engine.Requests.Caller.Anonymous, false, static (_, _) => true, static store =>
            {
                store.Holds.RevokeUnused();
                Disturb(store, 1);
                return store.HasWaste;
            }));

        TxnRequest TxnOf(int depth) => new()
        {
            Compare = { new Compare { Key = Text("k1001"), Version = random.Next(2) } },
            Success = { Enumerable.Range(0, random.Next(5)).Select(_ => Next(depth)).ToList() },
            Failure = { Enumerable.Range(0, random.Next(5)).Select(_ => Next(depth)).ToList() },
        };

        RequestOp Next(int depth) => random.Next(depth < 2 ? 7 : 6) switch
        {
            0 => new() { RequestPut = new() { Key = Text($"k{2000 + ++puts}"), Value = Text("new"), PrevKv = true } },
            1 => new() { RequestDeleteRange = new() { Key = Text($"k{5000 + ++puts}"), PrevKv = true } },
            6 => new() { RequestTxn = TxnOf(depth + 1) },
            _ => new()
            {
                RequestRange = new()
                {
                    Key = Text($"k{random.Next(1, 3)}"),
                    RangeEnd = Text(random.Next(3) == 0 ? "k21" : "l"),
                    Limit = random.Next(4) == 0 ? 0 : random.Next(1, 50),
                    Revision = random.Next(3) == 0 ? random.Next(Keys - 2000, Keys) : 0,
                    SortTarget = (RangeRequest.Types.SortTarget)(random.Next(2) * random.Next(5)),
                    SortOrder = (RangeRequest.Types.SortOrder)random.Next(3),
                    KeysOnly = random.Next(3) == 0,
                    CountOnly = random.Next(5) == 0,
                    MinModRevision = random.Next(4) == 0 ? random.Next(Keys) : 0,
                },
            },
        };
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("all point old count nested", false)]
    [InlineData("point page", false)]
    [InlineData("point", true)]
    [InlineData("future", false)]
    public async Task Long_comparisons_run_in_slices_at_the_revision_of_the_first(string operations, bool fails)
    {
        var (from, to, less) = (Text("k"), Text("l"), Compare.Types.CompareResult.Less);
        var unchanged = new Compare { Key = from, RangeEnd = to, Version = 1 };
        var end = fails ? Keys : Keys + 2;
        var inner = new TxnRequest
        {
            Compare =
            {
                new Compare { Key = Text("k1001"), Version = 1 },
                new Compare { Key = Text("m"), RangeEnd = Text("n"), Version = 0 },
                new Compare(unchanged) { Target = Compare.Types.CompareTarget.Value, Result = less, Value = to },
                new Compare(unchanged) { Target = Compare.Types.CompareTarget.Mod, Result = less, ModRevision = end },
            },
            Success = { operations.Split(' ').Select(OperationOf) },
        };
        var request = new TxnRequest
        {
            Compare = { Enumerable.Repeat(unchanged, 6) },
            Success = { new RequestOp { RequestTxn = inner }, OperationOf("point") },
        };
        await using RunningApi whole = await OpenAsync(), sliced = await OpenAsync();
        var slices = 0;
        sliced.Node.BeforeSlice = store =>
        {
            Apply(store, writer => writer.Put(new PutOperation { Key = KeyOf(Keys - 1), Value = "m"u8 }));
            Apply(store, writer => writer.Put(new PutOperation { Key = "m"u8 }));
            Disturb(store, ++slices);
        };
        if (operations == "future")
        {
            Assert.Equal(await whole.Client.FailAsync(Txn, request), await sliced.Client.FailAsync(Txn, request));
        }
        else
        {
            var expected = await whole.Client.CallAsync(Txn, request, TxnResponse.Parser);
            Assert.Equal(!fails, expected.Responses[0].ResponseTxn.Succeeded);
            Assert.Equal(expected, await sliced.Client.CallAsync(Txn, request, TxnResponse.Parser));
        }
        Assert.InRange(slices, 4, 30);
        Assert.Equal(new NodeAnswer<bool>(false, null), await sliced.Node.ReadAsync(
            Engine.Requests.Caller.Anonymous, false, static (_, _) => true, static store =>
            {
                store.Holds.RevokeUnused();
                store.Reclaim(int.MaxValue);
                return store.HasWaste;
            }));
    }

    [Fact]
    public async Task Without_their_versions_the_comparisons_begin_again()
    {
        await using var api = await OpenAsync();
        api.Node.BeforeSlice = store =>
        {
            api.Node.BeforeSlice = static _ => { };
            Disturb(store, 1);
            store.Holds.RevokeCompacted();
        };
        var unchanged = new Compare { Key = Text("k"), RangeEnd = Text("l"), Version = 1 };
        var request = new TxnRequest { Success = { OperationOf("point") } };
        request.Compare.AddRange([unchanged, unchanged, unchanged]);
        var read = await api.Client.CallAsync(Txn, request, TxnResponse.Parser);
        Assert.Equal((Keys + 2L, 0L), (read.Header.Revision, read.Responses[0].ResponseRange.Count));
    }

    [Fact]
    public async Task Without_its_versions_a_read_begins_again_and_a_write_is_done_without_an_answer()
    {
        await using var api = await OpenAsync();
        var slices = 0;
        api.Node.BeforeSlice = store =>
        {
            if (++slices is 1 or 3)
            {
                Disturb(store, slices);
                store.Holds.RevokeCompacted();
            }
        };
        var read = await api.Client.CallAsync(
            Txn, new TxnRequest { Success = { OperationOf("all") } }, TxnResponse.Parser);
        Assert.Equal(Keys - 1, read.Responses[0].ResponseRange.Kvs.Count);
        var write = new TxnRequest { Success = { OperationOf("put"), OperationOf("all") } };
        var (ending, _) = await api.Client.SendAsync(Txn, GrpcClient.Frame(write.ToByteArray()));
        Assert.Equal((int)Protocol.EtcdErrors.DoneWithoutAnswer.Code, ending.Code);
    }

    private static RequestOp OperationOf(string name)
    {
        var range = new RangeRequest { Key = Text("k"), RangeEnd = Text("l") };
        (range.Limit, range.Revision, range.CountOnly) =
            (name is "page" or "count" ? 10 : 0, name is "old" or "count" ? Keys - 500 : 0, name == "count");
        range.SortTarget = name == "sorted" ? RangeRequest.Types.SortTarget.Value : default;
        return name switch
        {
            "put" => new() { RequestPut = new() { Key = Text("k1100"), Value = Text("new"), PrevKv = true } },
            "delete" => new() { RequestDeleteRange = new() { Key = Text("k2"), RangeEnd = Text("k3"), PrevKv = true } },
            "point" => new() { RequestRange = new() { Key = Text("k1001") } },
            "future" => new() { RequestRange = new() { Key = Text("k1001"), Revision = Keys + 2 } },
            "nested" => new() { RequestTxn = new() { Success = { OperationOf("all") } } },
            _ => new() { RequestRange = range },
        };
    }

    private static ByteString Text(string text) => ByteString.CopyFromUtf8(text);

    private static byte[] KeyOf(int key) => Encoding.ASCII.GetBytes($"k{1000 + key}");

    private static async Task<RunningApi> OpenAsync()
    {
        var api = await RunningApi.OpenAsync();
        await api.Node.ReadAsync(Engine.Requests.Caller.Anonymous, false, static (_, _) => true, static store =>
        {
            for (var key = 0; key < Keys; key++)
            {
                Apply(store, writer => writer.Put(new PutOperation { Key = KeyOf(key), Value = KeyOf(Keys - key) }));
            }
            return true;
        });
        return api;
    }

    /// <summary>Deletes a key, and frees all versions that no hold keeps.</summary>
    private static void Disturb(OrderedStore store, int key)
    {
        Apply(store, writer => writer.DeleteRange(new DeleteOperation { Key = KeyOf(key) }));
        Apply(store, writer => writer.Compact(store.CurrentRevision));
        store.Reclaim(int.MaxValue);
    }

    private static void Apply(OrderedStore store, Action<CommandWriter> write)
    {
        var command = new ArrayBufferWriter<byte>();
        var writer = new CommandWriter(command);
        writer.Begin();
        write(writer);
        store.Apply(Slot.Zero, command.WrittenSpan, wantOutcome: false);
    }
}
