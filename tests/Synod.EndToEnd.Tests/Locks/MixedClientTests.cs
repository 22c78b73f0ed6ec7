using Synod.Client;
using Synod.Client.ZeroMq;
using Synod.KeyValue.Tests;

namespace Synod.EndToEnd.Tests.Locks;

/// <summary>Clients of different kinds use the same lock.</summary>
#pragma warning disable CA1001 // xUnit calls DisposeAsync.
public sealed class MixedClientTests(ITestOutputHelper output) : IAsyncLifetime
#pragma warning restore CA1001
{
    private readonly string _sockets = Directory.CreateTempSubdirectory("synod-locks-").FullName;
    private TestCluster _cluster = null!;
    private LockClients _clients = null!;

    private string ZeroMqUrl => $"ipc://{_sockets}/zmq";

    public async ValueTask InitializeAsync()
    {
        _cluster = await TestCluster.StartAsync(output, 1, "--listen-zeromq-urls", ZeroMqUrl);
        _clients = new LockClients(_cluster.Nodes[0], ZeroMqUrl);
    }

    public async ValueTask DisposeAsync()
    {
        await _clients.DisposeAsync();
        await _cluster.DisposeAsync();
        Directory.Delete(_sockets, recursive: true);
    }

    [Fact]
    public async Task Each_kind_of_client_waits_for_each_other_kind_unless_both_share()
    {
        LockClient[] all = [.. _clients.OfSynod, .. _clients.Services, .. _clients.Etcdctl];
        await AssertNoProblemAsync(all.SelectMany(holder => all.Select(async next =>
        {
            var name = $"{next.Name} after {holder.Name}";
            var release = await holder.AcquireAsync(name);
            return await FollowAsync(name, next, mustWait: !(holder.IsShared && next.IsShared), release);
        })));
    }

    [Fact]
    public async Task Each_kind_of_client_understands_every_stored_form_of_a_key()
    {
        var vectors = QueueKeyVectors.All;
        await Task.WhenAll(vectors.Select(key => key.Lease).Except([0]).Select(_clients.GrantAsync));
        await AssertNoProblemAsync(vectors.SelectMany(key =>
        {
            // The services wait for data too, as in etcd.
            var clients = _clients.OfSynod.Concat(key.Role == KeyRole.Data ? [] : _clients.Services);
            return clients.Select(async next =>
            {
                var name = $"{next.Name} after {key}".Replace('/', '|');
                // Only the ZeroMQ API writes the value of a shared holder.
                await (key is { Role: KeyRole.Shared, Value: "shared" }
                    ? _clients.NewZeroMq().CallAsync("lock", [name, key.Lease, key.Value])
                    : _clients.PutAsync($"{name}/{key.Ending}", key.Value, key.Lease));
                return await FollowAsync(
                    name, next,
                    mustWait: key.Role == KeyRole.Exclusive || (key.Role == KeyRole.Shared && !next.IsShared),
                    async () => (await _clients.Client.Keys.DeleteAsync($"{name}/{key.Ending}")).EnsureDone());
            });
        }));
    }

    [Fact]
    public Task A_leader_that_changes_its_value_to_a_mark_stays_the_only_owner() => AssertNoProblemAsync(
        _clients.OfSynod.Where(next => next.IsShared).Select(async next =>
        {
            var (name, lease) = ($"{next.Name} after a changed value", await _clients.GrantAsync());
            var key = $"{name}/{lease:x}";
            await _clients.PutAsync(key, "anna", lease);
            await _clients.PutKeepingLeaseAsync(key, "shared");
            return await FollowAsync(
                name, next, mustWait: true, async () => (await _clients.Client.Keys.DeleteAsync(key)).EnsureDone());
        }));

    [Theory]
    [InlineData("Lock(sys.argv[1], 'locks/job')", "")]
    [InlineData("Lease(sys.argv[1])", "held.put('locks/member', 'anna')")]
    public async Task A_holder_in_Python_learns_that_its_key_was_deleted(string holder, string step)
    {
        await using var program = SampleProgram.Start("-c", $"""
            import sys
            from synod_lock import Lease, Lock
            with {holder} as held:
                {step}
                print(held.lost.is_set())
                held.lost.wait()
                print("lost")
            """, ZeroMqUrl);
        await program.WaitForLinesAsync(1);
        (await _clients.Client.Keys.DeleteAsync(KeyRange.Prefix("locks/").WithLocks())).EnsureDone();
        Assert.Equal(["False", "lost"], await program.EndAsync());
    }

    private static async Task AssertNoProblemAsync(IEnumerable<Task<string?>> cases)
    {
        var problems = (await Task.WhenAll(cases)).OfType<string>().ToList();
        Assert.True(problems.Count == 0, string.Join('\n', problems));
    }

    /// <summary>A client asks for a name that has one key. Returns what went wrong, or null.</summary>
    private async Task<string?> FollowAsync(string name, LockClient next, bool mustWait, Func<ValueTask> release)
    {
        var acquiring = next.AcquireAsync(name);
        if (mustWait)
        {
            await TestCluster.WaitAsync($"{name} is in the queue", async () => acquiring.IsCompleted
                || (await _clients.Client.Keys.ListAsync(KeyRange.Prefix(name + "/").WithLocks()))
                    .Entries.Count == 2);
            // The refusal of a third client takes a while, in which a client that does not wait gets its answer.
            var (third, lease) = (_clients.NewZeroMq(), await _clients.GrantAsync());
            var refusal = await Record.ExceptionAsync(() => third.CallAsync("lock", [name, lease]));
            if (acquiring.IsCompletedSuccessfully || refusal is not RefusedException { Reason: "waiting" })
            {
                return $"{name}: {(acquiring.IsCompletedSuccessfully ? "it" : "a third client")} is a second owner";
            }
            await release();
        }
        await ((Task)acquiring).WaitAsync(TestCluster.Patience).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (!acquiring.IsCompleted)
        {
            return $"{name}: it waits for a name that it may have";
        }
        await (await acquiring)();
        return null;
    }
}
