namespace Synod.Engine.Membership;

/// <summary>How the leader changes the members by itself. Only the zone and the address differ between nodes.</summary>
internal sealed record AutopilotOptions
{
    /// <summary>The wanted number of voters. Further members stay learners.</summary>
    public int Voters { get; init; } = 3;

    /// <summary>A voter that is absent for this time loses its vote, if that is safe.</summary>
    public TimeSpan ReplaceAfter { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The voters are spread over zones, which are meant to fail independently. Empty for none.</summary>
    public string Zone { get; init; } = "";

    /// <summary>Where the others reach this node now; empty to keep the address in the member list.</summary>
    public string PeerUrl { get; init; } = "";

    /// <summary>Whether the node has started with chunks. Even as a learner it may then have their only copy.</summary>
    internal bool HasOldChunks { get; init; }

    /// <summary>A learner that is absent for this time is removed. Until then it can return with its disk.</summary>
    internal TimeSpan ForgetAfter => ReplaceAfter * 6;
}
