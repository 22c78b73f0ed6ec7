using System.Text.Json;
using System.Text.Json.Serialization;
using Synod.Client;

namespace Synod.Embedding.Tests.Leaderless;

// page: register-json
[JsonSerializable(typeof(long))]
internal sealed partial class CounterJson : JsonSerializerContext;
// end of page

public sealed class RegisterCluster : IAsyncLifetime
{
    public SynodTestCluster Cluster { get; private set; } = null!;

    public static Task<long> AddOneAsync(IRegisters registers, string key) =>
        registers.UpdateAsync(key, count => count + 1, CounterJson.Default.Int64);

    public static void Patiently(SynodNodeOptions options)
    {
        options.AddRegisters();
        options.RequestTimeout = TimeSpan.FromMinutes(1);
        options.TimeToLive = TimeSpan.FromHours(1);
    }

    public async ValueTask InitializeAsync() => Cluster = await SynodTestCluster.StartAsync(3, Patiently);

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();
}

[Trait("Category", "Slow")]
public sealed class RegisterTests(RegisterCluster shared) : IClassFixture<RegisterCluster>
{
    private readonly IRegisters _one = shared.Cluster.Nodes[0].Registers;
    private readonly IRegisters _other = shared.Cluster.Nodes[1].Registers;

    [Fact]
    public async Task A_version_never_returns_after_a_deletion_or_an_expiry()
    {
        var first = (await _one.CompareAndSetAsync("aba", 0, "")).EnsureDone().Revision;
        Assert.Equal(new Versioned<StoredValue>("", first), await _other.GetAsync("aba"));
        Assert.True(await _other.DeleteAsync("aba", first + 1) is NotDone);
        (await _other.DeleteAsync("aba", first)).EnsureDone();
        var second = (await _one.CompareAndSetAsync("aba", 0, "", TimeSpan.FromMilliseconds(1))).EnsureDone().Revision;
        await Waiting.UntilAsync(async () => await _other.GetAsync("aba") is null);
        var third = (await _other.PutAsync("aba", "new")).EnsureDone().Revision;

        var refused = Assert.IsType<NotDone>(await _one.CompareAndSetAsync("aba", first, "late"));

        Assert.True(first < second && second < third);
        Assert.Equal([new KeyEntry("aba", "new") { Revision = third }], refused.Current);
    }

    [Fact]
    public async Task Each_update_of_a_hot_counter_gets_a_number_of_its_own()
    {
        var numbers = await Task.WhenAll(Enumerable.Range(0, 1500).Select(
            i => RegisterCluster.AddOneAsync(shared.Cluster.Nodes[i % 3].Registers, "hot")));

        Assert.Equal(Enumerable.Range(1, 1500).Select(i => (long)i), numbers.Order());
        Assert.Equal(1500, (await _one.GetAsync("hot", CounterJson.Default.Int64))!.Value);
    }

    [Fact]
    public async Task A_blocked_or_throwing_function_stops_no_other_update_of_its_key()
    {
        using var release = new ManualResetEventSlim();
        var blocked = _one.UpdateAsync("slow", AddTenLater, CounterJson.Default.Int64);
        var before = RegisterCluster.AddOneAsync(_one, "slow");
        var throwing = _one.UpdateAsync("slow", _ => throw new FormatException());
        var huge = _one.UpdateAsync("slow", _ => new byte[(1 << 20) + 1]);
        var after = RegisterCluster.AddOneAsync(_one, "slow");

        Assert.Equal(3, await before + await after);
        await Assert.ThrowsAsync<FormatException>(() => throwing);
        Assert.Contains("too large", (await Assert.ThrowsAsync<SynodException>(() => huge)).Message);
        release.Set();
        Assert.Equal(12, await blocked);

        long AddTenLater(long count)
        {
            release.Wait(Waiting.Deadline);
            return count + 10;
        }
    }

    [Fact]
    public async Task A_function_runs_on_the_thread_pool_with_the_ambient_state_of_its_own_caller()
    {
        var caller = new AsyncLocal<int>();
        await Task.WhenAll(Enumerable.Range(1, 5).Select(async number =>
        {
            caller.Value = number;
            var seen = await _one.UpdateAsync("who", _ => $"{caller.Value} {Thread.CurrentThread.IsThreadPoolThread}");
            Assert.Equal($"{number} True", $"{seen}");
        }));
    }

    [Fact]
    public async Task A_caller_that_passes_on_no_ambient_state_does_not_get_that_of_another_caller()
    {
        var caller = new AsyncLocal<string> { Value = "ann" };
        SynchronizationContext.SetSynchronizationContext(null); // Otherwise the calls begin in any order.
        var first = _one.UpdateAsync("tenant", _ => $"{caller.Value}");
        Task<StoredValue> second;
        using (ExecutionContext.SuppressFlow())
        {
            second = _one.UpdateAsync("tenant", _ => $"{caller.Value}");
        }

        Assert.Equal("ann/", $"{await first}/{await second}");
    }

    [Fact]
    public async Task A_function_can_wait_for_an_update_of_its_own_key()
    {
        var inner = new Lazy<long>(() => RegisterCluster.AddOneAsync(_one, "nested").GetAwaiter().GetResult());

        Assert.Equal(11, await _one.UpdateAsync("nested", n => n + (10 * inner.Value), CounterJson.Default.Int64));
    }

    [Fact]
    public async Task Wrong_arguments_change_nothing()
    {
        var version = (await _one.PutAsync("limits", new byte[1 << 20])).EnsureDone().Revision;

        await Assert.ThrowsAsync<SynodException>(() => _one.PutAsync("limits", new byte[(1 << 20) + 1]));
        await Assert.ThrowsAsync<SynodException>(() => _one.PutAsync(new string('k', 16_385), ""));
        await Assert.ThrowsAnyAsync<ArgumentException>(() => _one.PutAsync("\ud800", ""));
        await Assert.ThrowsAnyAsync<ArgumentException>(() => _one.PutAsync("limits", "", TimeSpan.Zero));
        await Assert.ThrowsAnyAsync<ArgumentException>(() => _one.CompareAndSetAsync("limits", -1, ""));
        await Assert.ThrowsAnyAsync<JsonException>(() => RegisterCluster.AddOneAsync(_one, "limits"));
        await Assert.ThrowsAsync<SynodException>(() => _one.Locks.AcquireAsync("limits"));

        Assert.Equal(version, (await _other.GetAsync("limits"))!.Version);
    }

    [Fact]
    public async Task A_lock_passes_on_only_by_its_holder_and_with_a_higher_token()
    {
        var first = await _one.Locks.AcquireAsync("lock");
        using var impatient = new CancellationTokenSource();
        var cancelled = _other.Locks.AcquireAsync("lock", impatient.Token);
        var waiting = _other.Locks.AcquireAsync("lock", Waiting.Deadline);
        await Assert.ThrowsAsync<SynodException>(() => _other.DeleteAsync("lock"));
        await Assert.ThrowsAsync<SynodException>(() => _other.PutAsync("lock", ""));
        Assert.Null(await _one.Locks.TryAcquireAsync("lock"));
        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        Assert.False(first.Lost.IsCancellationRequested || waiting.IsCompleted);

        await first.DisposeAsync();

        await using var second = await waiting;
        Assert.True(first.Lost.IsCancellationRequested && second.FencingToken > first.FencingToken);
    }
}
