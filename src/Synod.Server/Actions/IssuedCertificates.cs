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
        var authority = new CertificateAuthority(directory);
        List<ClientCertificate> ofUsers = [];
        foreach (var name in new IssuedNames(directory).Users())
        {
            using var certificate = CertificateFiles.Read(authority.CertificateFileOf(name));
            ofUsers.Add(new(name, CertificateReview.EndOf(certificate), IsConnected: false));
        }
        return ClientCertificateRules.Findings(ofUsers, now).ToList();
    });
}
