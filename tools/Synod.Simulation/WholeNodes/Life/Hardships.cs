namespace Synod.Simulation.WholeNodes.Life;

/// <summary>The faults and loads of a <see cref="ClusterLife"/>. Each seed draws its own subset.</summary>
[Flags]
internal enum Hardships
{
    None = 0,

    /// <summary>The members restart one after the other.</summary>
    Deployments = 1 << 0,

    /// <summary>A member gets an empty disk, or all do in a deployment.</summary>
    NewDisks = 1 << 1,

    /// <summary>A member is down for minutes.</summary>
    Absence = 1 << 2,

    /// <summary>Short crashes, partitions and stalled disks happen beside the other faults.</summary>
    Accidents = 1 << 3,

    /// <summary>Links have 10 or 20 Mbit/s, and a round trip of 40 to 150 ms.</summary>
    SlowLinks = 1 << 4,

    /// <summary>One bit in a file of values flips. No operator repairs it.</summary>
    Rot = 1 << 5,

    /// <summary>The disk of one member takes no further chunk. No operator frees space.</summary>
    FullDisk = 1 << 6,

    /// <summary>Clients write values of up to a megabyte to the keys, the registers and the object store.</summary>
    LongValues = 1 << 7,

    /// <summary>Clients create registers, leases, sessions and objects that must end in time.</summary>
    Expiry = 1 << 8,

    /// <summary>The file systems refuse what Windows refuses.</summary>
    Windows = 1 << 9,

    /// <summary>The disk of one member has no free byte for a while.</summary>
    NoSpace = 1 << 10,

    /// <summary>A backup is read at 64 kB/s.</summary>
    SlowBackups = 1 << 11,

    /// <summary>The instances find each other, and the leader chooses the voters.</summary>
    Discovery = 1 << 12,

    All = (1 << 13) - 1,
}
