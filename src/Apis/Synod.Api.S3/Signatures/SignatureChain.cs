using System.Security.Cryptography;
using System.Text;
using Synod.Api.S3.Protocol;

namespace Synod.Api.S3.Signatures;

/// <summary>The signatures of one request in Signature Version 4. Each one in the body covers the one before.</summary>
internal sealed class SignatureChain(string secret, string time, string scope)
{
    public const string Algorithm = "AWS4-HMAC-SHA256";

    private readonly byte[] _key = scope.Split('/').Aggregate(Encoding.UTF8.GetBytes("AWS4" + secret), Sign);
    private string _previous = "";

    public static string EmptyHash { get; } = HashOf("");

    public bool IsRequestSigned(string canonical, string signature) => Accept("", HashOf(canonical), signature);

    /// <summary>The signature that a client sends with a request.</summary>
    public string SignRequest(string canonical) => SignatureOf("", HashOf(canonical));

    /// <summary>The signature of a form covers only its policy.</summary>
    public string SignPolicy(string policy) => Convert.ToHexStringLower(Sign(_key, policy));

    public void VerifyPiece(byte[] hash, string signature) =>
        Verify("-PAYLOAD", $"{_previous}\n{EmptyHash}\n{Convert.ToHexStringLower(hash)}", signature);

    public void VerifyTrailer(string trailer, string signature) =>
        Verify("-TRAILER", $"{_previous}\n{HashOf(trailer)}", signature);

    private static string HashOf(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    private static byte[] Sign(byte[] key, string text) => HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text));

    private void Verify(string kind, string content, string signature)
    {
        if (!Accept(kind, content, signature))
        {
            throw S3Exception.WrongSignature();
        }
    }

    private string SignatureOf(string kind, string content) =>
        Convert.ToHexStringLower(Sign(_key, $"{Algorithm}{kind}\n{time}\n{scope}\n{content}"));

    private bool Accept(string kind, string content, string signature)
    {
        _previous = SignatureOf(kind, content);
        return CryptographicOperations.FixedTimeEquals(
            Encoding.UTF8.GetBytes(_previous), Encoding.UTF8.GetBytes(signature));
    }
}
