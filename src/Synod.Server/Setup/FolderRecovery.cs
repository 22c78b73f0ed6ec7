using System.Security.Cryptography;
using Synod.KeyValue.Access;
using Synod.Server.CommandLine;
using Synod.Server.Commands;
using Synod.Server.Serving;
using Synod.Server.Setup.Deploy;
using Synod.Server.Trust;
using Synod.Transport.Tls;

namespace Synod.Server.Setup;

/// <summary><c>synod setup recover</c>: writes the operator's folder from the files of the members.</summary>
internal sealed class FolderRecovery(string path, RemoteMachines remotes, TextWriter output)
{
    private const int MachinesMax = 256;

    private readonly ClusterFolder _folder = new(path);

    public async Task RunAsync(string host)
    {
        var found = await ReadMachinesAsync(host).ConfigureAwait(false);
        var newest = found.MaxBy(static each => each.Stamp)!;
        var plan = ClusterPlan.OfSettings(newest.Settings);
        var isOldCopy = _folder.Exists;
        if (isOldCopy)
        {
            RequireSameAuthority(plan, newest);
        }
        else
        {
            plan.Validate();
            _folder.CreateDirectory();
        }
        using var turn = await _folder.LockAsync().ConfigureAwait(false);
        UserFiles.Use(() => Write(plan, newest, found, isOldCopy));
        if (isOldCopy)
        {
            output.WriteLine($"{path} has the settings and certificates of the members, and keeps its authority.");
            return;
        }
        output.WriteLine($"""
            {path} has the settings and certificates of the members, and a new authority beside the old one.
            The clients go on with their old files. To let the members accept you, run:
              {_folder.DeployCommand}
            """);
    }

    private static UserErrorException Failure(string reason) =>
        new($"nothing was changed, because {reason}", SynodCommandLine.ExitCodeFailure);

    /// <summary>Follows the lists of all machines, because the first one can have missed a change of members.</summary>
    private async Task<List<InstalledMember>> ReadMachinesAsync(string first)
    {
        List<string> hosts = [first];
        List<InstalledMember> found = [];
        for (var i = 0; i < Math.Min(hosts.Count, MachinesMax); i++)
        {
            await remotes.ConnectAsync([hosts[i]]).ConfigureAwait(false);
            var failure = remotes.FailureOf(hosts[i]);
            var member = failure is null ? await ReadAsync(remotes.SurveyOf(hosts[i])).ConfigureAwait(false) : null;
            if (member is null || member.Token != (found.FirstOrDefault() ?? member).Token)
            {
                var reason = failure ?? $"{hosts[i]} has no member of this cluster that synod setup has installed";
                output.WriteLine(i == 0 ? throw Failure(reason) : $"Left out: {reason}");
                continue;
            }
            found.Add(member);
            // The first host can be an alias, and a second shell on its machine would wait for the lock.
            var others = ClusterPlan.OfSettings(member.Settings).Members.Where(each => each.Name != found[0].Name);
            hosts.AddRange([.. others.Select(static each => each.Host).Except(hosts)]);
        }
        return found;
    }

    private static async Task<InstalledMember?> ReadAsync(MachineSurvey machine)
    {
        var settings = await machine.ReadSettingsAsync().ConfigureAwait(false);
        var stampFile = new Installation("", settings).StampFile;
        var stamp = FolderStamp.Parse(await machine.ReadAsync(stampFile).ConfigureAwait(false));
        if (stamp == 0 || !settings.TryGetValue(ServeSettings.Name, out var name) || !ClusterFolder.IsName(name))
        {
            return null;
        }
        Dictionary<string, string> files = [];
        foreach (var file in MemberFiles.CertificateNamesOf(name))
        {
            var text = await machine.ReadAsync($"{Installation.CertificatesDirectory}/{file}").ConfigureAwait(false);
            if (text is null)
            {
                return null;
            }
            files[file] = text;
        }
        return new InstalledMember(name, settings, stamp, files);
    }

    private void RequireSameAuthority(ClusterPlan plan, InstalledMember newest)
    {
        using var own = UserFiles.Use(new CertificateAuthority(_folder.CertificatesDirectory).Load);
        var token = ServeSettings.InitialClusterToken;
        if (_folder.ReadPlan().Shared.GetValueOrDefault(token) != plan.Shared.GetValueOrDefault(token))
        {
            throw Failure($"{path} is for another cluster; name a new folder");
        }
        if (!newest.Files["ca.crt"].Contains(own.ExportCertificatePem(), StringComparison.Ordinal))
        {
            throw Failure($"the members do not trust the authority of {path}; name a new folder");
        }
    }

    private void Write(ClusterPlan plan, InstalledMember newest, List<InstalledMember> found, bool isOldCopy)
    {
        var directory = _folder.CertificatesDirectory;
        var authority = new CertificateAuthority(directory);
        var revoked = isOldCopy ? RevokedSerials() : [];
        PrivateFiles.CreateDirectory(directory);
        Take(newest, "ca.crt");
        Take(newest, "ca.crl");
        foreach (var member in found.Where(each => plan.Members.Any(planned => planned.Name == each.Name)))
        {
            Take(member, $"{member.Name}.key");
            Take(member, $"{member.Name}.crt");
            authority.Adopt(member.Name);
            new FolderStamp(member.Stamp, []).Write(_folder.FolderOfMember(member.Name));
        }
        if (!isOldCopy)
        {
            using var certificate = CertificateFiles.Read(authority.CertificateFileOf(newest.Name));
            var old = authority.ReadAuthorities().FirstOrDefault(each => each.Subject == certificate.Issuer)
                ?? throw new CryptographicException($"{newest.Name} does not trust its own authority");
            new ReplacementFiles(directory).BeginWithoutKey(old, TimeSpan.FromDays(CertsCommand.AuthorityDays));
        }
        else if (revoked.Except(RevokedSerials()).ToList() is [_, ..] own)
        {
            authority.Revoke(own, DateTimeOffset.UtcNow);
        }
        _folder.EndFounding();
        _folder.Renew([AccessState.Root]); // The one in an old copy can be revoked.
        _folder.Write(plan);

        List<string> RevokedSerials() => [.. authority.ReadRevoked().Entries.Select(static each => each.Serial)];

        void Take(InstalledMember member, string file) => CertificateAuthority.Write(
            Path.Combine(directory, file), member.Files[file], isSecret: Path.GetExtension(file) == ".key");
    }

    private sealed record InstalledMember(
        string Name, Dictionary<string, string> Settings, long Stamp, Dictionary<string, string> Files)
    {
        public string? Token => Settings.GetValueOrDefault(ServeSettings.InitialClusterToken);
    }
}
