using Grpc.Core;
using Synod.Client.Etcd;

namespace Synod.Client.Tests.Etcd;

public sealed class HomeClusterTests
{
    /// <summary>A letter is the cluster of an endpoint, and a dash is an endpoint that does not serve.</summary>
    [Theory]
    [InlineData("AAB", "--B", false)]
    [InlineData("AA-", "-AB", false)]
    [InlineData("AA-", "--B", false)]
    [InlineData("AAB", "RRB", false)]
    [InlineData("AAB", "--A", true)]
    [InlineData("AAA", "--R", true)]
    [InlineData("AA-", "RRR", true)]
    [InlineData("AA-", "-RR", true)]
    [InlineData("AA-", "--A", true)]
    public async Task The_last_endpoint_needs_the_cluster_of_an_admitted_one(
        string atFirst, string later, bool isAdmitted)
    {
        var clusters = atFirst;
        var home = new HomeCluster(
            [new("http://a"), new("http://b"), new("http://c")],
            index => clusters[index] == '-'
                ? throw new EtcdException(StatusCode.Unavailable, RequestOutcome.Unknown, "down")
                : Task.FromResult(new ClusterName(clusters[index], null)));
        for (var index = 0; index < atFirst.Length; index++)
        {
            Assert.Equal(atFirst[index] == 'A', await AdmitsAsync(index));
        }

        clusters = later;

        Assert.Equal(isAdmitted, await AdmitsAsync(2));

        async Task<bool> AdmitsAsync(int index) =>
            await Record.ExceptionAsync(() => home.AdmitAsync(index, TimeSpan.FromMinutes(1), default)) is null;
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_client_passes_over_a_cluster_with_the_same_id_when_its_server_fails()
    {
        var hasLeader = true;
        var refuse = TestServer.Refusing(14, "etcdserver: no leader");
        await using var first = await TestServer.StartAsync(
            context => hasLeader ? Task.FromResult(false) : refuse(context), """{"cluster":"1/a"}""");
        await using var foreign = await TestServer.StartAsync(page: """{"cluster":"1/b"}""");
        await using var second = await TestServer.StartAsync(page: """{"cluster":"1/a"}""");
        await using var client = new SynodClient(new SynodClientOptions
        {
            Endpoints = $"{first.Endpoint.Authority},{foreign.Endpoint.Authority},{second.Endpoint.Authority}",
            RequestTimeout = TimeSpan.FromMinutes(1),
        });
        await client.Requests.Client.PutAsync(new(), default);

        hasLeader = false;
        await client.Requests.Client.PutAsync(new(), default);

        Assert.Equal([1, 0, 1], new[] { first.Puts, foreign.Puts, second.Puts });
    }
}
