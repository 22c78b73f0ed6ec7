using Synod.Api.S3.Bodies;
using Synod.Api.S3.Signatures;

namespace Synod.Api.S3.Protocol;

/// <summary>Several SDKs move the headers <c>x-amz-*</c> into the query when they presign a URL.</summary>
internal static class QueryHeaders
{
    public static bool IsHeader(string parameter) => parameter.StartsWith("x-amz-", StringComparison.OrdinalIgnoreCase);

    /// <summary>Makes them headers again. Call it after the check of the signature, which covers the query.</summary>
    public static void Restore(S3Call call)
    {
        foreach (var (name, value) in call.Target.Query)
        {
            if (IsHeader(name) && !IsPlaceholder(name.ToLowerInvariant(), value))
            {
                call.Http.Request.Headers.TryAdd(name, value);
            }
        }
    }

    /// <summary>An SDK that does not know the body yet puts the digest of an empty one into the URL.</summary>
    private static bool IsPlaceholder(string name, string value) => name switch
    {
        "x-amz-sdk-checksum-algorithm" => true,
        "x-amz-content-sha256" => value.Length != SignatureChain.EmptyHash.Length || value == SignatureChain.EmptyHash,
        _ => Checksum.IsHeader(name) && Checksum.IsOfNothing(name, value),
    };
}
