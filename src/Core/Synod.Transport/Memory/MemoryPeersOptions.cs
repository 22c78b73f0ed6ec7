using Synod.Contracts;

namespace Synod.Transport.Memory;

/// <summary>The options of links within one process.</summary>
internal sealed record MemoryPeersOptions : PeerLinkOptions
{
    /// <summary>Connects the members of one cluster. Members of other clusters need another network.</summary>
    public required MemoryNetwork Network { get; init; }
}
