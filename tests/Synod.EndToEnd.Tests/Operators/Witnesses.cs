using System.Collections.Concurrent;
using System.Diagnostics;
using Synod.Client.Etcd;
using Synod.EndToEnd.Tests.Releases;

namespace Synod.EndToEnd.Tests.Operators;

/// <summary>Clients of all stores, which use any running node and remember what it has acknowledged.</summary>
internal sealed class Witnesses
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan LockTime = TimeSpan.FromSeconds(3);

    private readonly TestCluster _cluster;
    private readonly AllStores _clients;
    private readonly Store[] _stores;
    private readonly ConcurrentQueue<(Store Store, string Name, long Began, long Ended)> _acknowledged = new();
    private readonly List<(long From, long Until)> _losses = [];
    private readonly Task[] _running;
    private volatile bool _isOver;
    private long _token;
    private long _revision;
    private long _lostAt;

    public Witnesses(TestCluster cluster, AllStores clients)
    {
        (_cluster, _clients, _stores) = (cluster, clients, Store.AllOf(clients));
        _running =
        [
            .. _stores.Select(store => RepeatAsync(number => WriteAsync(store, $"name-{number}"))),
            RepeatAsync(LockAsync), RepeatAsync(_ => PutAsync()),
        ];
    }

    private NodeUnderTest AnyNode => Random.Shared.GetItems([.. _cluster.Nodes], 1)[0];

    /// <summary>The operator has chosen to lose the writes since a moment, by a restore or a recovery.</summary>
    public void AcceptLossSince(long timestamp)
    {
        Volatile.Write(ref _lostAt, Stopwatch.GetTimestamp());
        _losses.Add((timestamp, _lostAt));
    }

    /// <summary>Waits until every client has had a further success.</summary>
    public async Task WaitForProgressAsync()
    {
        var (count, token, revision) = (_acknowledged.Count, Volatile.Read(ref _token), Volatile.Read(ref _revision));
        await WaitAsync("a lock is granted", () => Volatile.Read(ref _token) > token);
        await WaitAsync("the revision grows", () => Volatile.Read(ref _revision) > revision);
        foreach (var store in _stores)
        {
            await WaitAsync($"{store.Name} takes a write", () => _acknowledged.Skip(count).Any(w => w.Store == store));
        }

        Task WaitAsync(string what, Func<bool> condition) => TestCluster.WaitAsync(what, async () =>
        {
            await Task.WhenAll(_running.Where(client => client.IsFaulted));
            return condition();
        });
    }

    public Task StopAsync()
    {
        _isOver = true;
        return Task.WhenAll(_running);
    }

    /// <returns>The number of writes that were checked.</returns>
    public async Task<int> AssertNothingIsLostAsync()
    {
        var kept = _acknowledged
            .Where(write => !_losses.Any(loss => write.Ended >= loss.From && write.Began <= loss.Until)).ToList();
        foreach (var (store, name, _, _) in kept)
        {
            var node = AnyNode;
            Assert.True(await store.Has(node, name), $"{node.Name} lacks {name} in {store.Name}");
        }
        return kept.Count;
    }

    private async Task RepeatAsync(Func<int, Task> step)
    {
        for (var number = 0; !_isOver; number++)
        {
            try
            {
                await step(number);
            }
            catch (Exception e) when (e is HttpRequestException or EtcdException or Objects.Client.ObjectStoreException)
            {
                // The request was not acknowledged. WaitForProgressAsync notices if this lasts.
            }
            await Task.Delay(Pause);
        }
    }

    private async Task WriteAsync(Store store, string name)
    {
        var began = Stopwatch.GetTimestamp();
        if (await store.Write(AnyNode, name))
        {
            _acknowledged.Enqueue((store, name, began, Stopwatch.GetTimestamp()));
        }
    }

    private async Task PutAsync()
    {
        using var client = _cluster.Client(AnyNode);
        var revision = (await client.PutAsync(TestCluster.Put("revision", ""), default)).Header.Revision;
        Assert.True(revision > _revision, $"the revision {revision} follows {_revision}");
        Volatile.Write(ref _revision, revision);
    }

    private async Task LockAsync(int number)
    {
        var (began, time) = (Stopwatch.GetTimestamp(), $"{LockTime.TotalMilliseconds}");
        if (!long.TryParse(await _clients.RedisAsync(AnyNode, "lock", "lock", $"first-{number}", time), out var token))
        {
            return;
        }
        Assert.True(token > _token, $"the token {token} follows {_token}");
        Volatile.Write(ref _token, token);
        var second = await _clients.RedisAsync(AnyNode, "lock", "lock", $"second-{number}", time);
        // A restore or a recovery between the two requests can lose the lock with the other writes.
        Assert.False(
            long.TryParse(second, out _) && Volatile.Read(ref _lostAt) < began
                && Stopwatch.GetElapsedTime(began) < LockTime,
            $"the tokens {token} and {second} hold one lock");
        await _clients.RedisAsync(AnyNode, "unlock", "lock", $"first-{number}");
    }
}
