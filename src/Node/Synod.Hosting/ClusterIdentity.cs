using Synod.Engine;

namespace Synod.Hosting;

/// <summary>
/// Derives the cluster's id and the members' numbers from the initial cluster. Every member gets the same result.
/// </summary>
internal static class ClusterIdentity
{
    /// <summary>The id of the cluster: an FNV-1a hash of the token and all members.</summary>
    public static ulong IdOf(NodeHostOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return options.ToSettings().ClusterId;
    }

    /// <summary>The members with their numbers. Names are in order, and the first member has number 1.</summary>
    public static IReadOnlyList<InitialMember> MembersOf(NodeHostOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return options.ToSettings().Founders;
    }
}
