using Synod.Hosting.Certificates;

namespace Synod.Server.Trust;

/// <summary>Keeps a revocation from cutting off a member by mistake.</summary>
internal static class CutOffRule
{
    /// <summary>Returns null, or the line for the operator.</summary>
    /// <param name="members">All members.</param>
    /// <param name="ids">The certificates to revoke.</param>
    /// <param name="renewed">The names that are meant to go on with a new certificate.</param>
    public static string? Refusal(IEnumerable<MemberTrust> members, ulong[] ids, string[] renewed) => members
        .Select(member => member switch
        {
            { Report: null } when renewed.Contains(member.Name) =>
                $"{member.Name} does not answer, and may still use such a certificate",
            { Report: { } report } when member.UsesAny(ids.Except(report.RevokedIds())) =>
                $"{member.Name} still uses such a certificate",
            _ => null,
        }).OfType<string>()
        .Select(static reason => $"{reason}. Install its new one first or, if its key is stolen, add --cut-off")
        .FirstOrDefault();
}
