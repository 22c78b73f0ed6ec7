using System.Buffers.Binary;

namespace Synod.Registers.Values;

/// <summary>
/// The rules of a lock, for Redis clients and for applications. The content of a lock is its fencing token, followed by
/// its owner. A free lock has no content.
/// </summary>
internal static class LockRules
{
    /// <summary>The first byte of the payload. The content follows it.</summary>
    public const byte Kind = 6;

    private const int TokenBytes = sizeof(ulong);

    public static bool IsLock(ReadOnlySpan<byte> payload) => payload is [Kind, ..];

    /// <summary>
    /// Returns the content with which an owner holds the lock, or null if another owner holds it. The holder keeps its
    /// token, so it can repeat a request whose outcome is unknown. Tokens grow because they are versions.
    /// </summary>
    public static byte[]? Take(ReadOnlySpan<byte> content, ReadOnlySpan<byte> owner, ulong nextVersion)
    {
        if (!content.IsEmpty)
        {
            return IsHeldBy(content, owner) ? content.ToArray() : null;
        }
        var taken = new byte[TokenBytes + owner.Length];
        BinaryPrimitives.WriteUInt64LittleEndian(taken, nextVersion);
        owner.CopyTo(taken.AsSpan(TokenBytes));
        return taken;
    }

    /// <summary>Whether an owner may extend or release the lock.</summary>
    public static bool IsHeldBy(ReadOnlySpan<byte> content, ReadOnlySpan<byte> owner) =>
        !content.IsEmpty && owner.SequenceEqual(OwnerOf(content));

    public static ReadOnlySpan<byte> OwnerOf(ReadOnlySpan<byte> content) => content[TokenBytes..];

    /// <summary>Returns 0 for a free lock.</summary>
    public static ulong TokenOf(ReadOnlySpan<byte> content) =>
        BinaryPrimitives.TryReadUInt64LittleEndian(content, out var token) ? token : 0;

    /// <summary>Raises the token in the payload of a lock. Any other payload stays as it is.</summary>
    /// <remarks>
    /// <c>synod recover</c> also gets the registers of programs with a change function of their own. So the first byte
    /// is not enough: the token must be a version that this register can have had.
    /// </remarks>
    public static ReadOnlyMemory<byte> MoveToken(ReadOnlyMemory<byte> payload, ulong version, ulong moved)
    {
        if (payload.Span is not [Kind, .. var content] || TokenOf(content) == 0 || TokenOf(content) > version)
        {
            return payload;
        }
        var raised = payload.ToArray();
        BinaryPrimitives.WriteUInt64LittleEndian(raised.AsSpan(1), moved);
        return raised;
    }
}
