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

    [Theory]
    [InlineData("https://n1:2380", "http://n4:2380", true)]
    [InlineData("https://n1:2380", "https://n4:2380", false)]
    [InlineData("http://n1:2380", "http://n4:2380", false)]
    [InlineData("http://n1:2380", "https://n4:2380", false)]
    public void Only_a_plain_address_in_a_cluster_with_TLS_gets_a_warning(string present, string added, bool warns)
    {
        using var output = new StringWriter();
        MemberActions.WarnOfPlainText(added, [new() { PeerURLs = { present } }], output);
        Assert.Equal(warns, output.ToString().Contains($"uses TLS, but {added} does not", StringComparison.Ordinal));
    }
}
