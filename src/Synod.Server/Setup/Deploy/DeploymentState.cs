namespace Synod.Server.Setup.Deploy;

/// <summary>What a deployment knows of a member's machine.</summary>
internal sealed record MachineState(string Name)
{
    /// <summary>Why ssh has failed; null if the deployment has locked the machine.</summary>
    public string? Unreachable { get; init; }

    public bool IsRunning { get; init; }

    public bool HasData { get; init; }

    /// <summary>Whether the machine shows any sign of a cluster that has started.</summary>
    public bool HasBegun { get; init; }

    /// <summary>The differences that need a restart, in words for the operator.</summary>
    public IReadOnlyList<string> Changes { get; init; } = [];

    /// <summary>What the operator must do before the member can get its new settings; otherwise null.</summary>
    public string? Obstacle { get; init; }

    /// <summary>Why the running member could not start again with its settings; otherwise null.</summary>
    public string? SettingsProblem { get; init; }

    /// <summary>Whether this deployment has tried to end that problem.</summary>
    public bool WasRepaired { get; init; }

    /// <summary>Whether it has an older version than the program that the deployment installs.</summary>
    public bool NeedsUpgrade { get; init; }

    /// <summary>Empty unless an installed program is replaced.</summary>
    public string ProgramChange { get; init; } = "";

    public bool HasOldCertificates { get; init; }

    public bool HasOldMemberList { get; init; }
}

/// <summary>What keeps a cluster below full strength.</summary>
/// <param name="Member">Empty if the restart of no member may ignore it.</param>
/// <param name="IsDown">Whether that member does not answer.</param>
/// <param name="Text">The line for the operator.</param>
internal sealed record Weakness(string Member, bool IsDown, string Text);

/// <summary>What a majority of the cluster says.</summary>
/// <param name="Voters">The voters.</param>
/// <param name="Leaving">The removed members that a store still needs.</param>
/// <param name="Weaknesses">Empty at full strength.</param>
internal sealed record ClusterState(
    IReadOnlyList<string> Voters, IReadOnlyList<string> Leaving, IReadOnlyList<Weakness> Weaknesses);

/// <summary>All that the next step of a deployment depends on.</summary>
/// <param name="Members">The members of the cluster.</param>
internal sealed record DeploymentState(IReadOnlyList<MachineState> Members)
{
    /// <summary>Null if the cluster does not answer.</summary>
    public ClusterState? Cluster { get; init; }

    /// <summary>Why the cluster does not answer.</summary>
    public string Silence { get; init; } = "no member runs";

    /// <summary>Whether the folder has never seen its cluster.</summary>
    public bool MayFound { get; init; }

    /// <summary>The file of a restore; otherwise empty.</summary>
    public string Backup { get; init; } = "";

    /// <summary>The new members that have no vote yet.</summary>
    public IReadOnlyList<MachineState> Adding { get; init; } = [];

    public IReadOnlyList<string> Removing { get; init; } = [];

    /// <summary>The removed members whose service and certificates remain.</summary>
    public IReadOnlyList<MachineState> Retired { get; init; } = [];

    /// <summary>See <see cref="ClusterFolder.ProfileFlag"/>.</summary>
    public string ProfileFlag { get; init; } = "";

    /// <summary>Whether <c>synod setup stop</c> has run, and the operator has not asked for a start.</summary>
    public bool StaysStopped { get; init; }

    public bool AllowsDowntime { get; init; }

    /// <summary>Whether this deployment has seen full strength. A later weakness can then be its own doing.</summary>
    public bool WasStrong { get; init; }
}
