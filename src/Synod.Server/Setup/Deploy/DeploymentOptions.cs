namespace Synod.Server.Setup.Deploy;

/// <summary>What the operator has said on the command line.</summary>
internal sealed record DeploymentOptions
{
    public bool IsDry { get; init; }

    /// <summary>Null keeps the installed programs.</summary>
    public ProgramFolder? Program { get; init; }

    /// <summary>Only a program that the operator has named may replace a newer one.</summary>
    public bool AllowsDowngrade { get; init; }

    /// <summary>The file from which the cluster is founded, or null.</summary>
    public string? Backup { get; init; }

    /// <summary>The digest of the <see cref="Backup"/>; empty without one.</summary>
    public string Origin { get; init; } = "";

    public bool AllowsDowntime { get; init; }

    /// <summary>Whether the deployment ends the effect of <c>synod setup stop</c>.</summary>
    public bool StartsAgain { get; init; }

    public bool AreClientsReady { get; init; }

    /// <summary>How long the deployment waits between two steps.</summary>
    public TimeSpan WaitMax { get; init; }
}
