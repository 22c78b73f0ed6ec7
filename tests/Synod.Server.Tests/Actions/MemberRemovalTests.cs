using System.Globalization;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Synod.Client.Etcd;
using Synod.Client.Tests.Etcd;
using Synod.Protocol.Etcd;
using Synod.Server.Actions;

namespace Synod.Server.Tests.Actions;

/// <summary>The cluster has removed n4, but a store still needs it. So the answers to its removal are late.</summary>
public sealed class MemberRemovalTests
{
    private static readonly Status Late = new(StatusCode.Unavailable, "etcdserver: request timed out");
    private static readonly Status NotFound = new(StatusCode.NotFound, "etcdserver: member not found");
    private static readonly Status NoLeader = new(StatusCode.Unavailable, "etcdserver: no leader");

    /// <summary>The time that each request for the removal gives the node.</summary>
    private readonly List<string> _timeouts = [];

    private Queue<Status> _removals = [];

    /// <summary>What becomes of the list when all answers to the removal are used up.</summary>
    private (bool HasMember, Status Status) _listAtEnd = (true, Status.DefaultSuccess);

    [Fact]
    public async Task A_removal_waits_until_no_store_needs_the_member()
    {
        _removals = new([Late, Late, Status.DefaultSuccess]);

        var lines = await RemoveAsync("n4");

        Assert.Empty(_removals);
        Assert.Collection(
            lines,
            static line => Assert.Contains("request timed out). Keep it and", line, StringComparison.Ordinal),
            static line => Assert.StartsWith("n4 is removed.", line, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_removal_succeeds_if_the_member_leaves_between_two_requests(bool isListedBefore)
    {
        _removals = new(isListedBefore ? [Late, NotFound] : [Late]);
        _listAtEnd.HasMember = false;

        Assert.StartsWith("n4 is removed.", (await RemoveAsync("n4"))[^1], StringComparison.Ordinal);
        Assert.Empty(_removals);
    }

    [Fact]
    public async Task A_node_that_does_not_know_the_member_does_not_end_the_wait()
    {
        _removals = new([Late, NotFound, Status.DefaultSuccess]);

        await RemoveAsync("n4");

        Assert.Empty(_removals);
    }

    [Fact]
    public async Task A_removal_says_to_keep_the_member_if_the_cluster_fails_during_the_wait()
    {
        _removals = new([Late]);
        _listAtEnd.Status = NoLeader;

        var failure = await Assert.ThrowsAsync<EtcdException>(() => RemoveAsync("n4"));

        Assert.Equal(RequestOutcome.Unknown, failure.Outcome);
        Assert.Contains("no leader; a store may still need n4, so keep it", failure.Message, StringComparison.Ordinal);
    }

    /// <summary>Otherwise the repetitions would fill the node's queue of changes.</summary>
    [Fact]
    public async Task A_removal_gives_the_node_time_for_its_own_timeout()
    {
        _removals = new([Status.DefaultSuccess]);
        var nodeTimeout = Engine.NodeOptions.DefaultRequestTimeout;

        await RemoveAsync("n4", nodeTimeout - TimeSpan.FromSeconds(1));

        var header = Assert.Single(_timeouts);
        var unit = header[^1] switch { 'S' => 1, 'm' => 1e-3, var other => throw new FormatException($"{other}") };
        Assert.True(int.Parse(header[..^1], CultureInfo.InvariantCulture) * unit > nodeTimeout.TotalSeconds, header);
    }

    [Fact]
    public async Task The_removal_of_an_unknown_member_is_refused()
    {
        var failure = await Assert.ThrowsAsync<EtcdException>(() => RemoveAsync("n5"));

        Assert.Equal(RequestOutcome.NotDone, failure.Outcome);
        Assert.Contains("the cluster has no member n5", failure.Message, StringComparison.Ordinal);
    }

    /// <summary>Returns the lines of the command.</summary>
    private async Task<string[]> RemoveAsync(string member, TimeSpan? requestTimeout = null)
    {
        var timeout = TimeSpan.FromMinutes(1);
        await using var server = await TestServer.StartAsync(TryAnswerAsync);
        using var client = new EtcdClient([server.Endpoint], requestTimeout ?? timeout);
        using var output = new StringWriter();
        using var limit = new CancellationTokenSource(timeout);
        var check = new EndpointCheck([server.Endpoint], timeout, ClientCredentials.None);
        await new MemberActions(client, check, output, limit.Token).RemoveAsync(member);
        return output.ToString().TrimEnd().Split(Environment.NewLine);
    }

    private async Task<bool> TryAnswerAsync(HttpContext context)
    {
        switch (context.Request.Path)
        {
            case "/etcdserverpb.Cluster/MemberRemove":
                _timeouts.Add(context.Request.Headers["grpc-timeout"].ToString());
                await AnswerAsync(context, new MemberRemoveResponse(), _removals.Dequeue());
                return true;
            case "/etcdserverpb.Cluster/MemberList":
                var request = MemberListRequest.Parser.ParseFrom(await TestServer.ReadMessageAsync(context));
                var (hasMember, status) = _removals.Count > 0 ? (true, Status.DefaultSuccess) : _listAtEnd;
                Member[] members = request.WithLeaving && hasMember ? [new() { ID = 4, Name = "n4" }] : [];
                await AnswerAsync(context, new MemberListResponse { Members = { members } }, status);
                return true;
            default:
                return false;
        }
    }

    private static async Task AnswerAsync(HttpContext context, Google.Protobuf.IMessage answer, Status status)
    {
        if (status.StatusCode == StatusCode.OK)
        {
            await TestServer.SendAsync(context, answer);
        }
        TestServer.End(context, (int)status.StatusCode, status.Detail);
    }
}
