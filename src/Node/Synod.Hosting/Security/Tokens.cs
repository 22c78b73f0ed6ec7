using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Synod.Contracts.Messages;
using Synod.Engine.Requests;

namespace Synod.Hosting.Security;

/// <summary>
/// Signs and verifies tokens. A token has the caller, the time of the login, and an HMAC with the key of the cluster.
/// Every member accepts it for its time to live. Each use on a member starts that time again on this member.
/// </summary>
internal sealed class Tokens(TimeSpan timeToLive, TimeProvider time)
{
    private const string Prefix = "synod.";

    /// <summary>Further tokens are verified at each use, and expire one time to live after their login.</summary>
    private const int RememberedMax = 100_000;

    private readonly ConcurrentDictionary<string, Verified> _remembered = new(StringComparer.Ordinal);
    private long _sweptAt;

    private long Now => time.GetUtcNow().ToUnixTimeSeconds();

    public static bool LooksLikeOne(string token) => token.StartsWith(Prefix, StringComparison.Ordinal);

    public string Sign(Caller caller, ReadOnlyMemory<byte> key) => Sign(caller, Now, key);

    /// <summary>The caller of a token; null if the token is forged, has expired, or is signed with another key.</summary>
    public Caller? Verify(string token, ReadOnlyMemory<byte> key)
    {
        var now = Now;
        var isRemembered = _remembered.TryGetValue(token, out var verified);
        verified ??= Read(token, key);
        if (verified is null || HasExpired(verified, now) || !verified.Key.Span.SequenceEqual(key.Span))
        {
            return null;
        }
        verified.UsedAt = now;
        if (!isRemembered)
        {
            Remember(token, verified, now);
        }
        return verified.Caller;
    }

    private static string Sign(Caller caller, long issuedAt, ReadOnlyMemory<byte> key)
    {
        var content = new ByteWriter(64);
        content.Bytes(Encoding.UTF8.GetBytes(caller.Name));
        content.U64(caller.PasswordStamp);
        content.I64(issuedAt);
        return Prefix + Base64Url.EncodeToString([.. content.Span, .. HMACSHA256.HashData(key.Span, content.Span)]);
    }

    private static Verified? Read(string token, ReadOnlyMemory<byte> key)
    {
        // Any client could sign with the empty key.
        if (key.IsEmpty || !LooksLikeOne(token))
        {
            return null;
        }
        // Malformed parts need no check of their own: only the text that Sign writes is accepted.
        var bytes = new byte[token.Length];
        _ = Base64Url.DecodeFromChars(token.AsSpan(Prefix.Length), bytes, out _, out _);
        var content = new ByteReader(bytes);
        var caller = new Caller(Encoding.UTF8.GetString(content.Bytes().Span)) { PasswordStamp = content.U64() };
        var issuedAt = content.I64();
        return CryptographicOperations.FixedTimeEquals(
            Encoding.UTF8.GetBytes(token), Encoding.UTF8.GetBytes(Sign(caller, issuedAt, key)))
            ? new Verified(caller, key) { UsedAt = issuedAt }
            : null;
    }

    private bool HasExpired(Verified token, long now) => now - token.UsedAt > timeToLive.TotalSeconds;

    private void Remember(string token, Verified verified, long now)
    {
        if (now - _sweptAt > timeToLive.TotalSeconds)
        {
            _sweptAt = now;
            foreach (var (expired, _) in _remembered.Where(each => HasExpired(each.Value, now)))
            {
                _remembered.TryRemove(expired, out _);
            }
        }
        if (_remembered.Count < RememberedMax)
        {
            _remembered[token] = verified;
        }
    }

    private sealed record Verified(Caller Caller, ReadOnlyMemory<byte> Key)
    {
        public long UsedAt { get; set; }
    }
}
