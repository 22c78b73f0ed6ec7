using Synod.Benchmark.Clients;
using Synod.Benchmark.Running;
using Synod.Benchmark.Servers;
using static Synod.Benchmark.Rows.Content;
using NodeRow = Synod.Benchmark.Running.Row<Synod.Benchmark.Clients.EmbeddedClient>;

namespace Synod.Benchmark.Rows;

/// <summary>The calls of an application that has a node inside. The peer does the same work as a server.</summary>
internal static class EmbeddedRows
{
    private const int SeatsPerCommand = 100;

    public static Suite Keys { get; } = new("embedded", Application.Start, [Peer.Etcd],
    [
        .. ClientRows.Of<EmbeddedClient>(static embedded => embedded.Node.Client)
            .Zip(ClientRows.Suite.Rows, static (row, remote) =>
                row with { Name = $"keys: {row.Name}", ForPeer = remote }),
        new NodeRow("typed state: command", static async (embedded, me) =>
            Expect.Equal(me.Done + 1, await embedded.Hall.ExecuteAsync(new Book(me.Key, 1))))
        { ForPeer = EtcdRows.CompareAndSet },
        new NodeRow("typed state: command on 100 rows", static async (embedded, me) =>
            Expect.Equal(me.Done + 1, await embedded.Hall.ExecuteAsync(new Book(me.Key, SeatsPerCommand))))
        { ForPeer = EtcdRows.Transaction },
        new NodeRow("typed state: read of a row", static async (embedded, _) =>
            Expect.Equal(1, await embedded.Hall.ReadAsync(static hall =>
                hall.Seats[$"{Any(100)}/{Any(SeatsPerCommand)}"].Bookings)))
        { Data = FillHallAsync, ForPeer = EtcdRows.GetSmall },
        new NodeRow("typed state: 100 rows by an index", static async (embedded, _) =>
            Expect.Equal(SeatsPerCommand, await embedded.Hall.ReadAsync(static hall =>
                hall.ByCustomer.Find($"{Any(100)}").Sum(static seat => seat.Value.Bookings))))
        { Data = FillHallAsync, ForPeer = EtcdRows.List },
    ])
    { IsEmbedded = true };

    public static Suite Registers { get; } = new("embedded", Application.Start, [Peer.Redis],
    [
        new NodeRow("registers: PutAsync", static (embedded, _) =>
            embedded.Node.Registers.PutAsync($"put/{Any()}", Fresh()))
        { ForPeer = RedisRows.Set },
        new NodeRow("registers: GetAsync", static async (embedded, _) =>
        {
            var number = Any();
            Expect.Same(Stored(number), (await embedded.Node.Registers.GetAsync($"get/{number}"))!.Value.Bytes);
        })
        {
            Data = static embedded =>
                FillAsync(Many, number => embedded.Node.Registers.PutAsync($"get/{number}", Stored(number))),
            ForPeer = RedisRows.Get,
        },
        new NodeRow("registers: UpdateAsync of one key", static async (embedded, _) =>
            Expect.That(
                await embedded.Node.Registers.UpdateAsync("hot", static count =>
                    count + 1, HallJson.Default.Int64) > 0))
        { ForPeer = RedisRows.Count },
        new NodeRow("registers: lock and release", static async (embedded, me) =>
            await (await embedded.Node.Registers.Locks.AcquireAsync(me.Key)).DisposeAsync())
        { ForPeer = RedisRows.Lock },
        new NodeRow("registers: PutAsync of 100 kB", static (embedded, me) =>
            embedded.Node.Registers.PutAsync(me.Key, Fresh(Large)))
        { ForPeer = RedisRows.SetLarge },
    ])
    { IsEmbedded = true };

    private static Task FillHallAsync(EmbeddedClient embedded) =>
        FillAsync(Many / SeatsPerCommand, customer =>
            embedded.Hall.ExecuteAsync(new Book($"{customer}", SeatsPerCommand)));
}
