using Synod.Server.CommandLine;
using Synod.Server.Trust;
using Synod.Transport.Tls;

namespace Synod.Server.Setup;

/// <summary>What the authority in a directory has issued for each name.</summary>
internal sealed class IssuedNames(string directory)
{
    private readonly CertificateAuthority _authority = new(directory);

    /// <summary>A name that differs only in case, or null. On Windows and macOS, both have the same files.</summary>
    public string? OtherCaseOf(string name) => UserFiles.Use(() => Directory.GetFiles(directory, "*.crt"))
        .Select(Path.GetFileNameWithoutExtension)
        .FirstOrDefault(other => other != name && name.Equals(other, StringComparison.OrdinalIgnoreCase));

    public bool HasFile(string name) => File.Exists(_authority.CertificateFileOf(name));

    /// <summary>Whether any certificate of a name is not revoked, even if its file is gone.</summary>
    public bool HasUnrevoked(string name) => File.Exists(Path.Combine(directory, "issued", name))
        && UserFiles.Use(() => _authority.SerialsOf(name).Except(RevokedSerials()).Any());

    /// <summary>The users that have the file of a certificate, and are not revoked.</summary>
    public IEnumerable<string> Users() => UserFiles.Use(() => Directory.GetFiles(directory, "*.crt"))
        .Select(static file => Path.GetFileNameWithoutExtension(file)).Order(StringComparer.Ordinal)
        .Where(name => HasUnrevoked(name) && HostsOf(name) is []);

    /// <summary>The hosts of a member's certificate; empty for any other name.</summary>
    public string[] HostsOf(string name) => UserFiles.Use<string[]>(() =>
    {
        if (!HasFile(name))
        {
            return [];
        }
        using var certificate = CertificateFiles.Read(_authority.CertificateFileOf(name));
        return [.. CertificateRules.HostsOf(certificate)];
    });

    private IEnumerable<string> RevokedSerials() => _authority.ReadRevoked().Entries.Select(static each => each.Serial);
}
