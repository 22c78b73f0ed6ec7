using System.Text.Json.Serialization;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Synod.Contracts.Typed;
using Synod.DependencyInjection;
using Synod.Simulation.Worlds;

namespace Synod.Embedding.Tests.Versions;

public sealed partial class ContractClusterTests
{
    private const string Name = "lockers";
    private const string Remedy = "RowUpgrade.Remove(\"Holder\")";

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_refused_deployment_harms_no_instance_and_rolls_back()
    {
        Action<SynodNodeOptions> released = static options => options.AddStateMachine<Station>(Name);
        var version = released;
        await using var cluster = await SynodTestCluster.StartAsync(3, options => version(options));
        await At(0).ExecuteAsync(new Rent("a", 1));

        version = static options => options.AddStateMachine<ForgetfulStation>(Name);
        await cluster.RestartAsync(0);
        await UntilHealthAsync(0, HealthStatus.Unhealthy, Remedy);
        var refusal = await Assert.ThrowsAsync<StateFormatException>(
            async () => await cluster.Nodes[0].StateMachine<ForgetfulStation>(Name).ExecuteAsync(new Clear("a")));
        Assert.Contains(Remedy, refusal.Message, StringComparison.Ordinal);
        await At(1).ExecuteAsync(new Rent("b", 2));
        await UntilHealthAsync(1, HealthStatus.Healthy);

        version = released;
        await cluster.RestartAsync(0);
        await At(0).ExecuteAsync(new Rent("c", 3));
        await UntilHealthAsync(0, HealthStatus.Healthy);

        await Task.WhenAll(cluster.StopAsync(1), cluster.StopAsync(2));
        await cluster.RestartAsync(0);
        await Waiting.UntilAsync(() => Task.FromResult(cluster.Nodes[0].States[Name].Requests.Replica is not null));
        Assert.Equal(new("a", new(1)), await At(0).ReadLocalAsync(static s => s.ByDoor.Find(1).Values.Single()));

        Replicated<Station> At(int node) => cluster.Nodes[node].StateMachine<Station>(Name);

        Task UntilHealthAsync(int node, HealthStatus status, string part = "") => Waiting.UntilAsync(async () =>
            await new NodeHealthCheck(cluster.Nodes[node])
                .CheckHealthAsync(new() { Registration = new("", _ => null!, null, null) }) is var result
            && result.Status == status && $"{result.Description}".Contains(part));
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Simulated_nodes_with_faults_keep_the_catalog_and_an_inner_index()
    {
        var run = StateMachineSimulation.Run<Station>(1, static n => new Rent($"{n}", n % 5));

        Assert.Empty(run.Violations);
        Assert.All(run.States, static state =>
            Assert.Equal([0, 1, 2, 3, 4], state.ByDoor.Range(0, 9).Values.Select(static each => each.Door.Number)));
    }

    [Fact]
    public void A_line_with_a_misspelt_state_is_not_skipped()
    {
        var path = Path.GetTempFileName();
        try
        {
            File.WriteAllText(path, """
                {"state":"lockers","table":"lockers","key":"a","value":{"Holder":"a","Door":{"Number":1,"Floor":0}}}
                {"state":"shop","table":"stock","key":"tea","value":1}
                {"state":"lokers","table":"lockers","key":"b","value":{"Holder":"b","Door":{"Number":2,"Floor":0}}}
                """);

            var refusal = Assert.Throws<StateFormatException>(() => TestState.Open<Station>(path, Name));

            Assert.Matches("line 3.*lokers", refusal.Message);
            Assert.Equal(["a"], TestState.Open<Station>(path, Name, "lokers").State.Lockers.Keys);
        }
        finally
        {
            File.Delete(path);
        }
    }

    internal sealed record Door(int Number, int Floor = 0) : OpenRecord;

    internal sealed record Locker(string Holder, Door Door) : OpenRecord;

    internal sealed record AnonymousLocker(Door Door) : OpenRecord;

    internal sealed class Station() : ContractState(StationJson.Default)
    {
        public Table<Locker> Lockers => Table<Locker>("lockers");

        public TableIndex<Locker> ByDoor => Lockers.UniqueIndex("Door.Number");
    }

    internal sealed class ForgetfulStation() : ContractState(StationJson.Default)
    {
        public Table<AnonymousLocker> Lockers => Table<AnonymousLocker>("lockers");
    }

    internal sealed record Rent(string Holder, int Door) : ICommand<Station, bool>
    {
        public bool Apply(Station state) => state.Lockers.TryAdd(Holder, new(Holder, new(Door)));
    }

    internal sealed record Clear(string Holder) : ICommand<ForgetfulStation, bool>
    {
        public bool Apply(ForgetfulStation state) => state.Lockers.Remove(Holder);
    }

    [JsonSerializable(typeof(Locker)), JsonSerializable(typeof(AnonymousLocker))]
    [JsonSerializable(typeof(Rent)), JsonSerializable(typeof(Clear))]
    internal sealed partial class StationJson : JsonSerializerContext;
}
