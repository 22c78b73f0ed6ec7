using System.Text;

namespace Synod.Protocol.ZeroMq;

/// <summary>The first bytes of a connection in both directions: version and security mechanism.</summary>
internal static class Greeting
{
    public const int Length = 64;

    /// <summary>ZeroMQ sends its mechanism after it has received this many bytes.</summary>
    public const int VersionLength = MajorVersionAt + 1;

    private const byte SignatureStart = 0xFF;
    private const byte SignatureEnd = 0x7F;
    private const int MajorVersionAt = 10;
    private const int MechanismAt = 12;
    private const int MechanismBytes = 20;
    private const int AsServerAt = MechanismAt + MechanismBytes;
    private const byte MajorVersion = 3;

    /// <summary>A greeting for version 3.0 without encryption.</summary>
    /// <param name="isPlain">Whether the client sends a name and a password: the mechanism PLAIN.</param>
    /// <param name="isServer">Whether the sender checks the password.</param>
    public static byte[] Create(bool isPlain = false, bool isServer = false)
    {
        var greeting = new byte[Length];
        greeting[0] = SignatureStart;
        greeting[MajorVersionAt - 1] = SignatureEnd;
        greeting[MajorVersionAt] = MajorVersion;
        greeting[AsServerAt] = isPlain && isServer ? (byte)1 : (byte)0;
        (isPlain ? "PLAIN"u8 : "NULL"u8).CopyTo(greeting.AsSpan(MechanismAt));
        return greeting;
    }

    /// <summary>Whether the first byte of a connection can belong to a greeting.</summary>
    public static bool CanStartWith(byte first) => first == SignatureStart;

    /// <summary>Whether a greeting names the mechanism PLAIN.</summary>
    public static bool IsPlain(ReadOnlySpan<byte> greeting) => greeting[MechanismAt..].StartsWith("PLAIN"u8);

    /// <summary>Why the sender of a greeting cannot be served; null if it can.</summary>
    public static string? ProblemOf(ReadOnlySpan<byte> greeting)
    {
        var mechanism = Encoding.ASCII.GetString(greeting.Slice(MechanismAt, MechanismBytes)).TrimEnd('\0');
        return greeting[MajorVersionAt] < MajorVersion ? "its ZeroMQ is older than version 4"
            : mechanism is not ("NULL" or "PLAIN")
                ? $"it wants the mechanism {mechanism}; only connections without encryption are served"
            : null;
    }
}
