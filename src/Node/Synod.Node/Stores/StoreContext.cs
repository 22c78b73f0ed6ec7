using Synod.Engine.Membership;
using Synod.Node.Cluster;
using Synod.Node.Directories;
using Synod.Node.Limits;
using Synod.Node.Machines;
using Synod.Node.Settings;
using Synod.Node.Stores.Keys;
using Synod.Node.Stores.Logs;
using Synod.Paxos;

namespace Synod.Node.Stores;

/// <summary>What the stores of a node share.</summary>
/// <param name="Setup">The settings and the machine of the node.</param>
/// <param name="Directory">The data directory.</param>
/// <param name="Limits">Where a store claims its memory.</param>
/// <param name="Links">The links to the other members.</param>
/// <param name="Journals">Gets the progress and the damage of each store's journal.</param>
/// <param name="Keys">Group 0, which decides the members.</param>
/// <param name="Fault">Stops the whole node.</param>
internal sealed record StoreContext(
    NodeSetup Setup, NodeDirectory Directory, NodeLimits Limits, NodeLinks Links, NodeJournals Journals, KeysStore Keys,
    NodeFault Fault)
{
    public required FirstSlots FirstSlots { get; init; }

    /// <summary>A gauge that depends on the proofs calls this first. It is set before the stores start.</summary>
    public Action RefreshProofs { get; set; } = static () => { };

    public Machine Machine => Setup.Machine;

    public NodeSettings Settings => Setup.Settings;

    /// <summary>The members and the catalogue.</summary>
    public MemberBoard Board => Keys.Node.Membership;

    /// <summary>Several groups can open at the same time, and each one adds itself to the board of group 0.</summary>
    public Lock Following { get; } = new();

    /// <summary>Whether a member is this node, or sends heartbeats. They pause after each change of members.</summary>
    public bool Hears(NodeId member) => member == Keys.Node.Status.Self
        || Keys.Node.LastHeartbeatOf(member) is not null || Board.BeforeChange?.Contains(member) == true;
}
