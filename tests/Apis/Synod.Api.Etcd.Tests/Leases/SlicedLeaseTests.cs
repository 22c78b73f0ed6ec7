using System.Text;
using Synod.Hosting.Serving;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Reads;
using Synod.Paxos;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Tests;

/// <summary>Long lists of leases and of their keys are sorted in slices, while other commands are applied.</summary>
public sealed class SlicedLeaseTests
{
    private const string Service = "/etcdserverpb.Lease/";
    private const int Slice = SliceSizes.SortedItemsDefault;

    [Theory]
    [InlineData(0, 0)]
    [InlineData(Slice, 0)]
    [InlineData(2 * Slice, 3)]
    [InlineData((2 * Slice) + 1, 5)]
    public async Task The_list_of_leases_shows_one_state_in_order(int count, int slicesExpected)
    {
        await using var api = await RunningApi.OpenAsync();
        var (random, slices) = (new Random(1), 0);
        var ids = Enumerable.Range(0, count).Select(_ => random.NextInt64(long.MinValue, long.MaxValue)).ToList();
        await ChangeAsync(api, store => ids.ForEach(id => Apply(store, writer => writer.LeaseGrant(new(id, 100)))));
        api.Node.BeforeSlice = store =>
        {
            if (++slices > 1)
            {
                Apply(store, writer => writer.LeaseRevoke(ids[slices]));
            }
        };
        var list = await api.Client.CallAsync(
            Service + "LeaseLeases", new LeaseLeasesRequest(), LeaseLeasesResponse.Parser);
        Assert.Equal(ids.Order(), list.Leases.Select(static lease => lease.ID));
        Assert.Equal(slicesExpected, slices);
    }

    [Theory]
    [InlineData(false, 5)]
    [InlineData(true, 6)]
    public async Task The_keys_of_a_lease_show_one_revision_in_order(bool revokesHold, int slicesExpected)
    {
        await using var api = await RunningApi.OpenAsync();
        var keys = Enumerable.Range(0, (2 * Slice) + 9).Select(static key => $"k{key * 7919 % 100_003}").ToList();
        await ChangeAsync(api, store =>
        {
            Apply(store, static writer => writer.LeaseGrant(new(7, 100)));
            keys.ForEach(key => Apply(store, writer => writer.Put(new() { Key = Bytes(key), Lease = 7 })));
        });
        var slices = 0;
        api.Node.BeforeSlice = store =>
        {
            if (++slices > 1)
            {
                Apply(store, writer => writer.DeleteRange(new() { Key = Bytes(keys[slices - 2]) }));
                Apply(store, static writer => writer.Put(new() { Key = "other"u8 }));
                Apply(store, writer => writer.Compact(store.CurrentRevision));
                if (revokesHold && slices == 2)
                {
                    store.Holds.RevokeCompacted();
                }
                store.Reclaim(int.MaxValue);
                Apply(store, writer => writer.Put(new() { Key = Bytes($"new{slices}") })); // It reuses freed versions.
            }
        };
        var lease = await api.Client.CallAsync(
            Service + "LeaseTimeToLive", new LeaseTimeToLiveRequest { ID = 7, Keys = true },
            LeaseTimeToLiveResponse.Parser);
        Assert.Equal(
            keys.Skip(revokesHold ? 1 : 0).Order(StringComparer.Ordinal),
            lease.Keys.Select(static key => key.ToStringUtf8()));
        Assert.Equal((keys.Count + (revokesHold ? 4L : 1L), slicesExpected), (lease.Header.Revision, slices));
        var hasWaste = true;
        await ChangeAsync(api, store =>
        {
            store.Holds.RevokeUnused();
            store.Reclaim(int.MaxValue);
            hasWaste = store.HasWaste;
        });
        Assert.False(hasWaste);
    }

    private static byte[] Bytes(string text) => Encoding.ASCII.GetBytes(text);

    private static Task<NodeAnswer<bool>> ChangeAsync(RunningApi api, Action<OrderedStore> change) =>
        api.Node.ReadAsync(Engine.Requests.Caller.Anonymous, false, static (_, _) => true, store =>
        {
            change(store);
            return true;
        });

    private static void Apply(OrderedStore store, Action<CommandWriter> write) =>
        store.Apply(Slot.Zero, CommandWriter.Create(write), wantOutcome: false);
}
