using Synod.Benchmark.Clients;
using Synod.Benchmark.Running;
using Synod.Benchmark.Servers;
using Synod.Client;
using static Synod.Benchmark.Rows.Content;

namespace Synod.Benchmark.Rows;

/// <summary>The calls of <see cref="SynodClient"/>. The same client calls etcd.</summary>
internal static class ClientRows
{
    public static Suite Suite { get; } =
        new("SynodClient", SynodServers.ForEtcd, [Peer.Etcd], [.. Of<LibraryClient>(static library => library.Client)]);

    /// <summary>The rows for a client that is connected to a server, or lives inside a node.</summary>
    public static IEnumerable<Row> Of<T>(Func<T, SynodClient> clientOf)
        where T : IClient<T>
    {
        Func<T, Task> fill = owner =>
            FillAsync(Many, number => clientOf(owner).Keys.PutAsync($"get/{number:D4}", Stored(number)));
        Row[] rows =
        [
            RowOf("PutAsync", static (client, _) => client.Keys.PutAsync($"put/{Any()}", Fresh())),
            RowOf("GetAsync", static async (client, _) =>
            {
                var number = Any();
                Expect.Same(Stored(number), (await client.Keys.GetAsync($"get/{number:D4}"))!.Value.Bytes);
            }) with { Data = fill },
            RowOf("ListAsync of 100 keys", static async (client, _) =>
                Expect.Equal(100, (await client.Keys.ListAsync(KeyRange.Prefix("get/00"))).Entries.Count))
                with { Data = fill },
            RowOf("CompareAndSetAsync", static async (client, me) =>
                me.Version = (await client.Keys.CompareAndSetAsync(me.Key, me.Version, Fresh())).EnsureDone().Revision),
            RowOf("lock and release", static async (client, me) =>
                await (await client.Locks.AcquireAsync(me.Key)).DisposeAsync()),
            RowOf("PutAsync of 100 kB", static (client, me) => client.Keys.PutAsync(me.Key, Fresh(Large))),
        ];
        return rows;

        Row<T> RowOf(string name, Func<SynodClient, Caller, Task> operation) =>
            new(name, (owner, me) => operation(clientOf(owner), me)) { Connections = 3 };
    }
}
