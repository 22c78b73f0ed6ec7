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
}
