using Synod.KeyValue.Access;
using Synod.Node.Strength;

namespace Synod.Node.Checkup;

/// <summary>What one member knows of its cluster and of all reports.</summary>
/// <param name="Now">Its wall clock.</param>
/// <param name="Members">All members, also itself.</param>
internal sealed record ClusterFacts(DateTimeOffset Now, IReadOnlyList<CheckedMember> Members)
{
    /// <summary>Whether clients must be users.</summary>
    public bool NeedsLogin { get; init; }

    /// <summary>The number of members that have a vote, or are getting one. Null without a list of members.</summary>
    public int? Voters { get; init; }

    /// <summary>What users lose when the upgrade is complete.</summary>
    public IReadOnlyList<EndingRight> EndingRights { get; init; } = [];

    public BackupAge? Backup { get; init; }

    public IReadOnlyList<Weakness> Weaknesses { get; init; } = [];

    /// <summary>The kinds of the raised alarms, as etcd's tools name them.</summary>
    public IReadOnlyList<string> Alarms { get; init; } = [];

    public IReadOnlyList<Duplicate> Duplicates { get; init; } = [];
}

/// <param name="Name">The name of the member.</param>
/// <param name="Facts">Null if it does not answer, cannot report, or has not reported yet.</param>
internal sealed record CheckedMember(string Name, MemberFacts? Facts)
{
    /// <summary>The version that it has announced last, or nothing.</summary>
    public string Version { get; init; } = "";

    public bool HasClientAddress { get; init; }

    public bool IsSilent { get; init; }

    /// <summary>How far its wall clock is ahead of <see cref="ClusterFacts.Now"/>; null if that is unknown.</summary>
    public TimeSpan? ClockOffset { get; init; }
}

/// <summary>Something that would hurt later.</summary>
/// <param name="Check">A fixed word for scripts, such as <c>clock</c>.</param>
/// <param name="Member">The member; empty for the whole cluster.</param>
/// <param name="Problem">What is wrong, with its figures.</param>
/// <param name="Remedy">What an operator can do.</param>
internal sealed record Finding(string Check, string Member, string Problem, string Remedy)
{
    /// <summary>All of it in one line.</summary>
    public string Text => $"{Member}{(Member.Length > 0 ? ": " : "")}{Problem}. {Remedy}";
}
