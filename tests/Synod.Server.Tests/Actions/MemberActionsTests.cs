using Synod.Client.Etcd;
using Synod.Client.Tests.Etcd;
using Synod.Server.Actions;

namespace Synod.Server.Tests.Actions;

public sealed class MemberActionsTests
{
    [Theory]
    [InlineData("https://n4.example:2380", "https://0.0.0.0:2380 --initial-advertise-peer-urls https://n4.example:2380")]
    [InlineData("zmq+tcp://n4:2380", "zmq+tcp://0.0.0.0:2380 --initial-advertise-peer-urls zmq+tcp://n4:2380")]
    [InlineData("http://10.0.0.4:2380", "http://10.0.0.4:2380")]
    [InlineData("http://[::1]:2380", "http://[::1]:2380")]
    [InlineData("http://localhost:2380", "http://localhost:2380")]
    [InlineData("zmq+ipc://run/n4", "zmq+ipc://run/n4")]
    public void The_printed_command_never_listens_on_a_host_name(string peerUrl, string expected) =>
        Assert.Equal($"--listen-peer-urls {expected}", MemberActions.PeerSettingsFor(peerUrl));

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_wait_for_a_new_voter_asks_again_while_no_member_shows_its_state()
    {
        // The command lists the members to add one, to see its vote, and before each question for the state.
        const int ListsBeforeSecondQuestion = 3;
        var timeout = TimeSpan.FromMinutes(1);
        var lists = 0;
        TestServer? self = null;
        await using var server = self = await TestServer.StartAsync(
            async context =>
            {
                if (context.Request.Path != "/etcdserverpb.Cluster/MemberList")
                {
                    return false;
                }
                if (++lists > ListsBeforeSecondQuestion)
                {
                    self!.LaterPage = PageOf("ready");
                }
                await TestServer.ReadMessageAsync(context);
                await TestServer.SendAsync(context, new Protocol.Etcd.MemberListResponse
                {
                    Members = { new Protocol.Etcd.Member { ID = 2, Name = "n2", PeerURLs = { "http://127.0.0.1:1" } } },
                });
                TestServer.End(context);
                return true;
            },
            PageOf("degraded"));
        using var client = new EtcdClient([server.Endpoint], timeout);
        using var output = new StringWriter();
        var check = new EndpointCheck([server.Endpoint], timeout, ClientCredentials.None);

        await new MemberActions(client, check, output, default)
            .AddAsync("n2", "http://127.0.0.1:1", staysLearner: false, waits: true);

        Assert.True(lists > ListsBeforeSecondQuestion);
        Assert.EndsWith("n2 votes.", output.ToString().TrimEnd(), StringComparison.Ordinal);

        static string PageOf(string state) => $$"""{"state":"{{state}}","problem":"","failuresTolerated":0}""";
    }
}
