using Synod.Client;
using Synod.Client.Etcd;
using Synod.Protocol.Etcd;

namespace Synod.Embedding.Tests;

/// <summary>Locks, elections, barriers and groups, through clients of a whole cluster.</summary>
public sealed class CoordinationTests : IAsyncLifetime
{
    /// <summary>A renewal may be late by almost half of this time. That must cover an election on a busy machine.</summary>
    private const int SecondsToLive = 6;

    private SynodTestCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await SynodTestCluster.StartAsync(
        configure: static options => options.TimeToLive = TimeSpan.FromSeconds(SecondsToLive));

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_lock_has_one_holder_and_each_gets_a_larger_token()
    {
        var (holders, last) = (0, 0L);
        await Task.WhenAll(Enumerable.Range(0, 12).Select(async i =>
        {
            await using var held = await _cluster.Nodes[i % 3].Locks.AcquireAsync("orders/42", Waiting.Deadline);
            Assert.Equal(1, Interlocked.Increment(ref holders));
            Assert.InRange(held.FencingToken, last + 1, long.MaxValue);
            last = held.FencingToken;
            await Task.Yield();
            Interlocked.Decrement(ref holders);
        }));
    }

    [Fact]
    public async Task A_taken_lock_is_refused_to_those_who_do_not_wait()
    {
        var locks = _cluster.Nodes[1].Locks;
        await using (await _cluster.Nodes[0].Locks.AcquireAsync("job"))
        {
            Assert.Null(await locks.TryAcquireAsync("job"));
            await using var other = await locks.TryAcquireAsync("job/part"); // Another lock.
            Assert.NotNull(other);
        }
        await using var held = await locks.TryAcquireAsync("job");
        Assert.NotNull(held);
    }

    [Fact]
    public async Task A_cancelled_wait_leaves_the_queue()
    {
        var held = await _cluster.Nodes[0].Locks.AcquireAsync("job");
        using var impatient = new CancellationTokenSource();
        var waiting = _cluster.Nodes[1].Locks.AcquireAsync("job", impatient.Token);
        await Waiting.UntilAsync(async () =>
            (await _cluster.Client.Keys.ListAsync(KeyRange.Prefix("job/").WithLocks())).Entries.Count == 2);
        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        await held.DisposeAsync();
        await using var next = await _cluster.Nodes[2].Locks.AcquireAsync("job", Waiting.Deadline);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_lock_survives_the_node_through_which_it_was_taken()
    {
        // The client has used node 0 so far, because that is its first endpoint.
        await using var held = await _cluster.Client.Locks.AcquireAsync("job");
        await _cluster.StopAsync(0);
        await OtherLeaseHasEndedAsync();
        Assert.False(held.Lost.IsCancellationRequested);
        Assert.Null(await _cluster.Nodes[1].Locks.TryAcquireAsync("job"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_lock_is_lost_before_another_client_gets_it()
    {
        var held = await _cluster.Nodes[0].Locks.AcquireAsync("job");
        var next = _cluster.Nodes[1].Locks.AcquireAsync("job", Waiting.Deadline);
        // The node stops without unlocking: as if its process was killed.
        await _cluster.Nodes[0].Host!.StopAsync();
        await using var other = await next;
        Assert.True(held.Lost.IsCancellationRequested);
        Assert.InRange(other.FencingToken, held.FencingToken + 1, long.MaxValue);
    }

    [Fact]
    public async Task The_next_candidate_leads_when_the_leader_resigns()
    {
        var observed = new List<string>();
        var first = await _cluster.Nodes[0].Elections.CampaignAsync("primary", "a");
        var observing = Task.Run(async () =>
        {
            await foreach (var leader in _cluster.Client.Elections.ObserveAsync("primary", Waiting.Deadline))
            {
                observed.Add(leader.Value.ToString());
                if (observed.Count == 3)
                {
                    return;
                }
            }
        });
        await Waiting.UntilAsync(() => Task.FromResult(observed.Count == 1));
        (await first.ProclaimAsync("a2")).EnsureDone();
        await Waiting.UntilAsync(() => Task.FromResult(observed.Count == 2));
        var second = _cluster.Nodes[1].Elections.CampaignAsync("primary", "b", Waiting.Deadline);
        await first.DisposeAsync();
        await using var leadership = await second;
        await observing;
        Assert.Equal(["a", "a2", "b"], observed);
        await Assert.ThrowsAsync<LockLostException>(() => first.ProclaimAsync("a3"));
        Assert.Equal("b", (await _cluster.Client.Elections.GetLeaderAsync("primary"))!.Value.ToString());
    }

    [Fact]
    public async Task Nobody_passes_a_barrier_before_all_have_arrived()
    {
        var arrived = 0;
        await Task.WhenAll(Enumerable.Range(0, 6).Select(async i =>
        {
            Interlocked.Increment(ref arrived);
            await _cluster.Nodes[i % 3].Client.Barriers.ArriveAsync("phase-1", 6, Waiting.Deadline);
            Assert.Equal(6, arrived);
        }));
    }

    [Fact]
    public async Task A_group_shows_who_joined_and_who_left()
    {
        await using var first = await _cluster.Nodes[0].Client.Groups.JoinAsync("web", "n1", "10.0.0.1");
        await using var observed = _cluster.Client.Groups.ObserveAsync("web", Waiting.Deadline).GetAsyncEnumerator();
        Assert.Equal(["n1"], await NextAsync());

        // The observer is late, so both changes reach it in one response.
        var second = await _cluster.Nodes[1].Client.Groups.JoinAsync("web", "n2", "10.0.0.2");
        Assert.Equal(["n1", "n2"], (await _cluster.Client.Groups.ListAsync("web")).Select(member => member.Key));
        await second.DisposeAsync();
        Assert.Equal(["n1"], (await _cluster.Client.Groups.ListAsync("web")).Select(member => member.Key));
        Assert.Equal(["n1", "n2"], await NextAsync());
        Assert.Equal(["n1"], await NextAsync());

        async Task<IEnumerable<string>> NextAsync()
        {
            Assert.True(await observed.MoveNextAsync());
            return observed.Current.Select(member => member.Key);
        }
    }

    /// <summary>Waits until a lease that began now, and is not renewed, has ended.</summary>
    private async Task OtherLeaseHasEndedAsync()
    {
        using var etcd = new EtcdClient(
            [new Uri("http://node")], TimeSpan.FromSeconds(5), new InProcessConnections(_ => _cluster.Nodes[1]));
        var granted = await etcd.CallAnyAsync(
            (invoker, options) => new Lease.LeaseClient(invoker).LeaseGrantAsync(
                new LeaseGrantRequest { TTL = SecondsToLive }, options), isChange: true, default);
        var put = KeyTransaction.PutOf("other", "", granted.ID);
        await etcd.PutAsync(put, default);
        await Waiting.UntilAsync(async () => await _cluster.Client.Keys.GetAsync("other") is null);
    }
}
