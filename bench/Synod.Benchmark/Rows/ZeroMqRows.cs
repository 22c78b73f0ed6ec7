using Synod.Benchmark.Clients;
using Synod.Benchmark.Running;
using Synod.Benchmark.Servers;
using static Synod.Benchmark.Clients.ZeroMqSocket;
using static Synod.Benchmark.Rows.Content;
using ZeroMqRow = Synod.Benchmark.Running.Row<Synod.Benchmark.Clients.ZeroMqSocket>;

namespace Synod.Benchmark.Rows;

/// <summary>The peer does the same work through etcd's API.</summary>
internal static class ZeroMqRows
{
    // An answer to a read has a revision and a further key, and then three frames for each key.
    private const int FirstKey = Result + 2;

    public static Suite Suite { get; } = new("zeromq", SynodServers.ForZeroMq, [Peer.Etcd],
    [
        new ZeroMqRow("put", static (socket, _) => socket.CallAsync("put", $"put/{Any()}", Fresh()))
        { ForPeer = EtcdRows.PutSmall },
        new ZeroMqRow("get", static async (socket, _) =>
        {
            var number = Any();
            Expect.Same(Stored(number), (await socket.CallAsync("get", $"get/{number:D4}"))[FirstKey + 1]);
        }) { Data = FillAsync, ForPeer = EtcdRows.GetSmall },
        new ZeroMqRow("list of 100 keys", static async (socket, _) =>
            Expect.Equal(FirstKey + 300, (await socket.CallAsync("list", "get/00")).Count))
        { Data = FillAsync, ForPeer = EtcdRows.List },
        new ZeroMqRow("cas", static async (socket, me) =>
            me.Version = NumberOf((await socket.CallAsync("cas", me.Key, me.Version, Fresh()))[Result]))
        { ForPeer = EtcdRows.CompareAndSet },
        new ZeroMqRow("txn of 100 puts", static (socket, me) =>
            PutHundredAsync(socket, key => $"{me.Key}/{key}", static _ => Fresh()))
        { ForPeer = EtcdRows.Transaction },
        new ZeroMqRow("lock and unlock", static async (socket, me) =>
        {
            await socket.CallAsync("lock", me.Key, me.Version);
            Expect.Equal(1, NumberOf((await socket.CallAsync("unlock", me.Key, me.Version))[Result + 1]));
        })
        {
            Begin = static async (socket, me) => me.Version = NumberOf((await socket.CallAsync("grant", 3600))[Result]),
            ForPeer = EtcdRows.Lock,
        },
        new ZeroMqRow("put with a subscriber", static async (socket, me) =>
        {
            var value = Fresh();
            await socket.CallAsync("put", $"{me.Key}/", value);
            Expect.Same(value, await ((ZeroMqSocket)me.State!).ReadChangeAsync());
        }) { Begin = static async (socket, me) =>
            me.State = await socket.SubscribeAsync($"{me.Key}/"), ForPeer = EtcdRows.Watch },
        new ZeroMqRow("put of 100 kB", static (socket, me) => socket.CallAsync("put", me.Key, Fresh(Large)))
        { ForPeer = EtcdRows.PutLarge },
        new ZeroMqRow("get of 100 kB", static async (socket, me) =>
            Expect.Same(Stored(me.Number, Large), (await socket.CallAsync("get", me.Key))[FirstKey + 1]))
        { Begin = static (socket, me) =>
            socket.CallAsync("put", me.Key, Stored(me.Number, Large)), ForPeer = EtcdRows.GetLarge },
    ]);

    private static async Task FillAsync(ZeroMqSocket socket)
    {
        for (var first = 0; first < Many; first += 100)
        {
            await PutHundredAsync(socket, key => $"get/{first + key:D4}", key => Stored(first + key));
        }
    }

    private static async Task PutHundredAsync(ZeroMqSocket socket, Func<int, Word> keyOf, Func<int, Word> valueOf) =>
        await socket.CallAsync(
            "txn", [.. Enumerable.Range(0, 100).SelectMany(key => new[] { "put", keyOf(key), valueOf(key), "" })]);
}
