using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Synod.Client;
using Synod.Contracts.Typed;
using Synod.DependencyInjection;
using Synod.Engine.Lifecycle;
using Synod.TypedState.Replication;

namespace Synod.Embedding.Tests;

/// <summary>Versions, queries, limits and signals of a typed state in a cluster.</summary>
[Trait("Category", "Slow")]
public sealed partial class TypedClusterTests : IAsyncLifetime
{
    private readonly string _name = $"s{Guid.NewGuid():N}"; // Listeners see the nodes of all tests.
    private Action<SynodNodeOptions> _version = null!;
    private SynodTestCluster? _cluster;

    private IReadOnlyList<SynodNode> Nodes => _cluster!.Nodes;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _cluster?.DisposeAsync() ?? ValueTask.CompletedTask;

    [Fact]
    public async Task A_watch_has_a_first_state_and_each_change_through_the_failure_of_both_other_instances()
    {
        await StartAsync<Theatre>();
        await At<Theatre>(0).RunAsync(s => (s.Tickets["a/1"], s.Tickets["b/1"]) = (new("ann", Price: 0), new("bob")));
        await using var watch = At<Theatre>(2).WatchAsync(s => s.Tickets.WithPrefix("a/"), Waiting.Deadline)
            .GetAsyncEnumerator();
        Assert.True(await watch.MoveNextAsync());
        Assert.Equal([new(RowChangeKind.Added, "a/1", null, new("ann", Price: 0))], watch.Current);

        foreach (var (writer, failing) in new[] { (0, 1), (1, 0) })
        {
            var commands = Task.WhenAll(Enumerable.Range(0, 50).Select(_ => At<Theatre>(writer).RunAsync(
                s => s.Tickets["b/1"] = s.Tickets["a/1"] = new("ann", Price: s.Tickets["a/1"].Price + 1))));
            await _cluster!.RestartAsync(failing);
            await commands;
        }
        await At<Theatre>(0).RunAsync(s => s.Tickets.Remove("a/1"));

        List<RowChange<Ticket>> changes = [];
        while (changes is not [.., { Kind: RowChangeKind.Removed }] && await watch.MoveNextAsync())
        {
            changes.AddRange(watch.Current);
        }
        Assert.Equal(
            Enumerable.Range(0, 101).Select(static i => ((decimal)i, i < 100 ? i + 1m : (decimal?)null)),
            changes.Select(static change => (change.Old!.Price, change.New?.Price)));
        var next = watch.MoveNextAsync().AsTask();
        await _cluster!.StopAsync(2);
        await Assert.ThrowsAsync<SynodException>(() => next);
    }

    [Fact]
    public async Task Three_instances_sell_a_seat_once_and_a_local_read_needs_no_majority()
    {
        await StartAsync<Theatre>();
        var sales = Enumerable.Range(0, 60).Select(i => At<Theatre>(i % 3).RunAsync(
            s => s.Tickets[$"{i}"] = new("ann", "x", i / 6))).ToList();
        await ((Task)Task.WhenAll(sales))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        Assert.Equal(50, sales.Count(static sale => sale.Exception?.InnerException is UniqueIndexException));
        Assert.Equal(10, await At<Theatre>(0).ReadAsync(s => s.BySeat.Find("x").Count));

        await Task.WhenAll(_cluster!.StopAsync(1), _cluster.StopAsync(2));
        await _cluster.RestartAsync(0);

        await Waiting.UntilAsync(() => Task.FromResult(Nodes[0].States[_name].Requests.Replica is not null));
        Assert.Equal(10, await At<Theatre>(0).ReadLocalAsync(s => s.BySeat.Find("x").Count));
    }

    [Fact]
    public async Task Rows_expire_by_the_clocks_of_a_majority()
    {
        await StartAsync<Theatre>(options => options.Time = options.Name == "n1" ? new Tomorrow() : options.Time);
        var now = DateTimeOffset.UtcNow;
        await At<Theatre>(0).RunAsync(
            s => (s.Tickets["due"], s.Tickets["early"]) = (new("", Until: now), new("", Until: now.AddHours(1))));
        await Waiting.UntilAsync(async () => !await At<Theatre>(0).ReadAsync(s => s.Tickets.ContainsKey("due"))
            && Nodes[0].States[_name].Requests.Replica!.Rows.Of(RowKey.Clocks).Find("1") is not null);
        await At<Theatre>(0).RunAsync(s => s.Tickets["due"] = new("", Until: now));
        await Waiting.UntilAsync(() => At<Theatre>(0).ReadAsync(s => !s.Tickets.ContainsKey("due")));
        Assert.Equal(["early"], await At<Theatre>(0).ReadAsync(s => s.Tickets.Keys.ToList()));
    }

