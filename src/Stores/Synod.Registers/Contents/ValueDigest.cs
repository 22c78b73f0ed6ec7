using System.Security.Cryptography;

namespace Synod.Registers.Contents;

/// <summary>
/// Names a value by its content. Clients choose the values, so the hash must be cryptographic. Otherwise a collision
/// could replace a chosen value by an older one.
/// </summary>
internal static class ValueDigest
{
    public static byte[] Of(ReadOnlySpan<byte> value) => SHA256.HashData(value);
}
