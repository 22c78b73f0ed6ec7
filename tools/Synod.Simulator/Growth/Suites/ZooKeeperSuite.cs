using Synod.Engine.Lifecycle;
using Synod.Simulation.WholeNodes;
using Synod.Simulator.Tree;
using Synod.ZooKeeper.Protocol;

namespace Synod.Simulator.Growth.Suites;

/// <summary>The requests use the node /big, or one of its many children. Each other session has a watch.</summary>
internal sealed class ZooKeeperSuite : Suite
{
    private const string Parent = "/big";
    private const int DataWatches = 2;

    private static readonly string[] None = [];
    private static readonly string[] Watched = [Parent];

    private MeteredCluster _cluster = null!;
    private ZooKeeperClient _client = null!;
    private int _children;

    public override Dimension[] Dimensions => [new("children", 400), new("sessions", 100)];

    public override StoreName[] Stores => [NodeWorld.Tree];

    private string LastChild => $"{Parent}/{_children:D6}";

    public override async Task FillAsync(MeteredCluster cluster, int[] sizes)
    {
        _cluster = cluster;
        await ConnectAsync();
        await _client.SendAsync(Call.Create(Parent));
        foreach (var creations in Enumerable.Range(0, sizes[0]).Select(_ => Call.Create(NewChild())).Chunk(100))
        {
            await _client.SendAsync(Call.Multi(creations));
        }
        await RepeatAsync(sizes[1], async i =>
        {
            var other = await ZooKeeperClient.ConnectAsync(cluster);
            await other.SendAsync(Call.Create($"/session{i}", CreateMode.Ephemeral));
            await other.SendAsync(Call.Get($"/session{i}", watch: true));
        });
    }

    public override IEnumerable<Probe> Probes() =>
    [
        new(nameof(OpCode.CreateSession), ConnectAsync),
        Of(() => Call.Create(NewChild(), CreateMode.Ephemeral)),
        Of(() => Call.Create(NewChild(), CreateMode.Sequential) with { Op = OpCode.Create2 }),
        Of(() => Call.Create(NewChild(), CreateMode.Container)),
        Of(() => Call.CreateTtl(NewChild(), ttl: 900_000)),
        Of(() => Call.Delete(LastChild), () => _client.SendAsync(Call.Create(NewChild()))),
        Of(() => Call.Set(Parent, "data")),
        Of(() => new(OpCode.SetAcl, Parent, Ace.Open, -1)),
        Of(() => Call.Multi(Call.Create(NewChild()), Call.Set(Parent, "data"))),
        new($"{OpCode.Check}, in a multi", () => _client.SendAsync(Call.Multi(new Call(OpCode.Check, Parent, -1)))),
        Of(() => Call.Exists(Parent)),
        Of(() => Call.Get(Parent, watch: true)),
        Of(() => new(OpCode.GetAcl, Parent)),
        Of(() => Call.Multi(Call.Get(Parent)) with { Op = OpCode.MultiRead }),
        Of(() => Call.Children(Parent)),
        Of(() => Call.Children(Parent) with { Op = OpCode.GetChildren2 }),
        Of(() => new(OpCode.GetAllChildrenNumber, Parent)),
        Of(() => new(OpCode.GetEphemerals, "/")),
        Of(() => new(OpCode.CheckWatches, Parent, DataWatches)),
        Of(() => new(OpCode.RemoveWatches, Parent, DataWatches), () => _client.SendAsync(Call.Get(Parent, true))),
        Of(() => new(OpCode.SetWatches, 0L, Watched, None, Watched)),
        Of(() => new(OpCode.SetWatches2, 0L, Watched, None, Watched, None, Watched)),
        Of(() => new(OpCode.AddWatch, Parent, 1)),
        Of(() => new(OpCode.Sync, Parent)),
        Of(() => new(OpCode.Ping)),
        Of(() => Call.Digest("name:password")),
        Of(() => new(OpCode.WhoAmI)),
        Of(() => new(OpCode.CloseSession), async () =>
        {
            await ConnectAsync();
            await _client.SendAsync(Call.Create(NewChild(), CreateMode.Ephemeral));
        }),
    ];

    public override Task<IEnumerable<string>> OperationsAsync() =>
        Task.FromResult(Enum.GetNames<OpCode>().Except([nameof(OpCode.Error)]));

    private Probe Of(Func<Call> call, Func<Task>? prepare = null) =>
        new($"{call().Op}", () => _client.SendAsync(call()), prepare);

    private async Task ConnectAsync() => _client = await ZooKeeperClient.ConnectAsync(_cluster);

    private string NewChild()
    {
        _children++;
        return LastChild;
    }
}
