namespace Synod.Node.Checkup;

/// <summary>A certificate that a client has shown to a member.</summary>
/// <param name="Name">Its common name.</param>
/// <param name="End">Its end.</param>
/// <param name="IsConnected">Whether an open connection uses it.</param>
internal readonly record struct ClientCertificate(string Name, DateTimeOffset End, bool IsConnected);

/// <summary>Decides which certificates of clients must be renewed. See decision 0147.</summary>
internal static class ClientCertificateRules
{
    /// <summary>Of each kind, because a long report would not pass a line with a wrong MTU.</summary>
    private const int ReportedMax = 8;

    /// <summary>
    /// What a member reports: the certificates that end first, and the successors of those that its peers report.
    /// </summary>
    public static List<ClientCertificate> ToReport(
        IReadOnlyList<ClientCertificate> own, IEnumerable<ClientCertificate> ofPeers, DateTimeOffset now)
    {
        var ending = ofPeers.Where(each => CheckRules.EndsSoon(each.End, now))
            .Select(static each => each.Name).ToList();
        return
        [
            .. own.Where(each => CheckRules.EndsSoon(each.End, now)).OrderBy(static each => each.End).Take(ReportedMax),
            .. own.Where(each => !CheckRules.EndsSoon(each.End, now) && ending.Contains(each.Name)).Take(ReportedMax),
        ];
    }

    /// <summary>A certificate counts while it is connected, or until any member has seen a later one.</summary>
    public static IEnumerable<Finding> Findings(IEnumerable<ClientCertificate> shown, DateTimeOffset now) =>
        from certificate in shown
        group certificate by certificate.Name into same
        let latest = same.Max(static each => each.End)
        let end = same.Min(each => each.IsConnected ? each.End : latest)
        where CheckRules.EndsSoon(end, now)
        orderby end
        select new Finding(
            "client_certificate_ends", "", $"the certificate of the client {same.Key} {CheckRules.Ends(end, now)}",
            "Renew it, for example with synod setup update --renew, and let the client load its new files. If that "
            + "client is gone, revoke the certificate.");
}
