using Synod.Contracts;
using Synod.Transport.Handshakes;
using Synod.Transport.Tests.World;
using Synod.Transport.Tls;

namespace Synod.Transport.Tests;

/// <summary>Members with a secret beside members without one.</summary>
public sealed class PlainLinkTests : IAsyncLifetime
{
    private static readonly Lazy<TlsSettings> s_secret = new(() => SecretCertificates.Derive("only members know this"));

    private readonly PeerWorld _world = new();
    private readonly CollectedLog _log = new(static () => { });
    private readonly List<TlsEndpoint> _endpoints = [];

    [Theory]
    [InlineData(false, false, nameof(PlainLinks.Anywhere), true)]
    [InlineData(false, true, nameof(PlainLinks.OnLoopback), true)]
    [InlineData(false, false, nameof(PlainLinks.OnLoopback), false)]
    [InlineData(false, true, nameof(PlainLinks.Nowhere), false)]
    [InlineData(true, true, nameof(PlainLinks.Anywhere), false)]
    public void An_address_may_be_plain(bool isHttps, bool isLoopback, string where, bool expected)
    {
        var plain = Enum.Parse<PlainLinks>(where);
        Assert.Equal(new LinkWays(true, expected), LinkWays.At(isHttps, isLoopback, hasCertificates: true, plain));
        Assert.Equal(new LinkWays(false, expected), LinkWays.At(isHttps, isLoopback, hasCertificates: false, plain));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_member_that_allows_plain_links_connects_with_both_kinds_and_prefers_TLS()
    {
        var plain = _world.Start(3, 3);
        var both = _world.Start(2, 3, options => WithSecret(options, PlainLinks.Anywhere));
        var strict = _world.Start(1, 3, options => WithSecret(options, PlainLinks.Nowhere));

        _world.Until("n2 has all links", () => both.IsUpToAll() && strict.Log.CountOf("need --insecure") > 0);

        Assert.Empty(plain.Of(PeerEventKind.LinkUp, 1));
        await AskAsync(both, null, PlainLinks.Anywhere);
        await AskAsync(plain, _endpoints[0], PlainLinks.Anywhere);
        await Assert.ThrowsAsync<IOException>(() => AskAsync(plain, _endpoints[0], PlainLinks.Nowhere));
        var refusal = await Assert.ThrowsAsync<IOException>(() => AskAsync(strict, null, PlainLinks.Anywhere));
        Assert.Equal(LinkWays.PlainRefused, refusal.Message);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_caller_with_the_secret_uses_TLS_although_it_allows_plain_links()
    {
        _world.Start(2, 2, options => WithSecret(options, PlainLinks.Nowhere));
        var caller = _world.Start(1, 2, options => WithSecret(options, PlainLinks.Anywhere));
        _world.Until("all lanes are up", caller.IsUpToAll);
        Assert.Equal(0, _endpoints[0].Refusals);
    }

    [Fact]
    public async Task A_member_without_certificates_calls_no_address_that_needs_them()
    {
        var called = _world.Start(2, 2);
        var caller = _world.Start(1, 2, static options => options with { PlainLinks = PlainLinks.Nowhere });

        _world.Until("it is logged", () => caller.Log.CountOf(LinkWays.NoWay) > 0);

        Assert.Empty(called.Of(PeerEventKind.LinkUp, 1));
        var refusal = await Assert.ThrowsAsync<IOException>(() => AskAsync(called, null, PlainLinks.Nowhere));
        Assert.Equal(LinkWays.NoWay, refusal.Message);
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _world.DisposeAsync();
        _endpoints.ForEach(static endpoint => endpoint.Dispose());
        _log.Dispose();
    }

    private static Task<byte[]> AskAsync(PeerNode node, TlsEndpoint? tls, PlainLinks plain) =>
        TcpInquiry.AskAsync(new PeerAddress("127.0.0.1", node.Port), [], tls, plain, CancellationToken.None);

    private TcpPeersOptions WithSecret(TcpPeersOptions options, PlainLinks plain)
    {
        _endpoints.Add(new TlsEndpoint(s_secret.Value, TimeProvider.System, _log));
        return options with { Tls = _endpoints[^1], PlainLinks = plain, ListensWithTls = plain == PlainLinks.Nowhere };
    }
}
