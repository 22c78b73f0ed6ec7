namespace Synod.Hosting.Certificates;

/// <summary>Decides whether the cluster takes a revocation, which no command can undo.</summary>
internal static class RevocationRules
{
    private const string RenewFirst = "put new certificates in use first, and then revoke the old ones with --earlier";

    /// <summary>Returns null, or the line for the operator.</summary>
    /// <param name="members">All members.</param>
    /// <param name="ids">The certificates to revoke.</param>
    /// <param name="caller">The certificates of the caller's connection.</param>
    public static string? Refusal(IReadOnlyList<MemberTrust> members, ulong[] ids, ulong[] caller)
    {
        if (caller.Intersect(ids).Any())
        {
            return $"this command has logged in with such a certificate; {RenewFirst}";
        }
        var voters = members.Where(static member => member.IsVoter).ToList();
        var hit = NamesOf(voters.Where(member => member.UsesAny(ids)));
        var left = voters.Count(member => member.Report is not null && !member.UsesAny(ids));
        return hit.Length > 0 && left <= voters.Count / 2
            ? $"without {hit}, the running voters are no majority; {RenewFirst}"
            : null;
    }

    public static string NamesOf(IEnumerable<MemberTrust> members) =>
        string.Join(", ", members.Select(static member => member.Name));
}
