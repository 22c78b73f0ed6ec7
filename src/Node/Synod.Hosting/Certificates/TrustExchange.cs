using Synod.Engine.Membership;
using Synod.Hosting.Security;
using Synod.Node;
using Synod.Node.Cluster;
using Synod.Paxos;
using Synod.Storage.Identity;
using Synod.Transport.Tls;

namespace Synod.Hosting.Certificates;

/// <summary>
/// Members exchange their <see cref="TrustReport"/> in an inquiry, which needs no leader. Both ends then refuse what
/// the other has stored.
/// </summary>
internal sealed class TrustExchange(NodeTls tls, RevocationFile file)
{
    // With these limits and all revocations, a report still fits into an inquiry.
    private const int AuthoritiesMax = 160;
    private const int ClientIssuersMax = 4;
    private const int ClientsPerIssuerMax = 5;
    private const int NameCharactersMax = 64;
    private const int ProblemCharactersMax = 300;

    /// <summary>Returns null for other inquiries. It needs no disk.</summary>
    public byte[]? Answer(DirectoryRecord self, byte[] asked)
    {
        if (TrustReport.Read(asked) is not { } report)
        {
            return null;
        }
        if (report.Cluster == self.ClusterId)
        {
            tls.Revoked.Hear(report.RevokedIds());
        }
        return OwnReport(self).Write();
    }

    /// <summary>Asks all members at once. Those that are silent until the cancellation have no report.</summary>
    public Task<MemberTrust[]> AskAllAsync(NodeLife life, CancellationToken cancellation) =>
        AskAsync(life, static _ => true, cancellation);

    public Task<MemberTrust[]> AskAsync(NodeLife life, Predicate<NodeId> isAsked, CancellationToken cancellation)
    {
        var self = life.Context.Directory.Record;
        var own = OwnReport(self);
        var question = own.Write();
        var entries = life.Keys.Node.Membership.List?.Members ?? [];
        return Task.WhenAll(entries.Where(entry => isAsked(entry.Id)).Select(async entry =>
        {
            var report = entry.Id == self.Node ? own : await ReportOfAsync(entry).ConfigureAwait(false);
            return new MemberTrust(entry.ToString(), entry.IsVoter, report);
        }));

        async Task<TrustReport?> ReportOfAsync(MemberEntry entry)
        {
            if (ClusterInquiry.AddressesOf([entry]).FirstOrDefault() is not { } peer)
            {
                return null;
            }
            var inquiry = new ClusterInquiry(life.Context.Setup);
            var answer = await inquiry.AskAsync(peer, question, cancellation).ConfigureAwait(false);
            var report = TrustReport.Read(answer.Bytes.Span);
            if (report is null || report.Cluster != self.ClusterId || report.Member != entry.Id.Number)
            {
                return null;
            }
            tls.Revoked.Hear(report.RevokedIds());
            return report;
        }
    }

    private static string Cut(string? text, int length) => string.Concat((text ?? "").Take(length));

    private static PortTrust TrustOf(TlsEndpoint port)
    {
        var files = port.Files;
        var chains = files.Inbound.Chain.Union(files.Outbound.Chain).ToList();
        var roots = files.Authorities.Where(authority => chains.Exists(link => link.Issuer == authority.Subject));
        return new PortTrust(
            [.. files.Authorities.Take(AuthoritiesMax).Select(static each => CertificateId.OfName(each.Subject))],
            [.. chains.Select(static link => CertificateId.OfName(link.Issuer))],
            [.. chains.Union(roots).Select(CertificateId.Of)]);
    }

    private TrustReport OwnReport(DirectoryRecord self)
    {
        // In this order, no connection is open with a certificate that the report lists.
        var saved = file.Saved;
        tls.CloseRevoked();
        var clients = (tls.Clients?.Connections ?? []).Where(static each => each.Chain.Length > 0)
            .GroupBy(static each => each.Chain[0].Issuer, static each => each.CommonName).Take(ClientIssuersMax)
            .SelectMany(
                static names => names.Distinct().Take(ClientsPerIssuerMax),
                static (names, name) =>
                    new ConnectedClient(Cut(name, NameCharactersMax), CertificateId.OfName(names.Key)));
        var problem = tls.Endpoints.Select(static each => each.RefusedChange).OfType<string>().FirstOrDefault();
        return new TrustReport(
            self.ClusterId, self.Node.Number, TrustReport.Pack(saved), [.. tls.Endpoints.Select(TrustOf)], [.. clients],
            Cut(problem, ProblemCharactersMax));
    }
}
