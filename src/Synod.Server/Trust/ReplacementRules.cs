using Synod.Hosting.Certificates;

namespace Synod.Server.Trust;

/// <summary>In this order, both ends of each connection accept each other at all times.</summary>
internal enum ReplacementStep
{
    TrustBoth = 1,
    RenewUsers,
    RenewMembers,
    DropOld,
    Done,
}

/// <summary>Finds the first incomplete step in the replacement of an authority.</summary>
/// <param name="Old">The old authority, as the members report it.</param>
/// <param name="New">The new one.</param>
internal sealed record ReplacementRules(ulong Old, ulong New)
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
            (ReplacementStep.RenewMembers, With(port => port.Issuers.Contains(Old))),
            (ReplacementStep.DropOld, With(port => port.Authorities.Contains(Old))),
        ];
        var (next, names) = steps.FirstOrDefault(static step => step.Names.Length > 0, (ReplacementStep.Done, []));
        if (AwaitsClients && next is ReplacementStep.RenewMembers or ReplacementStep.DropOld)
        {
            return (ReplacementStep.RenewUsers, []);
        }
        return (next, names);

        string[] With(Func<PortTrust, bool> isBehind) =>
            [.. members.Where(member => member.Report!.Ports.Any(isBehind)).Select(static member => member.Name)];
    }
}
