using Synod.Node.Checkup;
using Synod.Server.CommandLine;
using Synod.Server.Setup;
using Synod.Server.Trust;
using Synod.Transport.Tls;

namespace Synod.Server.Actions;

/// <summary>Checks the certificates in the operator's folder. Members know only those that connect.</summary>
internal static class IssuedCertificates
{
    /// <exception cref="UserErrorException">A file is unreadable.</exception>
    public static List<Finding> Check(string directory, DateTimeOffset now) => UserFiles.Use(() =>
    {
        var issued = new IssuedNames(directory);
        List<ClientCertificate> ofUsers = [];
        foreach (var file in Directory.GetFiles(directory, "*.crt").Order(StringComparer.Ordinal))
        {
            var name = Path.GetFileNameWithoutExtension(file);
            if (issued.HasUnrevoked(name) && issued.HostsOf(name) is [])
            {
                using var certificate = CertificateFiles.Read(file);
                ofUsers.Add(new(name, CertificateReview.EndOf(certificate), IsConnected: false));
            }
        }
        return ClientCertificateRules.Findings(ofUsers, now).ToList();
    });
}
