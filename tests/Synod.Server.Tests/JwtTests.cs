using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Synod.Engine.Requests;
using Synod.Hosting.Security;
using Synod.KeyValue;
using Synod.KeyValue.Access;
using Synod.Paxos;
using Synod.Server.Serving;

namespace Synod.Server.Tests;

/// <summary>JSON Web Tokens, from the setting to the caller.</summary>
public sealed class JwtTests : IDisposable
{
    private const string Secret = "a secret of thirty-two characters";

    private static readonly RSA s_rsa = RSA.Create(2048);

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-test-");
    private readonly OrderedStore _store = new();
    private readonly Clock _clock = new();

    public JwtTests() => Change(new(AccessAction.AddUser) { User = "alice", Secret = "first"u8.ToArray() });

    private Caller Alice => new("alice") { PasswordStamp = _store.Access.Users["alice"].PasswordStamp };

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("RS256")]
    [InlineData("PS512")]
    [InlineData("ES384")]
    public void The_public_key_verifies_a_token_until_it_expires(string method)
    {
        using var curve = ECDsa.Create(ECCurve.NamedCurves.nistP384);
        AsymmetricAlgorithm key = method[0] == 'E' ? curve : s_rsa;
        var token = Read($"sign-method={method},ttl=10m,priv-key={FileOf(key.ExportPkcs8PrivateKeyPem())}")
            .Sign(Alice, _store.Access.Revision);
        var verifier = Read($"sign-method={method},pub-key={FileOf(key.ExportSubjectPublicKeyInfoPem())}");
        Assert.False(verifier.CanSign);
        _clock.Now += TimeSpan.FromSeconds(599);
        Assert.Equal(Alice, verifier.Verify(token, _store.Access));
        Assert.All(
            [token[..^2], token[..^4] + "AAAA", token[..(token.LastIndexOf('.') + 1)], "x" + token, "..", "a.b.!"],
            (string wrong) => Assert.Null(verifier.Verify(wrong, _store.Access)));
        _clock.Now += TimeSpan.FromSeconds(1);
        Assert.Null(verifier.Verify(token, _store.Access));
    }

    [Fact]
    public void An_own_token_ends_with_its_password_and_a_foreign_one_with_any_change()
    {
        var tokens = Read($"sign-method=HS256,priv-key={FileOf(Secret)}");
        var own = tokens.Sign(Alice, _store.Access.Revision);
        var foreign = Foreign("HS256", """{"username":"alice","revision":2}""");
        Assert.Equal(Alice, tokens.Verify(foreign, _store.Access));
        Change(new(AccessAction.AddRole) { Role = "other" });
        Assert.Null(tokens.Verify(foreign, _store.Access));
        Assert.Equal(Alice, tokens.Verify(own, _store.Access));
        Change(new(AccessAction.ChangePassword) { User = "alice", Secret = "second"u8.ToArray() });
        Assert.Null(tokens.Verify(own, _store.Access));
    }

    [Theory]
    [InlineData("none", """{"username":"alice","revision":2}""")]
    [InlineData("HS256", """{"username":"bob","revision":2}""")]
    [InlineData("HS256", """{"username":"alice"}""")]
    [InlineData("HS256", """{"username":"alice","revision":3}""")]
    [InlineData("HS256", """{"username":1,"revision":2}""")]
    [InlineData("HS256", """{"username":"alice","revision":2,"exp":"never"}""")]
    [InlineData("HS256", """{"username":"alice","revision":2,"nbf":2000}""")]
    [InlineData("HS256", "[")]
    public void A_signed_token_with_wrong_claims_is_refused(string method, string claims) =>
        Assert.Null(Read($"sign-method=HS256,priv-key={FileOf(Secret)}")
            .Verify(Foreign(method, claims), _store.Access));

    [Theory]
    [InlineData("=")]
    [InlineData(" ")]
    public void A_signature_has_only_one_form(string ending) =>
        Assert.Null(Read($"sign-method=HS256,priv-key={FileOf(Secret)}")
            .Verify(Foreign("HS256", """{"username":"alice","revision":2}""") + ending, _store.Access));

    /// <summary>Microsoft's library refuses these. See decision 0017.</summary>
    [Theory]
    [InlineData("""{"username":"alice","revision":2,"jti":17,"iss":17}""")]
    [InlineData("""{"username":"alice","revision":2,"iat":"2026-01-01T00:00:00Z"}""")]
    [InlineData("""{"username":"alice","revision":2,"exp":1e30}""")]
    public void Unused_claims_can_have_any_type_and_a_token_any_end(string claims) => Assert.Equal(
        Alice, Read($"sign-method=HS256,priv-key={FileOf(Secret)}").Verify(Foreign("HS256", claims), _store.Access));

    [Theory]
    [InlineData("sign-method=EdDSA,priv-key=PRIVATE", "not supported")]
    [InlineData("sign-method=none", "not supported")]
    [InlineData("priv-key=PRIVATE", "sign-method is missing")]
    [InlineData("sign-method=HS256,pub-key=PUBLIC", "needs a priv-key")]
    [InlineData("sign-method=RS256,priv-key=PRIVATE", "no unencrypted PEM key")]
    [InlineData("sign-method=ES512,priv-key=PRIVATE", "521 bits")]
    [InlineData("sign-method=ES256,priv-key=PUBLIC", "not a private key")]
    [InlineData("sign-method=ES256,priv-key=PRIVATE,pub-key=PUBLIC", "not a pair")]
    [InlineData("sign-method=ES256,priv-key=PRIVATE.missing", "cannot be read")]
    [InlineData("sign-method=ES256,priv-key=PRIVATE,ttl=300", "at least 1s")]
    [InlineData("sign-method=ES256,key=PRIVATE", "unknown")]
    public void A_wrong_setting_is_refused_with_its_reason(string options, string reason)
    {
        using var first = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var second = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        options = options.Replace("PRIVATE", FileOf(first.ExportECPrivateKeyPem()), StringComparison.Ordinal)
            .Replace("PUBLIC", FileOf(second.ExportSubjectPublicKeyInfoPem()), StringComparison.Ordinal);
        Assert.Contains(reason, Assert.Throws<FormatException>(() => Read(options)).Message, StringComparison.Ordinal);
    }

    private static string Foreign(string method, string claims)
    {
        var signed = Base64Url.EncodeToString(Encoding.UTF8.GetBytes($$"""{"alg":"{{method}}"}"""))
            + "." + Base64Url.EncodeToString(Encoding.UTF8.GetBytes(claims));
        return signed + "." + Base64Url.EncodeToString(
            HMACSHA256.HashData(Encoding.UTF8.GetBytes(Secret), Encoding.UTF8.GetBytes(signed)));
    }

    private JwtTokens Read(string options)
    {
        var read = TokenSetting.AddTo(new AuthenticationOptions(), "jwt," + options);
        return new JwtTokens(read.Jwt!, read.TokenTimeToLive, _clock);
    }

    private string FileOf(string content)
    {
        var path = Path.Combine(_directory.FullName, Path.GetRandomFileName());
        File.WriteAllText(path, content);
        return path;
    }

    private void Change(AccessChange change) => _store.Apply(Slot.Zero, change.ToCommand(), wantOutcome: false);

    private sealed class Clock : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = DateTimeOffset.FromUnixTimeSeconds(1000);

        public override DateTimeOffset GetUtcNow() => Now;
    }
}
