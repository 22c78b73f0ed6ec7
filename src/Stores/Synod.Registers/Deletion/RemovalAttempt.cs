using Synod.Paxos.Registers;
using Synod.Registers.Core;

namespace Synod.Registers.Deletion;

/// <summary>One removal in progress.</summary>
internal sealed class RemovalAttempt : Attempt
{
    /// <summary>The register.</summary>
    public EmptyRegister Register { get; set; }

    /// <summary>The version of the tombstone. Later versions of the register are higher.</summary>
    public ulong Version { get; set; }

    /// <summary>Which voters hold the tombstone, and which nodes have no older change.</summary>
    public TombstoneCollection Collection { get; set; } = null!;
}
