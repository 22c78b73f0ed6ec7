namespace Synod.Paxos;

/// <summary>
/// The 64-bit FNV-1a hash (Fowler, Noll, Vo). The same bytes have the same hash in every process and on every machine,
/// unlike the hashes of the platform. It does not protect against an adversary.
/// </summary>
public static class Fnv1a
{
    /// <summary>The hash of no bytes.</summary>
    public const ulong Start = 14695981039346656037;

    private const ulong Prime = 1099511628211;

    /// <summary>The hash of <paramref name="bytes"/>.</summary>
    /// <param name="bytes">The bytes to hash.</param>
    /// <param name="before">
    /// The hash of the bytes before these, for a hash in parts: <c>Of(b, Of(a))</c> is the hash of a followed by b.
    /// </param>
    public static ulong Of(ReadOnlySpan<byte> bytes, ulong before = Start)
    {
        var hash = before;
        foreach (var b in bytes)
        {
            hash = unchecked((hash ^ b) * Prime);
        }
        return hash;
    }
}
