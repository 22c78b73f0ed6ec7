using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Synod.Server.CommandLine;
using Synod.Server.Serving;
using Synod.Transport.Tls;

namespace Synod.Server.Setup;

/// <summary>The content of a member's folder.</summary>
/// <param name="Settings">The settings.</param>
/// <param name="Contents">The files by their paths in the folder, without the stamp.</param>
internal sealed record MemberFiles(
    IReadOnlyDictionary<string, string> Settings, IReadOnlyDictionary<string, byte[]> Contents)
{
    private const string ListPath = "certs/ca.crl";

    public static IEnumerable<string> CertificateNamesOf(string member) =>
        ["ca.crt", "ca.crl", $"{member}.crt", $"{member}.key"];

    /// <summary>A member that has no certificate yet lacks its two files.</summary>
    public static MemberFiles Of(IReadOnlyDictionary<string, string> settings, string certificates)
    {
        var contents = new Dictionary<string, byte[]>(StringComparer.Ordinal)
        {
            [Installation.SettingsName] = Encoding.UTF8.GetBytes(UserFiles.TextOf(ClusterFolder.Generated, settings)),
            [Installation.UnitName] = Encoding.UTF8.GetBytes(Installation.ReadUnit()),
            [Installation.PathsName] = Encoding.UTF8.GetBytes(Installation.PathsOf(settings)),
        };
        foreach (var name in CertificateNamesOf(settings[ServeSettings.Name]))
        {
            if (File.Exists(Path.Combine(certificates, name)))
            {
                contents[$"certs/{name}"] = UserFiles.Use(() => File.ReadAllBytes(Path.Combine(certificates, name)));
            }
        }
        return new MemberFiles(settings, contents);
    }

    /// <summary>The <see cref="CertificateId"/> of the member's certificate; null if it has none.</summary>
    public ulong? CertificateId => CertificatesIn($"{Settings[ServeSettings.Name]}.crt") is [var own, ..]
        ? Transport.Tls.CertificateId.Of(own)
        : null;

    public IEnumerable<ulong> RevokedIds => UserFiles.Use(() => new TlsFileReader(validAt: null, Contents)
        .ReadRevoked(Contents.ContainsKey(ListPath) ? ListPath : null).Ids);

    public X509Certificate2[] CertificatesIn(string name) => UserFiles.Use(() =>
    {
        X509Certificate2Collection found = [];
        found.ImportFromPem(Encoding.Latin1.GetString(Contents.GetValueOrDefault($"certs/{name}", [])));
        return found.ToArray();
    });

    public string? DigestOf(string path) =>
        Contents.TryGetValue(path, out var content) ? Convert.ToHexStringLower(SHA256.HashData(content)) : null;

    /// <summary>Only a change gets a new stamp, so that equal copies of a folder stay exchangeable.</summary>
    public void Write(string folder) => UserFiles.Use(() =>
    {
        var changed = Contents.Where(each => !Has(Path.Combine(folder, each.Key), each.Value)).ToList();
        if (changed.Count > 0 || FolderStamp.Read(folder).Own == 0)
        {
            FolderStamp.Advance(folder, DateTimeOffset.UtcNow);
        }
        foreach (var (path, content) in changed)
        {
            UserFiles.Write(Path.Combine(folder, path), content);
        }
    });

    private static bool Has(string file, byte[] content) =>
        File.Exists(file) && File.ReadAllBytes(file).AsSpan().SequenceEqual(content);
}
