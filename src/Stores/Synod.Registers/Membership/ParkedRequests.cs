using Synod.Registers.Changes;
using Synod.Registers.Requests;

namespace Synod.Registers.Membership;

/// <summary>
/// The requests of clients while a node changes its configuration. Changes keep their numbers, so one that has already
/// happened under the old configuration does not happen again.
/// </summary>
internal sealed class ParkedRequests
{
    /// <summary>What waits for a round of a register, in order.</summary>
    public List<(ReadOnlyMemory<byte> Key, ulong Hash, PendingChange Change)> Changes { get; } = [];

    /// <summary>Reads and scans, which begin again.</summary>
    public List<RegisterRequest> Reads { get; } = [];
}
