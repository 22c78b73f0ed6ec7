using Synod.Contracts;
using Synod.Transport.Handshakes;
using Synod.Transport.Tests.World;
using Synod.Transport.Tls;

namespace Synod.Transport.Tests;

/// <summary>An authority that also signs for other machines. The called member is n2, at 127.0.0.1.</summary>
[Trait("Category", "Slow")]
public sealed class MemberHostTests : IAsyncLifetime
{
    private readonly Certificates _certificates = new();
    private readonly PeerWorld _world = new();
    private readonly List<byte[]> _heard = [];
    private TlsEndpoint _called = null!;

    [Theory]
    [InlineData("10.0.0.1", "10.0.0.1", true)]
    [InlineData("fd00::1", "fd00:0::1", true)]
    [InlineData("n1.example", "N1.Example", true)]
    [InlineData("synod-0.peers.svc", "*.peers.svc", true)]
    [InlineData("10.0.0.1", "node1,localhost,127.0.0.1,::1,10.0.0.1", true)]
    [InlineData("10.0.0.1", "node9,localhost,127.0.0.1,::1,10.0.0.9", false)]
    [InlineData("synod-0.peers.svc", "*.svc", false)]
    [InlineData("n1", "10.0.0.9", false)] // n1 is the common name.
    public async Task A_caller_needs_a_certificate_for_the_host_of_a_member(string host, string named, bool isAdmitted)
    {
        _certificates.Issue("n1", named.Split(','));
        var called = StartCalled();
        _called.Members.Set([host]);

        var caller = _world.Start(1, 2, _certificates.Secure);

        if (isAdmitted)
        {
            _world.Until("all lanes are up", caller.IsUpToAll);
            Assert.Equal([0, 7], await AskAsync(called));
            return;
        }
        _world.Until("it is refused", () => caller.Log.CountOf("names no host in the member list") > 0);
        await Assert.ThrowsAsync<IOException>(() => AskAsync(called));
        Assert.Empty(called.Of(PeerEventKind.LinkUp, 1));
        Assert.Equal([[7]], _heard);
    }

    [Fact]
    public async Task A_former_member_reads_the_list_but_gets_no_link_and_is_not_believed()
    {
        _certificates.Issue("n1", ["n1.example"]);
        var called = StartCalled();
        _called.Members.Set(["n1.example"]);
        _called.Members.Set(["n3.example"]);

        var caller = _world.Start(1, 2, _certificates.Secure);

        _world.Until("it is refused", () => caller.Log.CountOf("names no host in the member list") > 0);
        Assert.Equal([0], await AskAsync(called));
    }

    [Fact]
    public async Task Allowed_names_replace_the_hosts()
    {
        _certificates.Issue("n1", ["elsewhere.example"]);
        var called = StartCalled(static settings => settings with { AllowedCommonNames = ["n1"] });
        Assert.Equal([0, 7], await AskAsync(called));
    }

    [Theory]
    [InlineData("shop.example,i1", "shop.example,i2", true)]
    [InlineData("one.for.all", "one.for.all", true)]
    [InlineData("other.example", "shop.example", false)]
    [InlineData("shop.example", "other.example", false)]
    public async Task Instances_need_the_name_for_discovery_or_equal_names(string caller, string own, bool isAdmitted)
    {
        _certificates.Issue("n1", caller.Split(','));
        _certificates.Issue("n2", own.Split(','));
        Func<TlsSettings, TlsSettings> discovering = static each => each with { ClusterNames = ["shop.example"] };
        var called = StartCalled(discovering);

        var refusal = await Record.ExceptionAsync(() => AskAsync(called, discovering));

        Assert.Equal(isAdmitted, refusal is null);
        Assert.Equal(!isAdmitted, refusal?.Message.Contains("for shop.example", StringComparison.Ordinal) == true);
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _world.DisposeAsync();
        _certificates.Dispose();
    }

    private PeerNode StartCalled(Func<TlsSettings, TlsSettings>? change = null) => _world.Start(2, 2, options =>
    {
        var settings = _certificates.Authority.SettingsOf("n2");
        options = _certificates.Secure(options, change?.Invoke(settings) ?? settings);
        _called = options.Tls!;
        return options with { AnswerInquiry = static asked => [0, .. asked], HearStranger = _heard.Add };
    });

    private async Task<byte[]> AskAsync(PeerNode called, Func<TlsSettings, TlsSettings>? change = null)
    {
        var settings = _certificates.Authority.SettingsOf("n1");
        using var tls = new TlsEndpoint(change?.Invoke(settings) ?? settings, TimeProvider.System, _certificates.Log);
        return await TcpInquiry.AskAsync(new("127.0.0.1", called.Port), [7], tls, PlainLinks.Nowhere, default);
    }
}
