using Google.Protobuf;
using Synod.Client;
using Synod.Client.Etcd;
using Synod.Protocol.Etcd;

namespace Synod.EndToEnd.Tests.Overload;

/// <summary>
/// The worst request of each API is served in slices, ends at a limit, or is one step that costs no other client its
/// session. The tests count requests, and read no clock.
/// </summary>
[Trait("Category", "Long")]
public sealed class WorstRequestTests(ITestOutputHelper output) : IDisposable
{
    private const int Keys = 128_000;
    private const int KeysPerTransaction = 128;
    private const int Ephemerals = 60_000;
    private const int EphemeralsPerMulti = 5_000;

    private static readonly KeyRange s_all = KeyRange.Prefix("z0");

    private readonly CancellationTokenSource _patience = new(3 * TestCluster.Patience);

    private CancellationToken Ends => _patience.Token;

    public void Dispose() => _patience.Dispose();

    [Fact]
    [Checklist("30")]
    public async Task Writes_pass_a_sort_of_all_keys_and_a_list_of_ZeroMQ_ends_with_its_page()
    {
        await using var node = await LoadedNode.StartAsync(output);
        using var client = node.PatientClient();
        await Parallel.ForAsync(0, Keys / KeysPerTransaction, async (number, _) =>
        {
            var puts = Enumerable.Range(number * KeysPerTransaction, KeysPerTransaction).Select(
                static key => new RequestOp { RequestPut = TestCluster.Put(KeyOf(key), $"{Keys - key:d6}") });
            await TxnAsync(client, new TxnRequest { Success = { puts } });
        });
        await TestCluster.WaitAsync("ten writes pass one sort", async () => await WriteDuringSortAsync(client) >= 10);

        var zeroMq = node.Ports.OfType<ZeroMqPort>().Single();
        Assert.Null(await PortClient.RunAsync(zeroMq, [zeroMq.List(nextKey: KeyOf(1_000))], Ends));

        var every = new Compare { Key = s_all.Key, RangeEnd = s_all.RangeEnd };
        every.Result = Compare.Types.CompareResult.Greater;
        var delete = new RequestOp { RequestDeleteRange = new() { Key = s_all.Key, RangeEnd = s_all.RangeEnd } };
        var heavy = new TxnRequest { Compare = { Enumerable.Repeat(every, 100) }, Success = { delete } };
        var refusal = await Assert.ThrowsAsync<EtcdException>(() => TxnAsync(client, heavy));
        Assert.Contains("too many keys", refusal.Message, StringComparison.Ordinal);
        var deleted = await TxnAsync(client, new TxnRequest { Compare = { every }, Success = { delete } });
        Assert.Equal(Keys, deleted.Responses[0].ResponseDeleteRange.Deleted);
    }

    [Fact]
    [Checklist("30")]
    public async Task A_large_session_of_ZooKeeper_ends_and_another_one_goes_on()
    {
        await using var node = await LoadedNode.StartAsync(output);
        var port = node.Ports.OfType<ZooKeeperPort>().Single();
        using PortClient large = new(port), other = new(port);
        Assert.Null(await other.BeginAsync([ZooKeeperPort.CreateEphemerals(-1, 1)], default, Ends));
        Assert.Null(await large.BeginAsync(
            [.. Enumerable.Range(0, Ephemerals / EphemeralsPerMulti).Select(
                static i => ZooKeeperPort.CreateEphemerals(i * EphemeralsPerMulti, EphemeralsPerMulti))],
            default, Ends));
        Assert.Null(await large.ContinueAsync([ZooKeeperPort.CloseSession], Ends));
        Assert.Null(await other.ContinueAsync([.. port.Delete(-1), ZooKeeperPort.CreateEphemerals(1, 1)], Ends));
    }

    [Fact]
    [Checklist("30")]
    public async Task A_script_of_Redis_ends_at_its_limit_and_a_large_commit_of_ZODB_ends_no_other_transaction()
    {
        await using var node = await LoadedNode.StartAsync(output);
        var search = RedisPort.Script("return string.find(string.rep('a', 160), '.-.-.-.-x')", "$-1");
        Assert.Contains(
            "steps of work", await PortClient.RunAsync(node.Ports.OfType<RedisPort>().Single(), [search], Ends),
            StringComparison.Ordinal);

        var zeo = node.Ports.OfType<ZeoPort>().Single();
        using var other = new PortClient(zeo);
        var small = zeo.Write(1, 100);
        Assert.Null(await other.BeginAsync(small[..1], default, Ends));
        Assert.Null(await PortClient.RunAsync(zeo, ZeoPort.Write(2, 1, objects: 50_000), Ends));
        Assert.Null(await other.ContinueAsync([small[1], zeo.Read(1)], Ends));
    }

    private static string KeyOf(int key) => $"z0{key:d6}";

    private Task<TxnResponse> TxnAsync(EtcdClient client, TxnRequest request) =>
        client.CallAnyAsync((calls, options) => new KV.KVClient(calls).TxnAsync(request, options), true, Ends);

    /// <summary>Returns how many writes began after the revision of a sort, and ended before its answer.</summary>
    private async Task<int> WriteDuringSortAsync(EtcdClient client)
    {
        const int Limit = 20_000;
        var sort = client.RangeAsync(
            new RangeRequest
            {
                Key = s_all.Key,
                RangeEnd = s_all.RangeEnd,
                SortTarget = RangeRequest.Types.SortTarget.Value,
                Limit = Limit,
                KeysOnly = true,
            },
            Ends);
        List<long> revisions = [];
        while (!sort.IsCompleted)
        {
            var put = await client.PutAsync(TestCluster.Put(KeyOf(Keys - 1), "000001"), Ends);
            revisions.Add(put.Header.Revision);
        }
        var sorted = await sort;
        Assert.Equal(
            Enumerable.Range(1, Limit).Select(static i => ByteString.CopyFromUtf8(KeyOf(Keys - i))),
            sorted.Kvs.Select(static pair => pair.Key));
        Assert.InRange(sorted.Kvs[0].ModRevision, 0, sorted.Header.Revision);
        return revisions.Count(revision => revision > sorted.Header.Revision) - 1;
    }
}
