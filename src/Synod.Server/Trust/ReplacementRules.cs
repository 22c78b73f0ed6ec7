using Synod.Hosting.Certificates;

namespace Synod.Server.Trust;

/// <summary>Both ends of each connection accept each other during all these steps.</summary>
internal enum ReplacementStep
{
    TrustBoth = 1,
    RenewMembers,
    RenewUsers,
    DropOld,
    Done,
}

/// <summary>Finds the first incomplete step in the replacement of an authority.</summary>
/// <param name="Old">The old authority, as the members report it.</param>
/// <param name="New">The new one.</param>
/// <param name="HasBridge">
/// Whether the old authority has signed the new one. A member with a new certificate then suits every client, so the
/// members go first, and no client needs both authorities.
/// </param>
internal sealed record ReplacementRules(ulong Old, ulong New, bool HasBridge)
{
    /// <summary>Only the operator knows this, because the members see no client between its connections.</summary>
    public bool AwaitsClients { get; init; }

    /// <summary>Why the reports allow no step; null if they do. A silent member could be left without links.</summary>
    public static string? Obstacle(IReadOnlyList<MemberTrust> members, params ulong[] authorities) => members
        .Select(member => member switch
        {
            { Report: null } => $"{member.Name} does not answer; start it, or remove it from the cluster",
            _ when !member.Report.Ports.Any(port => port.Authorities.Intersect(authorities).Any()) =>
                $"{member.Name} does not use the authority of this directory",
            _ => null,
        }).OfType<string>().FirstOrDefault();

    /// <summary>The place of a step in the order.</summary>
    public int NumberOf(ReplacementStep step) => (step, HasBridge) switch
    {
        (ReplacementStep.RenewUsers, false) => (int)ReplacementStep.RenewMembers,
        (ReplacementStep.RenewMembers, false) => (int)ReplacementStep.RenewUsers,
        _ => (int)step,
    };

    /// <summary>Returns the step, and the members or users that it waits for.</summary>
    /// <param name="members">All members, each with a report.</param>
    /// <param name="unissued">The users that have no new certificate yet.</param>
    /// <param name="ignoresClients">Whether connected clients with old certificates may be shut out.</param>
    public (ReplacementStep Step, string[] Names) Next(
        IReadOnlyList<MemberTrust> members, IEnumerable<string> unissued, bool ignoresClients)
    {
        var connected = members.SelectMany(static member => member.Report!.Clients)
            .Where(client => client.Issuer == Old && !ignoresClients).Select(static client => client.Name);
        (ReplacementStep Step, string[] Names)[] steps =
        [
            (ReplacementStep.TrustBoth, With(port => port.Authorities.Contains(Old) && !port.Authorities.Contains(New))),
            (ReplacementStep.RenewUsers, [.. unissued.Union(connected).Order(StringComparer.Ordinal)]),
            // The bridge behind a new certificate has the old issuer.
            (ReplacementStep.RenewMembers,
                With(port => port.Issuers.Count(Old) > (HasBridge ? port.Issuers.Count(New) : 0))),
            (ReplacementStep.DropOld, With(port => port.Authorities.Contains(Old) || port.Issuers.Contains(Old))),
        ];
        var (next, names) = steps.OrderBy(each => NumberOf(each.Step))
            .FirstOrDefault(static step => step.Names.Length > 0, (ReplacementStep.Done, []));
        if (AwaitsClients && next != ReplacementStep.Done && NumberOf(next) > NumberOf(ReplacementStep.RenewUsers))
        {
            return (ReplacementStep.RenewUsers, []);
        }
        return (next, names);

        string[] With(Func<PortTrust, bool> isBehind) =>
            [.. members.Where(member => member.Report!.Ports.Any(isBehind)).Select(static member => member.Name)];
    }
}
