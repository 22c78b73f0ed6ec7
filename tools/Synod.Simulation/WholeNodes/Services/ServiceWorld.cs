using Synod.Engine.Lifecycle;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.WholeNodes.Services;

/// <summary>
/// Whole nodes that also serve transactions and relayed messages, and whose metrics and logs are read. Their disks and
/// actors fail, or the careless operator works.
/// </summary>
internal sealed class ServiceWorld : IDisposable
{
    private const int Steps = 3;

    private readonly ulong _seed;
    private readonly Chance _chance;
    private readonly Monitoring _monitoring;
    private readonly List<string> _done = [];

    public ServiceWorld(ulong seed)
    {
        (_seed, _chance, World) = (seed, new Chance(seed ^ 0x5E41), new NodeWorld(seed));
        World.Network.KeptMax = 0; // The relay relies on the order within a connection.
        Tools = new OperatorTools(World, _chance.Fork());
        (Transfers, Publishers) = (new Transfers(World, _chance.Fork()), new Publishers(World, _chance.Fork()));
        _monitoring = new Monitoring(World, Transfers);
        _monitoring.Start();
        Transfers.Start();
        Publishers.Start();
    }

    public NodeWorld World { get; }

    public OperatorTools Tools { get; }

    public Transfers Transfers { get; }

    public Publishers Publishers { get; }

    public string Plan => string.Join(", ", _done) + World.Plan;

    /// <summary>Founds three members with all stores, and runs a script.</summary>
    public void Run(Func<Task> script) => World.Run(async () =>
    {
        World.Options.Founders = 3;
        World.Stores.AddRange(NodeWorld.OtherStores);
        World.Stores.Prepend(StoreName.Keys).ToList().ForEach(World.Clients.Start);
        await Tools.FoundAsync();
        await Tools.ProgressAsync();
        await script();
    });

    /// <summary>Consecutive seeds begin with different breakdowns, so that few seeds cover all of them.</summary>
    public void RunBreakdowns() => Run(async () =>
    {
        var all = new Breakdowns(World, Tools, _chance.Fork()).All;
        World.Routines.Start(Tools.Accidents.RunAsync);
        for (var step = 0; step < Steps; step++)
        {
            var next = step == 0 ? all[(int)(_seed % (ulong)all.Count)] : _chance.Pick(all);
            _done.Add(next.Method.Name[..^"Async".Length]);
            World.Scheduler.Say($"breakdown: {_done[^1]}");
            Tools.Accidents.AreOn = _chance.OneIn(3);
            await next(_chance.Pick(Tools.Members));
            await Tools.CalmAsync();
            await Tools.ProgressAsync();
            Tools.Members.ForEach(static member => member.Disk.IsSuspect = false);
        }
        await AuditAsync();
    });

    public void Dispose() => _monitoring.Dispose();

    private async Task AuditAsync()
    {
        await Tools.RestClientsAsync();
        var member = _chance.Pick(Tools.Members);
        await Tools.AuditAsync(member);
        await Tools.RetryAsync("the accounts cannot be read", () => Transfers.AuditAsync(member, World.Scheduler.Now));
        await Tools.UntilAsync(static () => "the metrics show no full strength", () => Tools.Members.TrueForAll(
            static each => each.IsReady && Monitoring.Scrape(each.Process!) is var shown
                && (shown["synod_node_ready"], shown["synod_node_failures_tolerated"]) == (1, 1)
                && (shown["synod_journals_damaged"], shown["synod.blobs.chunks.missing"]) == (0, 0)));
    }
}