    [Fact]
    public async Task A_deployment_writes_the_new_format_after_its_last_instance()
    {
        await StartAsync<OldTheatre>();
        await At<OldTheatre>(0).ExecuteAsync(new Sell("a", "ann"), "id");
        await DeployAsync<RenamedTheatre>(0, 1);
        await At<RenamedTheatre>(0).ExecuteAsync(new SellTicket("b", "ann"));
        Assert.Equal("0", (await At<RenamedTheatre>(1).ExecuteAsync(new SellTicket("a", "ann"), "id"))[0].Show);
        Assert.Equal("ann", await At<OldTheatre>(2).ReadAsync(s => s.Tickets["b"].Holder));
        await At<OldTheatre>(2).ExecuteAsync(new Sell("c", "ann"));
        await UntilHealthAsync(2, HealthStatus.Healthy);

        await DeployAsync<RenamedTheatre>(2);
        await At<RenamedTheatre>(2).ExecuteAsync(new SellTicket("d", "ann"));

        Assert.Equal(4, await At<RenamedTheatre>(0).ReadAsync(s => s.ByGuest.Find("ann").Count));
        await DeployAsync<OldTheatre>(2);
        Assert.Contains("rollback is no longer possible", await UntilProblemAsync<OldTheatre>(2));
    }

    [Fact]
    public async Task An_instance_that_cannot_read_the_rows_names_table_and_property_and_is_not_healthy()
    {
        await StartAsync<OldTheatre>();
        await At<OldTheatre>(0).ExecuteAsync(new Sell("a", "ann"));

        await DeployAsync<CarelessTheatre>(1);

        Assert.Matches("""tickets: Holder is recorded.*Rename\("Holder""", await UntilProblemAsync<CarelessTheatre>(1));
        await UntilHealthAsync(0, HealthStatus.Healthy);
    }

    [Fact]
    public async Task The_check_of_another_member_names_an_instance_that_cannot_read_the_rows()
    {
        var url = $"http://127.0.0.1:{TestPorts.Take()}";
        await StartAsync<OldTheatre>(options => options.ClientUrl = options.Name == "n1" ? url : null);
        await At<OldTheatre>(0).RunAsync(s => s.Tickets["private-key"] = s.Tickets["b"] = new("ann", "x", 1));
        await DeployAsync<Theatre>(1);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        await Waiting.UntilAsync(async () => (await CheckAsync()).Contains("state_unusable"));
        Assert.Matches("n2[^}]*the cluster refuses its version", await CheckAsync());
        Assert.DoesNotContain("private-key", await CheckAsync());
        await Waiting.UntilAsync(() => Task.FromResult(Nodes[1].Host!.State.Phase == NodePhase.Ready));

        await At<OldTheatre>(0).RunAsync(s => s.Tickets.Remove("private-key"));
        await Waiting.UntilAsync(async () => !(await CheckAsync()).Contains("state_unusable"));

        Task<string> CheckAsync() => http.GetStringAsync(new Uri($"{url}/check"));
    }

    [Fact]
    public async Task A_new_member_of_an_enum_is_stored_when_no_old_instance_is_left()
    {
        await StartAsync<Books<Stage>>();
        await Task.WhenAll(Enumerable.Range(0, 3).Select(node => UntilHealthAsync(node, HealthStatus.Healthy)));
        await DeployAsync<Books<MoreStages>>(1);
        var books = At<Books<MoreStages>>(1);

        await books.RunAsync(s => s.Bills["a"] = new(MoreStages.Open));
        await Assert.ThrowsAsync<StateFormatException>(DisputeAsync);

        Assert.Single(await At<Books<Stage>>(0).ReadAsync(s => s.ByStage.Find(Stage.Open).ToList()));
        await DeployAsync<Books<MoreStages>>(0, 2);
        await Task.WhenAll(Enumerable.Range(0, 3).Select(node => UntilHealthAsync(node, HealthStatus.Healthy)));
        await DisputeAsync();

        Task DisputeAsync() => books.RunAsync(s => s.Bills["b"] = new(MoreStages.Disputed));
    }

