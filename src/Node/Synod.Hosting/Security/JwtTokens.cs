using System.Buffers;
using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Synod.Engine.Requests;
using Synod.KeyValue.Access;

namespace Synod.Hosting.Security;

/// <summary>
/// Signs and verifies JSON Web Tokens with etcd's claims. A token of Synod also names the password, so it outlasts
/// changes of other users. A token of another issuer ends with any change of users or roles, as in etcd.
/// </summary>
internal sealed class JwtTokens(JwtKey key, TimeSpan timeToLive, TimeProvider time)
{
    private const string StampClaim = "stamp";
    private const int TokenCharactersMax = 8192;

    /// <summary>At this number all tokens are forgotten, and verified again at their next use.</summary>
    private const int RememberedMax = 10_000;

    /// <summary>The decoder also accepts padding and spaces. With them, a token would have two forms.</summary>
    private static readonly SearchValues<char> s_tokenCharacters =
        SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.");

    private readonly ConcurrentDictionary<string, Claims> _remembered = new(StringComparer.Ordinal);

    public bool CanSign => key.CanSign;

    private double Now => time.GetUtcNow().ToUnixTimeMilliseconds() / 1000.0;

    public string Sign(Caller caller, ulong revision)
    {
        var claims = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(claims))
        {
            json.WriteStartObject();
            json.WriteString("username", caller.Name);
            json.WriteNumber("revision", revision);
            json.WriteNumber("exp", (long)Math.Ceiling(Now + timeToLive.TotalSeconds));
            json.WriteString(StampClaim, StampOf(caller.PasswordStamp));
            json.WriteEndObject();
        }
        var signed = Base64Url.EncodeToString(Encoding.ASCII.GetBytes($$"""{"alg":"{{key.Method}}","typ":"JWT"}"""))
            + "." + Base64Url.EncodeToString(claims.WrittenSpan);
        return signed + "." + Base64Url.EncodeToString(key.Sign(Encoding.ASCII.GetBytes(signed)));
    }

    /// <summary>Whether a token has the right signature, and its time has begun and not ended.</summary>
    public bool IsSigned(string token) => ClaimsOf(token) is not null;

    /// <summary>The caller of a token; null if it is not valid for these users.</summary>
    public Caller? Verify(string token, AccessState access) =>
        ClaimsOf(token) is { } claims && access.Users.TryGetValue(claims.Name, out var user)
        && claims.Revision <= access.Revision
        && (claims.Stamp is null ? claims.Revision == access.Revision : claims.Stamp == StampOf(user.PasswordStamp))
            ? new Caller(claims.Name) { PasswordStamp = user.PasswordStamp }
            : null;

    /// <summary>It is text, because many readers of JSON round large numbers.</summary>
    private static string StampOf(ulong stamp) => stamp.ToString("x", CultureInfo.InvariantCulture);

    private Claims? ClaimsOf(string token)
    {
        if (!_remembered.TryGetValue(token, out var claims) && (claims = Read(token)) is not null)
        {
            if (_remembered.Count >= RememberedMax)
            {
                _remembered.Clear();
            }
            _remembered[token] = claims;
        }
        return claims is not null && Now is var now && now >= claims.NotBefore && now < claims.Expires ? claims : null;
    }

    private Claims? Read(string token)
    {
        // The algorithm comes from the settings, so nothing of a token is parsed before its signature is verified.
        if (token.Length > TokenCharactersMax || token.Split('.') is not [var head, var body, var signature]
            || token.AsSpan().ContainsAnyExcept(s_tokenCharacters) || !Base64Url.IsValid(signature)
            || !key.Verify(Encoding.UTF8.GetBytes($"{head}.{body}"), Base64Url.DecodeFromChars(signature)))
        {
            return null;
        }
        try
        {
            using var header = JsonDocument.Parse(Base64Url.DecodeFromChars(head));
            using var payload = JsonDocument.Parse(Base64Url.DecodeFromChars(body));
            var claims = payload.RootElement;
            return header.RootElement.GetProperty("alg").ValueEquals(key.Method)
                && claims.GetProperty("username").GetString() is { } name
                ? new Claims(
                    name, claims.GetProperty("revision").GetDouble(),
                    claims.TryGetProperty(StampClaim, out var stamp) ? stamp.GetString() : null,
                    claims.TryGetProperty("nbf", out var begins) ? begins.GetDouble() : double.MinValue,
                    claims.TryGetProperty("exp", out var ends) ? ends.GetDouble() : double.MaxValue)
                : null;
        }
        catch (Exception e)
            when (e is JsonException or FormatException or KeyNotFoundException or InvalidOperationException)
        {
            return null; // A claim is missing or has another type. The client learns that its token is invalid.
        }
    }

    private sealed record Claims(string Name, double Revision, string? Stamp, double NotBefore, double Expires);
}
