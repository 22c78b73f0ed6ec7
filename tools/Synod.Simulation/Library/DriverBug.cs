namespace Synod.Simulation.Library;

/// <summary>Mistakes that a host of the library could make, or its driver. The judges must find each one.</summary>
internal enum DriverBug
{
    None,

    /// <summary>An append returns at once, and is written with the next one.</summary>
    SendsBeforeSync,

    /// <summary>The disk reports syncs that it has not made.</summary>
    LostSyncs,

    /// <summary>A snapshot replaces the records without the promise and the open votes.</summary>
    SnapshotForgetsVotes,

    /// <summary>Every start has the same number, so its commands look like those of the previous start.</summary>
    SameLifeAgain,

    /// <summary>A read does not ask the other members.</summary>
    LocalRead,

    /// <summary>The host makes a request again after an unknown outcome.</summary>
    RepeatsUnknown,

    /// <summary>A member that needs a snapshot never gets one.</summary>
    NoSnapshotIsSent,
}