    [Fact]
    public async Task A_version_whose_unique_index_has_duplicates_is_not_healthy_and_writes_no_row()
    {
        await StartAsync<OldTheatre>(members: 1);
        await At<OldTheatre>(0).RunAsync(s => s.Tickets["a"] = s.Tickets["b"] = new("ann", "x", 1));
        await DeployAsync<Theatre>(0);

        Assert.Contains("[b] cannot have the same Show, Seat as tickets[a]", await UntilProblemAsync<Theatre>(0));
        await Assert.ThrowsAsync<StateFormatException>(() => At<Theatre>(0).RunAsync(s => s.Tickets["c"] = new("")));

        await DeployAsync<OldTheatre>(0);
        await At<OldTheatre>(0).RunAsync(s => s.Tickets.Remove("b"));
        await DeployAsync<Theatre>(0);
        await UntilHealthAsync(0, HealthStatus.Healthy);
    }

    [Fact]
    public async Task The_smallest_member_limits_growth_and_the_health_check_warns_before()
    {
        await StartAsync<OldTheatre>(options => options.StateBytesMax = options.Name == "n3" ? 100_000 : 0);
        var (theatre, large) = (At<OldTheatre>(0), new OldTicket(new string('x', 45_000)));
        await theatre.RunAsync(s => s.Tickets["a"] = s.Tickets["b"] = large);
        await UntilHealthAsync(0, HealthStatus.Degraded, "of 100000 bytes of memory");

        var error = await Assert.ThrowsAsync<SynodException>(() => theatre.RunAsync(s => s.Tickets["c"] = large));

        Assert.True(error is { IsOutcomeUnknown: false } && error.Message.Contains("is full"), error.Message);
        Assert.Equal(2, await theatre.ReadAsync(s => s.Tickets.Count));
        await theatre.RunAsync(s => s.Tickets.Remove("a") && s.Tickets.TryAdd("c", large));
        await theatre.RunAsync(s => s.Tickets.Remove("b"));
        await UntilHealthAsync(0, HealthStatus.Healthy);
        var share = Nodes[0].States[_name].Upkeep.Share!;
        Assert.InRange(share.Used!(), 45_000, 46_000);
        Assert.InRange(share.BytesMax, 1, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 3);
    }

    [Fact]
    public async Task A_slow_Apply_is_named_in_the_error_of_a_command_that_waits_for_it()
    {
        await StartAsync<OldTheatre>(options => options.RequestTimeout = TimeSpan.FromSeconds(1), members: 1);
        await UntilHealthAsync(0, HealthStatus.Healthy);
        using var release = new ManualResetEventSlim();
        var slow = At<OldTheatre>(0).RunAsync(_ => release.Wait(TimeSpan.FromMinutes(1)));

        var error = await Assert.ThrowsAsync<SynodException>(() => At<OldTheatre>(0).ExecuteAsync(new Sell("a", "")));

        await Assert.ThrowsAsync<SynodException>(() => slow);
        release.Set();
        Assert.Contains("Act.Apply has taken", error.Message);
    }

