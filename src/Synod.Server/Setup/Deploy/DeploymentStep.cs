namespace Synod.Server.Setup.Deploy;

internal enum StepKind
{
    /// <summary>Installs a founder with its data directory, and does not start it.</summary>
    Prepare,

    /// <summary>Ends the folder's right to found.</summary>
    Found,
    Start,

    /// <summary>Installs the files that need no restart.</summary>
    Refresh,

    /// <summary>Replaces the settings of a running member that could not start again with its own.</summary>
    Repair,
    Add,
    Remove,

    /// <summary>Disables the service of a removed member, and revokes its certificates.</summary>
    Retire,
    DrainAndRestart,
    Restart,

    /// <summary>Waits, and plans again.</summary>
    Wait,

    /// <summary>Ends the deployment with a failure.</summary>
    Stop,
}

/// <param name="Kind">What the step does.</param>
/// <param name="Member">Empty if it concerns the whole cluster.</param>
/// <param name="Detail">What differs, or the reason for a wait or stop.</param>
internal sealed record DeploymentStep(StepKind Kind, string Member = "", string Detail = "")
{
    /// <summary>Whether no member has the older version after this step, so that a new format can begin.</summary>
    public bool EndsUpgrade { get; init; }

    private string Text => Kind switch
    {
        StepKind.Prepare when Detail.Length > 0 => $"{Member}: install, and restore the backup {Detail}",
        StepKind.Prepare => $"{Member}: install as a founder",
        StepKind.Found => "found the cluster",
        StepKind.Start when Detail.Length > 0 => $"{Member}: install and start, and change {Detail}",
        StepKind.Start => $"{Member}: install and start",
        StepKind.Refresh => $"{Member}: install {Detail}, without a restart",
        StepKind.Repair => $"{Member}: install its settings again, because {Detail}",
        StepKind.Add => $"{Member}: add to the cluster",
        StepKind.Remove => $"{Member}: remove from the cluster",
        StepKind.Retire => $"{Member}: disable its service, and revoke its certificates",
        StepKind.DrainAndRestart => $"{Member}: drain, and restart for {Detail}",
        StepKind.Restart => $"{Member}: restart without a drain, for {Detail}",
        StepKind.Wait => $"wait, because {Detail}",
        _ => $"stop, because {Detail}",
    };

    public override string ToString() =>
        EndsUpgrade ? $"{Text}. It is the last member with the older version, so this can end the way back" : Text;
}
