using Synod.Api.Etcd.Coordination;
using Synod.KeyValue.Access;

namespace Synod.Simulation.Tests.RoundTrips;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>Something happens on whole nodes at the place where a request has saved a round trip.</summary>
[Trait("Category", "Slow")]
public sealed class SavedRoundTripTests
{
    [Fact]
    public void A_lock_is_not_granted_if_its_lease_ends_after_its_write() => DistantCluster.Run(static async cluster =>
    {
        var other = new EtcdCalls(cluster.Follower);
        await other.GrantAsync(1);
        var etcd = new EtcdCalls(cluster.Follower)
        {
            BeforeRead = () => other.WriteAsync(static writer => writer.LeaseRevoke(1)),
        };

        var refused = await Assert.ThrowsAsync<CallRefusedException>(() => etcd.LockAsync(1));

        Assert.Contains("session is expired", refused.Status.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void A_lock_is_not_granted_if_its_right_ends_after_its_write() => DistantCluster.Run(static async cluster =>
    {
        var root = new EtcdCalls(cluster.Follower, "root");
        AccessChange[] changes =
        [
            new(AccessAction.AddUser) { User = "root" },
            new(AccessAction.AddUser) { User = "alice" },
            new(AccessAction.AddRole) { Role = "root" },
            new(AccessAction.GrantRole) { User = "root", Role = "root" },
            new(AccessAction.GrantRole) { User = "alice", Role = "root" },
            new(AccessAction.Enable),
        ];
        foreach (var change in changes)
        {
            await root.WriteAsync(writer => writer.Access(change));
        }
        await root.GrantAsync(1);
        await root.UnlockAsync(await new EtcdCalls(cluster.Follower, "alice").LockAsync(1));
        var etcd = new EtcdCalls(cluster.Follower, "alice")
        {
            BeforeRead = () => root.WriteAsync(
                static writer => writer.Access(new(AccessAction.RevokeRole) { User = "alice", Role = "root" })),
        };

        var refused = await Assert.ThrowsAsync<CallRefusedException>(() => etcd.LockAsync(1));

        Assert.Contains("permission denied", refused.Status.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void A_lock_that_was_granted_as_its_leader_died_is_held_under_the_next_leader() =>
        DistantCluster.Run(static async cluster =>
        {
            var (leader, follower) = (cluster.Leader, cluster.Follower);
            var etcd = new EtcdCalls(follower)
            {
                BeforeRead = () =>
                {
                    leader.Stop();
                    return Task.CompletedTask;
                },
            };
            await etcd.GrantAsync(1);

            var key = await etcd.LockAsync(1);

            await cluster.World.Routines.DelayAsync(TimeSpan.FromSeconds(4));
            var third = cluster.Members.Single(member => member != leader && member != follower);
            Assert.Equal(1, (await new EtcdCalls(third).DeleteAsync(key)).Deleted);
        });

    [Theory]
    [InlineData(1_000)]
    [InlineData(10_000)]
    public void At_no_offset_do_a_put_and_the_deletion_of_its_bucket_both_succeed(int bytes) =>
        DistantCluster.Run(async cluster =>
        {
            var (writer, deleter) = (new S3Calls(cluster.Members[0]), new S3Calls(cluster.Members[1]));
            var outcomes = new HashSet<string>();
            for (var offset = 0; offset < 20; offset++)
            {
                var bucket = $"/bucket{offset}";
                await writer.SendAsync("PUT", bucket);
                await writer.SendAsync("HEAD", bucket);
                var deleting = AfterAsync(cluster, 3, () => deleter.SendAsync("DELETE", bucket));
                var put = await AfterAsync(
                    cluster, offset / 2.0, () => writer.SendAsync("PUT", $"{bucket}/k", new string('v', bytes)));
                outcomes.Add($"{put}/{await deleting}");
            }
            Assert.Equal(["/BucketNotEmpty", "NoSuchBucket/"], outcomes.Order(StringComparer.Ordinal));
        });

    [Fact]
    public void A_put_is_whole_or_absent_whenever_a_node_dies() => DistantCluster.Run(static async cluster =>
    {
        var (content, outcomes) = (new string('v', 10_000), new HashSet<bool>());
        await new S3Calls(cluster.Members[0]).SendAsync("PUT", "/bucket");
        for (var step = 0; step < 8; step++)
        {
            var (writer, path) = (new S3Calls(cluster.Members[0]), $"/bucket/{step}");
            var victim = cluster.Members[step % 2];
            await writer.SendAsync("HEAD", "/bucket");
            var putting = writer.SendAsync("PUT", path, path + content);
            await cluster.World.Routines.DelayAsync(DistantCluster.RoundTrip * ((step / 2) + 0.75));
            victim.Stop();
            await cluster.World.Routines.DelayAsync(TimeSpan.FromSeconds(1));

            var found = await new S3Calls(cluster.Members[2]).SendAsync("GET", path);

            Assert.True(found == path + content || (found == "NoSuchKey" && !putting.IsCompleted), found);
            Assert.True(victim == cluster.Members[0] || await putting == "");
            outcomes.Add(found == "NoSuchKey");
            await cluster.RestartAsync(victim);
        }
        Assert.Equal(2, outcomes.Count);
    });

    private static async Task<string> AfterAsync(DistantCluster cluster, double roundTrips, Func<Task<string>> call)
    {
        await cluster.World.Routines.DelayAsync(DistantCluster.RoundTrip * roundTrips);
        return await call();
    }
}
