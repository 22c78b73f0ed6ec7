using Synod.Transport.Tls;

namespace Synod.Transport.Tests.World;

/// <summary>An authority in a temporary directory, with certificates for n1 and n2.</summary>
internal sealed class Certificates : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("synod-certs");
    private readonly List<TlsEndpoint> _endpoints = [];

    public Certificates()
    {
        Authority = new CertificateAuthority(_directory.FullName);
        Authority.Create(DateTimeOffset.UtcNow.AddDays(-10), TimeSpan.FromDays(20));
        Issue("n1", ["127.0.0.1"]);
        Issue("n2", ["127.0.0.1"]);
    }

    public CertificateAuthority Authority { get; }

    public CollectedLog Log { get; } = new(static () => { });

    public void Issue(string name, string[] hosts, int daysAgo = 0) =>
        Authority.Issue(name, hosts, DateTimeOffset.UtcNow.AddDays(-daysAgo), TimeSpan.FromDays(1));

    public TcpPeersOptions Secure(TcpPeersOptions options) => Secure(options, Authority.SettingsOf($"{options.Self}"));

    public TcpPeersOptions Secure(TcpPeersOptions options, TlsSettings settings)
    {
        _endpoints.Add(new TlsEndpoint(settings, TimeProvider.System, Log));
        return options with
        {
            Tls = _endpoints[^1],
            ListensWithTls = true,
            Members = options.Members.ToDictionary(member => member.Key, member => member.Value with { IsTls = true }),
        };
    }

    public void Dispose()
    {
        _endpoints.ForEach(endpoint => endpoint.Dispose());
        _directory.Delete(recursive: true);
    }
}
