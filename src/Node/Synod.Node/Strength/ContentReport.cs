namespace Synod.Node.Strength;

/// <summary>
/// The content of a store that lies on some of the members. Status, console and metrics only show it.
/// </summary>
/// <param name="Copies">The setting of the cluster: <c>3</c> or <c>all</c>.</param>
/// <param name="FailuresTolerated">
/// How many further members can lose their disks; null before the first placement.
/// </param>
/// <param name="Problem">Why the cluster does not take the setting that a member wants; otherwise empty.</param>
/// <param name="Shares">One for each member.</param>
internal sealed record ContentReport(
    string Copies, int? FailuresTolerated, string Problem, IReadOnlyList<ShareReport> Shares);

/// <summary>The part of the content on one member.</summary>
/// <param name="Number">The number of the member.</param>
/// <param name="Member">Its name.</param>
/// <param name="Zone">Its zone, or nothing.</param>
/// <param name="Share">The part of all chunks of which it should have a copy.</param>
/// <param name="State">A fixed word, such as <c>copying</c>.</param>
internal sealed record ShareReport(uint Number, string Member, string Zone, double Share, string State)
{
    /// <summary>Null for a silent member.</summary>
    public long? UsedBytes { get; init; }

    public long? FreeBytes { get; init; }

    /// <summary>The chunks that its running pass must fetch.</summary>
    public long ToFetch { get; init; }

    /// <summary>Those of them that are done.</summary>
    public long Fetched { get; init; }

    /// <summary>The chunks that it keeps until their owners have them.</summary>
    public long ToGive { get; init; }

    /// <summary>The state with its figures.</summary>
    public string Text { get; init; } = State;
}
