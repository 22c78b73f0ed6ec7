using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Clients;

namespace Synod.Simulation.Tests.RoundTrips;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>Fixes docs/reference/round-trips.md. A count is the simulated time of a request in round trips.</summary>
public sealed class RoundTripTests
{
    private const string Enable = "<V><Status>Enabled</Status></V>";

    [Theory]
    [InlineData(3, "put 2, get 1, grant 2, lock 2, unlock 2")]
    [InlineData(5, "put 2, get 2, grant 2, lock 2, unlock 2")]
    public void Requests_of_etcd_have_their_counts_at_the_leader_and_at_a_follower(int members, string atFollower) =>
        DistantCluster.Run(members: members, script: async cluster =>
        {
            Assert.Equal("put 1, get 1, grant 1, lock 1, unlock 1", await CountAsync(new EtcdCalls(cluster.Leader), 1));
            Assert.Equal(atFollower, await CountAsync(new EtcdCalls(cluster.Follower), 2));

            async Task<string> CountAsync(EtcdCalls etcd, long lease)
            {
                var key = Google.Protobuf.ByteString.Empty;
                return $"put {await cluster.CountAsync(etcd.PutAsync)}, get {await cluster.CountAsync(etcd.GetAsync)}, "
                    + $"grant {await cluster.CountAsync(() => etcd.GrantAsync(lease))}, "
                    + $"lock {await cluster.CountAsync(async () => key = await etcd.LockAsync(lease))}, "
                    + $"unlock {await cluster.CountAsync(() => etcd.UnlockAsync(key))}";
            }
        });

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(3, "SET 1 1, GET 1, 100 SET 3 3, 100 GET 1")]
    [InlineData(5, "SET 2 1, GET 1, 100 SET 5 3, 100 GET 2")]
    public void Redis_commands_have_their_counts_for_new_keys_and_for_the_next_write(int members, string expected) =>
        DistantCluster.Run(members: members, script: async cluster =>
        {
            foreach (var member in new[] { cluster.Leader, cluster.Follower })
            {
                var (redis, value) = (new RedisCalls(member), new string('v', 1000));
                var keys = Enumerable.Range(0, 100).Select(number => $"{member.Index}-{number}").ToList();
                string[] one = [$"one-{member.Index}"];
                // The first write after a start needs a further round trip, and so does the first long one.
                await SetAsync([.. keys.Select(static key => $"first-{key}")]);
                Assert.Equal(
                    expected,
                    $"SET {await SetAsync(one)} {await SetAsync(one)}, GET {await GetAsync(one)}, "
                        + $"100 SET {await SetAsync(keys)} {await SetAsync(keys)}, 100 GET {await GetAsync(keys)}");

                Task<int> SetAsync(IReadOnlyList<string> all) =>
                    CountAsync(all, key => $"SET {key} {value}", "+OK\r\n");

                Task<int> GetAsync(IReadOnlyList<string> all) =>
                    CountAsync(all, static key => $"GET {key}", $"$1000\r\n{value}\r\n");

                Task<int> CountAsync(IReadOnlyList<string> all, Func<string, string> commandOf, string answer) =>
                    cluster.CountAsync(async () => Assert.Equal(
                        string.Concat(all.Select(_ => answer)), await redis.SendAsync(all.Select(commandOf))));
            }
        });

    /// <summary>Each command runs on new keys, and again after they were released or written.</summary>
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(3, "LOCK 1 1, EXTEND 1 1, UNLOCK 1 1, SET NX 1 1, one key 1 1, three keys 3 3")]
    [InlineData(5, "LOCK 2 1, EXTEND 1 1, UNLOCK 1 1, SET NX 2 1, one key 2 1, three keys 5 3")]
    public void Locks_and_transactions_of_Redis_have_their_counts(int members, string expected) =>
        DistantCluster.Run(members: members, script: async cluster =>
        {
            var (redis, counts) = (new RedisCalls(cluster.Follower), new List<(string Name, int Count)>());
            await redis.SendAsync("SET first 1"); // The first write after a start needs a further round trip.
            for (var pass = 0; pass < 2; pass++)
            {
                await CountAsync("LOCK", @"^:\d+\r\n$", "LOCK lock owner 60000");
                await CountAsync("EXTEND", @"^:\d+\r\n$", "EXTEND lock owner 60000");
                await CountAsync("UNLOCK", @"^:1\r\n$", "UNLOCK lock owner");
                await CountAsync("SET NX", @"^\+OK\r\n$", "SET free owner NX PX 60000");
                await redis.SendAsync("DEL free");
                await CountAsync("one key", @"\*2\r\n:\d\r\n:\d\r\n$", "MULTI", "INCR a", "INCR a", "EXEC");
                await CountAsync("three keys", @"(:\d\r\n){3}$", "MULTI", "INCR b", "INCR c", "INCR d", "EXEC");
            }
            Assert.Equal(expected, string.Join(", ", counts.GroupBy(static each => each.Name, static each => each.Count)
                .Select(static same => $"{same.Key} {string.Join(' ', same)}")));

            async Task CountAsync(string name, string answer, params string[] commands) => counts.Add(
                (name, await cluster.CountAsync(async () => Assert.Matches(answer, await redis.SendAsync(commands)))));
        });

    [Theory]
    [InlineData(3, "create 1, getData 0, sync 1, after a pause 1; create 2, getData 0, sync 1, after a pause 2")]
    [InlineData(5, "create 1, getData 0, sync 1, after a pause 1; create 2, getData 0, sync 2, after a pause 2")]
    public void Requests_of_ZooKeeper_have_their_counts_at_the_leader_and_at_a_follower(int members, string expected) =>
        DistantCluster.Run(members: members, hasTree: true, script: async cluster =>
        {
            var trees = cluster.Members.Select(static member => member.Process!.Find(NodeWorld.Tree)!)
                .OrderBy(static tree => tree.Log!.Status.Leader != tree.Log.Status.Self).ToList();
            Assert.Equal(expected, $"{await CountAsync(trees[0], "/a")}; {await CountAsync(trees[1], "/b")}");

            async Task<string> CountAsync(StoreAt tree, string path)
            {
                var client = new TreeClient(tree);
                await client.ConnectAsync();
                var counts = $"create {await cluster.CountAsync(() => client.CreateAsync(path))}, "
                    + $"getData {await cluster.CountAsync(() => client.GetDataAsync(path))}, "
                    + $"sync {await cluster.CountAsync(() => client.SyncAsync(path))}";
                await cluster.World.Routines.DelayAsync(2000);
                return $"{counts}, after a pause {await cluster.CountAsync(() => client.GetDataAsync(path))}";
            }
        });

    [Theory]
    [InlineData(3, 1_000, false, "put 3 3, get 1, delete 4")]
    [InlineData(3, 10_000, false, "put 5 4, get 2, delete 4")]
    [InlineData(3, 1_000, true, "put 5 4, get 2, delete 3")]
    [InlineData(5, 1_000, false, "put 4 3, get 1, delete 4")]
    [InlineData(5, 10_000, false, "put 7 5, get 2, delete 4")]
    public void Requests_of_S3_have_their_counts_for_a_new_key_and_for_the_next_write(
        int members, int bytes, bool hasVersions, string expected) =>
        DistantCluster.Run(members: members, script: async cluster =>
        {
            var creator = new S3Calls(cluster.Leader);
            await creator.SendAsync("PUT", "/bucket");
            await (hasVersions ? creator.SendAsync("PUT", "/bucket?versioning", Enable) : Task.CompletedTask);
            foreach (var member in new[] { cluster.Leader, cluster.Follower })
            {
                var (s3, path) = (new S3Calls(member), $"/bucket/{member.Index}");
                var (first, second) = (path.PadRight(bytes, '1'), path.PadRight(bytes, '2'));
                Assert.Equal("NoSuchKey", await s3.SendAsync("GET", path)); // The node learns the bucket.
                Assert.Equal(
                    expected,
                    $"put {await CountAsync("PUT", first)} {await CountAsync("PUT", second)}, "
                        + $"get {await CountAsync("GET", answer: second)}, delete {await CountAsync("DELETE")}");

                Task<int> CountAsync(string method, string body = "", string answer = "") =>
                    cluster.CountAsync(async () => Assert.Equal(answer, await s3.SendAsync(method, path, body)));
            }
        });
}
