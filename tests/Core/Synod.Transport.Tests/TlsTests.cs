using System.Net.Sockets;
using Synod.Contracts;
using Synod.Contracts.Frames;
using Synod.Transport.Tests.World;
using Synod.Transport.Tls;

namespace Synod.Transport.Tests;

[Trait("Category", "Slow")]
public sealed class TlsTests : IAsyncLifetime
{
    private readonly Certificates _certificates = new();
    private readonly PeerWorld _world = new();

    [Fact]
    public void Small_and_large_frames_arrive_in_order_although_the_receiver_pauses()
    {
        var called = _world.Start(2, 2, options => _certificates.Secure(options) with { ReceiveFramesMax = 2 });
        var caller = Connect();
        List<string> frames = [.. Enumerable.Range(0, 60).Select(n => n + new string('x', n % 10 == 0 ? 3 << 20 : n))];
        frames.ForEach(frame => _world.Until("it is queued", () => caller.Send(2, PeerLane.Data, frame)));
        _world.Until("all are there", () => called.Count(PeerEventKind.Frame, 1, PeerLane.Data) == frames.Count);
        Assert.True(frames.SequenceEqual(called.Frames(1, PeerLane.Data)));
    }

    [Fact]
    public void A_certificate_of_another_authority_is_refused()
    {
        using var other = new Certificates();
        var settings = other.Authority.SettingsOf("n1") with { AuthorityFile = _certificates.Authority.AuthorityFile };
        AssertRefused("not from a trusted authority", options => other.Secure(options, settings));
    }

    [Fact]
    public void An_expired_certificate_is_refused_until_its_file_is_replaced()
    {
        _certificates.Issue("n1", ["127.0.0.1"], daysAgo: 2);
        AssertRefused("has expired", _certificates.Secure);
        _certificates.Issue("n1", ["127.0.0.1"]);
        _world.Until("it is accepted", _world[1].IsUpToAll);
    }

    [Fact]
    public void The_certificate_of_a_user_is_refused()
    {
        _certificates.Issue("n1", []);
        AssertRefused("is for a client", _certificates.Secure);
    }

    [Fact]
    public void A_member_without_tls_is_refused() => AssertRefused("accepts only links with TLS", options => options);

    [Fact]
    public async Task A_caller_without_tls_does_not_hide_why_a_certificate_is_refused()
    {
        _certificates.Authority.Revoke("n1", DateTimeOffset.UtcNow);
        var called = _world.Start(2, 2, _certificates.Secure);
        using (var probe = new RawPeer(called.Port))
        {
            probe.Write("GET /health HTTP/1.1\r\n\r\n"u8.ToArray());
            _world.Until("it is logged", () => _certificates.Log.CountOf("probably does not use TLS") == 1);
        }
        using var client = new TcpClient("127.0.0.1", called.Port);
        using var tls = new TlsEndpoint(_certificates.Authority.SettingsOf("n1"), TimeProvider.System, called.Log);
        using var revoked = await tls.ConnectAsync(client.GetStream(), "127.0.0.1", client.Dispose, default);
        _world.Until("it is logged", () => _certificates.Log.CountOf("its certificate is revoked") == 1);
    }

    [Fact]
    public void A_common_name_that_is_not_allowed_is_refused() => AssertRefused(
        "none of the allowed common names", _certificates.Secure,
        _certificates.Authority.SettingsOf("n2") with { AllowedCommonNames = ["n2", "n11"] });

    [Fact]
    public void A_host_that_is_not_allowed_is_refused() => AssertRefused(
        "none of the allowed host names", _certificates.Secure,
        _certificates.Authority.SettingsOf("n2") with { AllowedHosts = ["n1"] });

    [Fact]
    public void A_valid_certificate_does_not_admit_another_cluster() =>
        AssertRefused("wrong cluster", options => _certificates.Secure(options) with { ClusterId = 0xBAD });

    [Fact]
    public void A_member_whose_certificate_names_another_host_is_not_trusted()
    {
        _certificates.Issue("n2", ["elsewhere.example"]);
        AssertRefused("does not name the host", _certificates.Secure);
    }

    [Fact]
    public void A_revocation_closes_open_connections_and_refuses_new_ones()
    {
        var called = _world.Start(2, 2, _certificates.Secure);
        Connect();
        _certificates.Authority.Revoke("n1", DateTimeOffset.UtcNow);
        _world.Until("it is out", () => called.Of(PeerEventKind.LinkDown, 1).Count() == 3
            && _certificates.Log.CountOf(": its certificate is revoked") > 0);
        Assert.Equal(3, called.Of(PeerEventKind.LinkUp, 1).Count());
    }

    [Fact]
    public void The_removal_of_an_authority_closes_its_open_connections()
    {
        using var other = new Certificates();
        var called = _world.Start(2, 2, _certificates.Secure);
        Connect();
        File.Copy(other.Authority.AuthorityFile, _certificates.Authority.AuthorityFile, overwrite: true);
        _world.Until("it is out", () => called.Of(PeerEventKind.LinkDown, 1).Count() >= 3
            && _certificates.Log.CountOf("its authority is removed") > 0);
    }

