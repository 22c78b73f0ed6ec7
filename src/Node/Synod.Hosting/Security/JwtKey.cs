using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Synod.Hosting.Security;

/// <summary>The key that signs and verifies JSON Web Tokens with one algorithm of RFC 7518.</summary>
internal sealed class JwtKey
{
    private const int RsaBitsMin = 2048;

    private readonly Lock _gate = new();
    private readonly HashAlgorithmName _hash;
    private readonly byte[]? _secret;
    private readonly AsymmetricAlgorithm? _key;

    /// <summary>Creates a key from the contents of its files.</summary>
    /// <param name="method">HS, RS, PS or ES, followed by 256, 384 or 512.</param>
    /// <param name="privateKey">A PEM key, or for HS the secret; null if tokens are only verified.</param>
    /// <param name="publicKey">A PEM key or certificate; null to take it from the private key.</param>
    /// <exception cref="FormatException">The method is unknown, or the keys do not fit it.</exception>
    public JwtKey(string method, byte[]? privateKey, byte[]? publicKey)
    {
        if (method is not ['H' or 'R' or 'P' or 'E', 'S', .. "256" or "384" or "512"])
        {
            throw new FormatException($"the sign-method \"{method}\" is not supported; use RS, PS, ES or HS with "
                + "256, 384 or 512, such as ES256");
        }
        (Method, CanSign, _hash) = (method, privateKey is not null, new HashAlgorithmName("SHA" + method[2..]));
        if (method[0] == 'H')
        {
            _secret = privateKey is { Length: > 0 }
                ? privateKey
                : throw new FormatException($"{method} needs a priv-key that is not empty");
            return;
        }
        _key = Import(privateKey ?? publicKey ?? throw new FormatException($"{method} needs priv-key or pub-key"));
        using var given = publicKey is null ? null : Import(publicKey);
        if (given?.ExportSubjectPublicKeyInfo().SequenceEqual(_key.ExportSubjectPublicKeyInfo()) == false)
        {
            throw new FormatException("pub-key and priv-key are not a pair");
        }
        try
        {
            _ = CanSign ? Sign([]) : null;
        }
        catch (CryptographicException e)
        {
            throw new FormatException("priv-key is not a private key", e);
        }
    }

    /// <summary>The name of the algorithm, such as <c>ES256</c>.</summary>
    public string Method { get; }

    /// <summary>Whether the private key is known.</summary>
    public bool CanSign { get; }

    private RSASignaturePadding Padding => Method[0] == 'P' ? RSASignaturePadding.Pss : RSASignaturePadding.Pkcs1;

    internal byte[] Sign(ReadOnlySpan<byte> data)
    {
        lock (_gate)
        {
            return _key switch
            {
                RSA rsa => rsa.SignData(data, _hash, Padding),
                ECDsa curve => curve.SignData(data, _hash),
                _ => CryptographicOperations.HmacData(_hash, _secret, data),
            };
        }
    }

    internal bool Verify(ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature)
    {
        lock (_gate)
        {
            return _key switch
            {
                RSA rsa => rsa.VerifyData(data, signature, _hash, Padding),
                ECDsa curve => curve.VerifyData(data, signature, _hash),
                _ => CryptographicOperations.FixedTimeEquals(Sign(data), signature),
            };
        }
    }

    private AsymmetricAlgorithm Import(byte[] file)
    {
        AsymmetricAlgorithm key = Method[0] == 'E' ? ECDsa.Create() : RSA.Create();
        var pem = Encoding.UTF8.GetString(file);
        try
        {
            if (pem.Contains("BEGIN CERTIFICATE", StringComparison.Ordinal)
                && !pem.Contains("PRIVATE KEY", StringComparison.Ordinal))
            {
                using var certificate = X509Certificate2.CreateFromPem(pem);
                key.ImportSubjectPublicKeyInfo(certificate.PublicKey.ExportSubjectPublicKeyInfo(), out _);
            }
            else
            {
                key.ImportFromPem(pem);
            }
        }
        catch (Exception e) when (e is ArgumentException or CryptographicException)
        {
            throw new FormatException($"a file has no unencrypted PEM key for {Method}", e);
        }
        var bits = Method switch
        {
            "ES256" => 256,
            "ES384" => 384,
            "ES512" => 521,
            _ => Math.Max(key.KeySize, RsaBitsMin),
        };
        return key.KeySize == bits
            ? key
            : throw new FormatException($"{Method} needs a key of {bits} bits, and this one has {key.KeySize}");
    }
}
