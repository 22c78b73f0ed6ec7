using System.Security.Cryptography.X509Certificates;
using Synod.Server.CommandLine;
using Synod.Transport.Tls;

namespace Synod.Server.Trust;

/// <summary>
/// The operator's files while an authority is replaced. Each method can be repeated after an interruption. The folder
/// <c>replacement</c> has the new authority, and the certificate of the old one, which marks the work as begun.
/// </summary>
internal sealed class ReplacementFiles(string directory)
{
    private const int KeptNameDigits = 8;

    public CertificateAuthority Authority { get; } = new(directory);

    public bool HasBegun => File.Exists(OldFile);

    /// <summary>Whether the operator has said that all clients have their new files.</summary>
    public bool AreClientsReady => File.Exists(ReadyFile);

    /// <summary>Whether the old authority has signed the new one. That needs the old key.</summary>
    public bool HasBridge => File.Exists(BridgeFile);

    public X509Certificate2 Old => field ??= HasBegun ? CertificateFiles.Read(OldFile) : Authority.Load();

    public X509Certificate2 New => field ??= Next.Load();

    /// <summary>Has a copy of the old authority, because another cluster can still need its key.</summary>
    public string KeptFolder => Path.Combine(directory, $"replaced-{Old.Thumbprint[..KeptNameDigits]}");

    private string Folder => Path.Combine(directory, "replacement");

    private string OldFile => Path.Combine(Folder, "old.crt");

    private string ReadyFile => Path.Combine(Folder, "clients-ready");

    private string BridgeFile => Path.Combine(Folder, "bridge.crt");

    private CertificateAuthority Next => new(Folder);

    public void Begin(TimeSpan validity)
    {
        var old = Old.ExportCertificatePem();
        KeepOld();
        DeleteNext();
        Next.Create(DateTimeOffset.UtcNow, validity);
        CertificateAuthority.Write(BridgeFile, Authority.Vouch(New), isSecret: false);
        CertificateAuthority.Write(OldFile, old, isSecret: false);
    }

    /// <summary>Puts a new authority beside one whose key is lost.</summary>
    public void BeginWithoutKey(X509Certificate2 old, TimeSpan validity)
    {
        Next.Create(DateTimeOffset.UtcNow, validity);
        CertificateAuthority.Write(OldFile, old.ExportCertificatePem(), isSecret: false);
        Trust(New, Old);
        UseNewKey();
    }

    /// <summary>The bridge would otherwise stay in the members' files, and end with the old authority.</summary>
    public void DropBridge()
    {
        File.Delete(Authority.BridgeFile);
        foreach (var file in Directory.GetFiles(directory, "*.crt").Except([Authority.AuthorityFile]))
        {
            using var own = CertificateFiles.Read(file);
            if (own.Issuer == New.Subject)
            {
                CertificateAuthority.Write(file, own.ExportCertificatePem(), isSecret: false);
            }
        }
    }

    /// <summary>Other authorities in the file stay.</summary>
    public void Trust(params X509Certificate2[] wanted)
    {
        var others = Authority.ReadAuthorities()
            .Where(each => each.Subject != Old.Subject && each.Subject != New.Subject);
        var pem = string.Join('\n', wanted.Concat(others).Select(static each => each.ExportCertificatePem()));
        CertificateAuthority.Write(Authority.AuthorityFile, pem, isSecret: false);
    }

    /// <summary>From now on, every command signs with the new key.</summary>
    public void UseNewKey()
    {
        if (HasBridge)
        {
            CertificateAuthority.Write(Authority.BridgeFile, File.ReadAllText(BridgeFile).TrimEnd(), isSecret: false);
        }
        var key = File.ReadAllText(Next.KeyFileOf("ca")).TrimEnd();
        CertificateAuthority.Write(Authority.KeyFileOf("ca"), key, isSecret: true);
        // Other tools need a list of each authority.
        if (!Authority.ReadRevoked().Lists.Exists(list => list.Issuer == New.SubjectName.Name))
        {
            Authority.Revoke([], DateTimeOffset.UtcNow);
        }
    }

    /// <summary>The valid certificates of the old authority. A revoked or expired one gets no successor.</summary>
    public List<(string Name, List<string> Hosts)> Unissued(IReadOnlySet<ulong> revokedInCluster)
    {
        var revoked = Authority.ReadRevoked().Entries.Select(static entry => entry.Serial).ToHashSet();
        return
        [
            .. from file in Directory.GetFiles(directory, "*.crt").Order(StringComparer.Ordinal)
               let name = Path.GetFileNameWithoutExtension(file)
               where File.Exists(Path.Combine(directory, "issued", name))
               let certificate = CertificateFiles.Read(file)
               where certificate.Issuer == Old.Subject && certificate.NotAfter > DateTime.Now
                   && !revoked.Contains(certificate.SerialNumber)
                   && !revokedInCluster.Contains(CertificateId.Of(certificate))
               select (name, CertificateRules.HostsOf(certificate)),
        ];
    }

    /// <summary>The successor is valid for as many days as the present certificate was.</summary>
    public void Reissue(string name, List<string> hosts)
    {
        using var present = CertificateFiles.Read(Authority.CertificateFileOf(name));
        // The end of the old authority has cut this one short.
        var validity = present.NotAfter >= Old.NotAfter
            ? TimeSpan.FromDays(Commands.CertsCommand.CertificateDays)
            : present.NotAfter - present.NotBefore;
        Authority.Issue(name, hosts, DateTimeOffset.UtcNow, validity);
    }

    public bool HasNewCertificate(string name) => File.Exists(Authority.CertificateFileOf(name))
        && CertificateFiles.Read(Authority.CertificateFileOf(name)).Issuer == New.Subject;

    public void ConfirmClients() => UserFiles.Write(ReadyFile, "");

    public void Finish()
    {
        File.Delete(OldFile);
        DeleteNext();
    }

    private void KeepOld()
    {
        UserFiles.CopyInto(KeptFolder, Authority.KeyFileOf("ca"), Authority.AuthorityFile, Authority.RevocationFile);
        var issued = Path.Combine(directory, "issued");
        if (Directory.Exists(issued))
        {
            UserFiles.CopyInto(Path.Combine(KeptFolder, "issued"), Directory.GetFiles(issued));
        }
    }

    /// <summary>Fails if the folder has other files, because those are the operator's.</summary>
    private void DeleteNext()
    {
        if (Directory.Exists(Folder))
        {
            string[] files = [Next.KeyFileOf("ca"), Next.AuthorityFile, Next.RevocationFile, ReadyFile, BridgeFile];
            Array.ForEach([.. files, .. Directory.GetFiles(Folder, "*.new")], File.Delete);
            Directory.Delete(Folder);
        }
    }
}