    [Fact]
    public async Task Spans_have_type_and_attempts_and_metrics_have_each_table()
    {
        await StartAsync<OldTheatre>();
        await Task.WhenAll(Enumerable.Range(0, 3).Select(node => UntilHealthAsync(node, HealthStatus.Healthy)));
        var (spans, runs) = (new ConcurrentQueue<Activity>(), 0);
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == "Synod.State",
            Sample = static (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        using var caller = new Activity("caller").Start();

        await At<OldTheatre>(0).RunAsync(s => s.Tickets.ContainsKey("a")
            | (++runs == 1 && At<OldTheatre>(1).ExecuteAsync(new Sell("a", "ann")).Wait(TimeSpan.FromMinutes(1))));
        await Assert.ThrowsAsync<KeyNotFoundException>(() => At<OldTheatre>(0).ReadAsync(s => s.Tickets["b"]));

        Assert.Equal(
            [("command Act", 2, ActivityStatusCode.Unset), ("read OldTicket", 1, ActivityStatusCode.Error)],
            spans.Where(span => span.Parent == caller)
                .Select(static span => (span.DisplayName, (int)span.GetTagItem("attempts")!, span.Status)));
        var figures = Measure();
        Assert.Equal([1], figures["synod_table_conflicts_total"]);
        Assert.Equal(1, figures["synod_table_rows"].Max());
        Assert.InRange(figures["synod_table_bytes"].Max(), 150, 200);
    }

    [Fact]
    public async Task A_removed_state_machine_serves_until_its_last_user_and_keeps_the_numbers_of_later_ones()
    {
        await StartAsync<OldTheatre>(static options => options.AddStateMachine<Counter>("later"));
        (await Nodes[0].StateMachine<Counter>("later").ExecuteAsync(Counter.Add(7))).EnsureDone();
        _version = options => options.RemoveStateMachine(_name);
        for (var node = 0; node < 3; node++)
        {
            await At<OldTheatre>(2).ExecuteAsync(new Sell($"{node}", "ann"));
            await _cluster!.RestartAsync(node);
            await UntilHealthAsync(node, HealthStatus.Healthy);
        }

        await Waiting.UntilAsync(() => Task.FromResult(Nodes.All(static node => node.Host!.State
            is { Phase: NodePhase.Ready, Stores: [{ Store.Text: "keys" }, { Store.Text: "later" }] })));
        Assert.Equal(7, await Nodes[1].StateMachine<Counter>("later").ReadAsync(static counter => counter.Total));
    }

    private async Task StartAsync<T>(Action<SynodNodeOptions>? configure = null, int members = 3)
        where T : ContractState, new()
    {
        _version = options => options.AddStateMachine<T>(_name);
        _cluster = await SynodTestCluster.StartAsync(members, options =>
        {
            options.RequestTimeout = TimeSpan.FromMinutes(1);
            _version(options);
            configure?.Invoke(options);
        });
    }

    private async Task DeployAsync<T>(params int[] nodes)
        where T : ContractState, new()
    {
        _version = options => options.AddStateMachine<T>(_name);
        foreach (var node in nodes)
        {
            await _cluster!.RestartAsync(node);
        }
    }

    private Replicated<T> At<T>(int node)
        where T : ContractState => Nodes[node].StateMachine<T>(_name);

    private async Task<string?> UntilProblemAsync<T>(int node)
        where T : ContractState
    {
        await Waiting.UntilAsync(() => Task.FromResult(At<T>(node).Problem is not null));
        await UntilHealthAsync(node, HealthStatus.Unhealthy, At<T>(node).Problem!);
        return At<T>(node).Problem;
    }

    private Task UntilHealthAsync(int node, HealthStatus status, string part = "") => Waiting.UntilAsync(async () =>
        await new NodeHealthCheck(Nodes[node])
            .CheckHealthAsync(new() { Registration = new("", _ => null!, null, null) }) is var result
        && result.Status == status && $"{result.Description}".Contains(part));

    private ILookup<string, long> Measure()
    {
        List<(string Name, long Value)> found = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument.Meter.Name == "Synod.State")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) =>
        {
            if (Equals(tags[0].Value, _name) && tags[1].Value is "tickets")
            {
                found.Add((instrument.Name, value));
            }
        });
        listener.Start();
        listener.RecordObservableInstruments();
        return found.ToLookup(static each => each.Name, static each => each.Value);
    }

    private sealed class Tomorrow : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddDays(1);
    }

    private enum Stage { Open, Paid }

    private enum MoreStages { Open, Paid, Disputed }

    private sealed record Bill<T>(T Stage) : OpenRecord;

    private sealed class Books<T>() : ContractState(BooksJson.Default)
    {
        public Table<Bill<T>> Bills => Table<Bill<T>>("bills");

        public TableIndex<Bill<T>> ByStage => Bills.Index(nameof(Bill<>.Stage));
    }

    [JsonSerializable(typeof(Act)), JsonSerializable(typeof(Bill<Stage>)), JsonSerializable(typeof(Bill<MoreStages>))]
    private sealed partial class BooksJson : JsonSerializerContext;
}
