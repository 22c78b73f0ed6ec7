using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Registers.Contents;

/// <summary>The hash of a key. It is the same on every node, because it also selects the key's owner.</summary>
internal static class KeyHash
{
    /// <summary>The hash of a key.</summary>
    public static ulong Of(ReadOnlySpan<byte> key) => SplitMix64.Mix(Fnv1a.Of(key));
}
