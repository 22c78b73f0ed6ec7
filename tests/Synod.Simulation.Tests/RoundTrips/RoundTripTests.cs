namespace Synod.Simulation.Tests.RoundTrips;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>Fixes the table of docs/networks.md. A count is the simulated time of a request in round trips.</summary>
public sealed class RoundTripTests
{
    private const string Enable = "<V><Status>Enabled</Status></V>";

    [Theory]
    [InlineData(3, "put 2, get 1, lock 2, unlock 2")]
    [InlineData(5, "put 2, get 2, lock 2, unlock 2")]
    public void Requests_of_etcd_have_their_counts_at_the_leader_and_at_a_follower(int members, string atFollower) =>
        DistantCluster.Run(members: members, script: async cluster =>
        {
            await new EtcdCalls(cluster.Leader).GrantAsync(1);
            Assert.Equal("put 1, get 1, lock 1, unlock 1", await CountAsync(new EtcdCalls(cluster.Leader)));
            Assert.Equal(atFollower, await CountAsync(new EtcdCalls(cluster.Follower)));

            async Task<string> CountAsync(EtcdCalls etcd)
            {
                var key = Google.Protobuf.ByteString.Empty;
                return $"put {await cluster.CountAsync(etcd.PutAsync)}, get {await cluster.CountAsync(etcd.GetAsync)}, "
                    + $"lock {await cluster.CountAsync(async () => key = await etcd.LockAsync(1))}, "
                    + $"unlock {await cluster.CountAsync(() => etcd.UnlockAsync(key))}";
            }
        });

    [Theory]
    [InlineData(3, "SET 1 1, GET 1, 100 SET 3 3, 100 GET 2")]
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