    [Fact]
    public void A_damaged_file_leaves_the_previous_certificate_in_use()
    {
        _world.Start(2, 2, _certificates.Secure);
        File.WriteAllText(_certificates.Authority.KeyFileOf("n2"), "half a key");
        _world.Until("it is noticed", () => _certificates.Log.CountOf("n2.key cannot be used") == 1);
        Connect();
    }

    [Fact]
    public void A_damaged_key_does_not_delay_a_revocation()
    {
        _world.Start(2, 2, _certificates.Secure);
        Connect();
        File.WriteAllText(_certificates.Authority.KeyFileOf("n2"), "half a key");
        _certificates.Authority.Revoke("n1", DateTimeOffset.UtcNow);
        _world.Until("it is out", () => _certificates.Log.CountOf("Closed a connection of n1") > 0);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(-2)]
    public void A_certificate_outside_its_dates_does_not_replace_the_one_in_use(int daysAgo)
    {
        _world.Start(2, 2, _certificates.Secure);
        _certificates.Issue("n2", ["127.0.0.1"], daysAgo);
        _world.Until("it is noticed", () => _certificates.Log.CountOf("n2.crt cannot be used") > 0);
        Connect();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_file_whose_second_block_is_cut_is_refused(bool isRevocationList)
    {
        var path = isRevocationList ? _certificates.Authority.RevocationFile : _certificates.Authority.AuthorityFile;
        File.AppendAllText(path, File.ReadAllText(path)[..100]);
        var refusal = Assert.Throws<TlsFileException>(
            () => new TlsEndpoint(_certificates.Authority.SettingsOf("n1"), TimeProvider.System, _certificates.Log));
        Assert.Contains("incomplete", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_flood_of_unfinished_handshakes_does_not_keep_a_member_out()
    {
        var called = _world.Start(2, 2, options => _certificates.Secure(options) with
        {
            HandshakesInFlightMax = 8,
            HandshakeTimeout = TimeSpan.FromDays(1),
        });
        List<RawPeer> flood = [.. Enumerable.Range(0, 50).Select(_ => new RawPeer(called.Port))];
        Connect();
        Assert.Equal(1, called.Log.CountOf("the oldest is closed"));
        flood.ForEach(peer => peer.Dispose());
    }

    [Fact]
    public void A_slow_sender_is_disconnected()
    {
        var called = _world.Start(
            2, 2, options => _certificates.Secure(options) with { HandshakeTimeout = TimeSpan.FromMilliseconds(200) });
        using var slow = new RawPeer(called.Port);
        slow.Write([0x16, 3, 1, 2, 0, 1]);
        slow.ReadToEnd();
        Assert.Equal(1, called.Log.CountOf("was not finished"));
    }

    [Theory]
    [InlineData("replayed")]
    [InlineData("garbage")]
    public async Task An_injected_record_closes_the_connection_and_delivers_nothing(string kind)
    {
        var called = _world.Start(2, 2, _certificates.Secure);
        using var client = new TcpClient("127.0.0.1", called.Port);
        using var wire = new Wiretap(client.Client);
        using var tls = new TlsEndpoint(_certificates.Authority.SettingsOf("n1"), TimeProvider.System, called.Log);
        using var member = await tls.ConnectAsync(wire, "127.0.0.1", client.Dispose, default);
        await member.Stream.WriteAsync(HandshakeCodec.Write(RawPeer.HelloOf(1, 2)));
        await member.Stream.WriteAsync(HandshakeCodec.WriteWelcome());
        await member.Stream.WriteAsync(RawPeer.Framed("vote"u8.ToArray()));
        _world.Until("it is there", () => called.Count(PeerEventKind.Frame, 1, PeerLane.Data) == 1);
        Assert.Equal(-1, wire.Last.AsSpan().IndexOf("vote"u8));

        await wire.WriteAsync(kind == "replayed" ? wire.Last : [.. wire.Last[..5], .. new byte[wire.Last.Length - 5]]);

        _world.Until("it is down", () => called.Count(PeerEventKind.LinkDown, 1, PeerLane.Data) == 1);
        Assert.Equal(["vote"], called.Frames(1, PeerLane.Data));
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _world.DisposeAsync();
        _certificates.Dispose();
    }

    private PeerNode Connect()
    {
        var caller = _world.Start(1, 2, _certificates.Secure);
        _world.Until("all lanes are up", () => caller.IsUpToAll() && _world[2].IsUpToAll());
        return caller;
    }

    private void AssertRefused(string reason, Func<TcpPeersOptions, TcpPeersOptions> ofCaller, TlsSettings? own = null)
    {
        var called = _world.Start(
            2, 2, options => _certificates.Secure(options, own ?? _certificates.Authority.SettingsOf("n2")));
        var caller = _world.Start(1, 2, options => ofCaller(options) with { RepeatedLineInterval = TimeSpan.Zero });
        _world.Until(reason, () => _certificates.Log.CountOf(reason) + caller.Log.CountOf(reason) > 0);
        Assert.DoesNotContain(called.Events.Concat(caller.Events), e => e.Kind == PeerEventKind.LinkUp);
    }

    private sealed class Wiretap(Socket socket) : NetworkStream(socket)
    {
        public byte[] Last { get; private set; } = [];

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            Last = buffer.ToArray();
            return base.WriteAsync(buffer, cancellationToken);
        }
    }
}
