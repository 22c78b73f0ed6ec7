namespace Synod.Contracts.Messages;

/// <summary>
/// The message in a packet of <see cref="PacketKind.Membership"/>. It is the second byte, where other kinds have their
/// version. The numbers are on the wire: none is ever reused.
/// </summary>
internal enum MemberTopic : byte
{
    /// <summary>The identities of the founders, exchanged before the first ballot.</summary>
    Bootstrap = 1,

    /// <summary>A member list, or the answer to one.</summary>
    MemberList = 2,

    /// <summary>The stores that the sender holds.</summary>
    Stores = 3,

    /// <summary>How far the journals of both members have come. These packets are also stored.</summary>
    Progress = 4,

    /// <summary>What the autopilot must know about the sender.</summary>
    Presence = 5,

    // Earlier releases have used the numbers 6 to 8.

    /// <summary>The sender's copies that are not sound, its clock, and the facts for <c>synod check</c>.</summary>
    Facts = 9,

    /// <summary>The question whether a member can do the work, its probes, and its answer.</summary>
    Proofs = 10,

    /// <summary>Like <see cref="Facts"/>, and those of backups and neglected settings. Since link level 10.</summary>
    FactsWithUpkeep = 11,

    /// <summary>Like <see cref="FactsWithUpkeep"/>, and settings and certificates of clients. Since format 9.</summary>
    FactsWithSettings = 12,
}
