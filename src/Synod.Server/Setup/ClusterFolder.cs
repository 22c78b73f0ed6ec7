using System.CommandLine;
using Synod.KeyValue.Access;
using Synod.Server.CommandLine;
using Synod.Server.Commands;
using Synod.Server.Trust;
using Synod.Transport.Tls;

namespace Synod.Server.Setup;

/// <summary>How the cluster of a new folder begins.</summary>
internal enum FoundingKind
{
    Init,
    Restore,
}

/// <summary>
/// The operator's folder: the plan and the authority. The profile and the folders of members and users follow from
/// those, so they can be written again at any time. Each failure is a <see cref="UserErrorException"/>.
/// </summary>
internal sealed class ClusterFolder(string path)
{
    public const string NameRule = "a name has up to 64 letters, digits and inner - _ . @, and is not ca";
    public const string Generated = "Written by synod setup. Change it with synod setup update.";

    private const int NameCharactersMax = 64;

    public string CertificatesDirectory => Path.Combine(path, "certs");

    public bool Exists => File.Exists(PlanFile) && Directory.Exists(FolderOfMember(""));

    /// <summary>Null as soon as any command has seen the cluster. No deployment founds it from then on.</summary>
    public FoundingKind? Founding =>
        File.Exists(FoundingFile) && Enum.TryParse<FoundingKind>(UserFiles.ReadText(FoundingFile), out var kind)
            ? kind
            : null;

    /// <summary>Whether <c>synod setup stop</c> has run. The machines that it has reached have a mark too.</summary>
    public bool IsStopped => File.Exists(StoppedFile);

    /// <summary>Ends each printed command, because SYNOD_PROFILE can name another cluster.</summary>
    public string ProfileFlag => $"--profile {ShellWord.Of(path)}";

    public string DeployCommand => $"synod setup deploy {ProfileFlag}";

    private string FoundingFile => Path.Combine(path, "unfounded");

    private string StoppedFile => Path.Combine(path, "stopped");

    private string PlanFile => Path.Combine(path, "cluster.yaml");

    private string UsersDirectory => Path.Combine(path, "users");

    private CertificateAuthority Authority => new(CertificatesDirectory);

    private IssuedNames Issued => new(CertificatesDirectory);

    /// <summary>Whether a name suits a certificate, a folder and a command line.</summary>
    public static bool IsName(string name) =>
        name is [not ('.' or '-'), ..] and { Length: <= NameCharactersMax }
        && !name.EndsWith('.') // Windows drops that dot from the name of a folder.
        && !name.Equals("ca", StringComparison.OrdinalIgnoreCase)
        && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.' or '@');

    /// <summary>The folder that has a profile; null if that is the profile of an application.</summary>
    public static ClusterFolder? Of(Profile? profile) =>
        profile is not null && new ClusterFolder(profile.Folder) is var folder && File.Exists(folder.PlanFile)
            ? folder
            : null;

    /// <summary>Null also if the command has other endpoints than its profile, which can be another cluster.</summary>
    public static ClusterFolder? OfClient(ParseResult parsed) =>
        parsed.GetResult("--endpoints") is { Tokens.Count: > 0 }
        || Profile.IsOverridden(parsed.CommandResult, ClientCommands.EndpointsVariable)
            ? null
            : Of(Profile.Of(parsed.CommandResult));

    /// <summary>Brings changed certificates into the folders of members and users.</summary>
    /// <returns>Null if the directory is not the authority of such a folder.</returns>
    public static ClusterFolder? Refresh(string certificates)
    {
        var folder = Around(certificates);
        folder?.Write(folder.ReadPlan());
        return folder;
    }

    /// <summary>The folder that has its authority in this directory, or null.</summary>
    public static ClusterFolder? Around(string certificates)
    {
        var full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(certificates));
        var folder = new ClusterFolder(Path.GetDirectoryName(full) ?? full);
        return folder.CertificatesDirectory == full && folder.Exists ? folder : null;
    }

    /// <summary>How the files of a member or user reach it; null if it has no folder.</summary>
    public string? DeliveryTo(string name)
    {
        if (Directory.Exists(FolderOfMember(name)))
        {
            return $"{DeployCommand} installs {FolderOfMember(name)}";
        }
        if (name == AccessState.Root)
        {
            return "your profile has the new files";
        }
        return Directory.Exists(FolderOfUser(name)) ? $"give it {FolderOfUser(name)}" : null;
    }

    public string FolderOfMember(string name) => Path.Combine(path, "members", name);

    public string FolderOfUser(string name) => Path.Combine(UsersDirectory, name);

    public Task<IDisposable> LockAsync() => FolderLock.TakeAsync(path);

    public ClusterPlan ReadPlan() => ClusterPlan.Of(UserFiles.ReadSettings(PlanFile));

    /// <summary>Creates the folder. With an earlier one, the certificates of its applications stay valid.</summary>
    public void Create(ClusterPlan plan, ClusterFolder? earlier) => UserFiles.Use(() =>
    {
        plan.Validate();
        earlier?.Check(plan);
        CreateDirectory();
        if (earlier is null)
        {
            Authority.Create(DateTimeOffset.UtcNow, TimeSpan.FromDays(CertsCommand.AuthorityDays));
        }
        else
        {
            CopyAll(earlier.CertificatesDirectory, CertificatesDirectory);
            earlier.Users().ForEach(user => PrivateFiles.CreateDirectory(FolderOfUser(user)));
            RevokeMembersOf(earlier.ReadPlan());
            Renew([AccessState.Root, .. plan.Members.Where(HasCertificate).Select(static member => member.Name)]);
        }
        Write(plan);
        UserFiles.Write(FoundingFile, $"{(earlier is null ? FoundingKind.Init : FoundingKind.Restore)}");
    });

    public void CreateDirectory() => UserFiles.Use(() =>
    {
        ProgramFolder.Own.RequireOutside(path);
        if (Directory.Exists(path) && Directory.EnumerateFileSystemEntries(path).Any())
        {
            throw new IOException($"{path} is not empty; name a new folder, or run synod setup update {ProfileFlag}");
        }
        PrivateFiles.CreateDirectory(path);
    });

    public void MarkStopped() => UserFiles.Write(StoppedFile, "");

    public void EndStop() => UserFiles.Use(() => File.Delete(StoppedFile));

    public void EndFounding() => UserFiles.Use(() => File.Delete(FoundingFile));

    /// <summary>Issues new certificates for the members, root, and all users that are not revoked.</summary>
    /// <returns>Those users.</returns>
    public List<string> RenewAll(ClusterPlan plan)
    {
        if (new ReplacementFiles(CertificatesDirectory) is { HasBegun: true, HasBridge: false, AreClientsReady: false })
        {
            throw new UserErrorException(
                "clients with the old authority would refuse new certificates. Finish its replacement, which renews "
                + $"all; {DeployCommand} says how",
                SynodCommandLine.ExitCodeFailure);
        }
        Check(plan);
        var users = Issued.Users().Except([AccessState.Root]).ToList();
        Renew([.. plan.Members.Where(HasCertificate).Select(static member => member.Name), AccessState.Root, .. users]);
        return users;
    }

    /// <summary>A certificate keeps further hosts that the operator has given it, such as a load balancer.</summary>
    public void Renew(List<string> names)
    {
        names.ForEach(name => CheckIssue(name, Issued.HostsOf(name)));
        names.ForEach(name => Issue(name, Issued.HostsOf(name)));
    }

    /// <summary>Revokes the certificates of a removed member. The members add their new list to the cluster.</summary>
    public void Retire(PlannedMember member)
    {
        var plan = ReadPlan();
        if (plan.Retired.Contains(member))
        {
            Revoke(member.Name);
            Forget(member.Name, isMember: true);
            Write(plan with { Retired = [.. plan.Retired.Except([member])] });
        }
    }

    /// <summary>Finds what would stop <see cref="Write"/>, before a command changes the cluster.</summary>
    public void Check(ClusterPlan plan)
    {
        plan.Validate();
        foreach (var member in plan.Members.Union(plan.Adding).Where(member => !HasCertificate(member)))
        {
            CheckIssue(member.Name, [member.Host]);
        }
    }

    /// <summary>Finds what would stop <see cref="AddUser"/>, before a command changes the cluster.</summary>
    public void CheckUser(string name, bool isNew)
    {
        ReadPlan().Validate();
        CheckIssue(name, []);
        // A certificate without a folder was issued in advance, with synod certs user.
        var hadOwner = !Issued.HasFile(name) || Directory.Exists(FolderOfUser(name));
        if (isNew && hadOwner && Issued.HasUnrevoked(name))
        {
            throw new UserErrorException(
                $"the certificate of an earlier {name} would fit this user; first run: synod certs revoke {name} "
                + ProfileFlag,
                SynodCommandLine.ExitCodeFailure);
        }
    }

    /// <summary>Stores the plan, and writes all that follows from it.</summary>
    public void Write(ClusterPlan plan)
    {
        Check(plan);
        UserFiles.WriteSettings(PlanFile, Generated, plan.ToFile());
        foreach (var member in plan.Members)
        {
            if (!HasCertificate(member))
            {
                Issue(member.Name, CertsCommand.HostsIn($"={member.Host}"));
            }
            MemberFiles.Of(plan.SettingsOf(member), CertificatesDirectory).Write(FolderOfMember(member.Name));
        }
        if (!File.Exists(Authority.CertificateFileOf(AccessState.Root)))
        {
            Issue(AccessState.Root, []);
        }
        UserFiles.WriteSettings(
            Path.Combine(path, Profile.FileName), Generated, plan.ProfileOf(AccessState.Root, "certs/"));
        Users().ForEach(user => WriteUser(user, plan));
    }

    /// <summary>Writes the folder of a user. It keeps a certificate that is not revoked.</summary>
    /// <returns>Whether the certificate is new.</returns>
    public bool AddUser(string name)
    {
        var isNew = !Issued.HasFile(name) || !Issued.HasUnrevoked(name);
        if (isNew)
        {
            Issue(name, []);
        }
        WriteUser(name, ReadPlan());
        EndFounding();
        return isNew;
    }

    /// <summary>Deletes the files of a member or user that has left, so that its name gets a new key.</summary>
    /// <returns>Whether it had a certificate.</returns>
    public bool Forget(string name, bool isMember) => UserFiles.Use(() =>
    {
        var folder = isMember ? FolderOfMember(name) : FolderOfUser(name);
        if (!IsName(name) || name == AccessState.Root || !Issued.HasFile(name) || Issued.OtherCaseOf(name) is not null
            || (Issued.HostsOf(name).Length > 0) != isMember)
        {
            return false;
        }
        File.Delete(Authority.KeyFileOf(name));
        File.Delete(Authority.CertificateFileOf(name));
        if (Directory.Exists(folder))
        {
            Directory.Delete(folder, recursive: true);
        }
        return true;
    });

    private static void CopyAll(string source, string target)
    {
        UserFiles.CopyInto(target, Directory.GetFiles(source));
        foreach (var below in Directory.GetDirectories(source))
        {
            CopyAll(below, Path.Combine(target, Path.GetFileName(below)));
        }
    }

    private List<string> Users() => !Directory.Exists(UsersDirectory) ? [] :
    [
        .. UserFiles.Use(new DirectoryInfo(UsersDirectory).GetDirectories).Select(static each => each.Name)
            .Where(name => File.Exists(Authority.CertificateFileOf(name))),
    ];

    private void WriteUser(string name, ClusterPlan plan)
    {
        var folder = FolderOfUser(name);
        UserFiles.CopyInto(folder, FilesOf(name));
        UserFiles.WriteSettings(Path.Combine(folder, Profile.FileName), Generated, plan.ProfileOf(name, ""));
    }

    private string[] FilesOf(string name) =>
    [
        Authority.AuthorityFile, Authority.RevocationFile, Authority.CertificateFileOf(name), Authority.KeyFileOf(name),
    ];

    private bool HasCertificate(PlannedMember member) => Issued.HostsOf(member.Name).Contains(member.Host);

    /// <summary>The old machines keep their keys, which would otherwise open the restored cluster.</summary>
    private void RevokeMembersOf(ClusterPlan earlier)
    {
        foreach (var member in earlier.Members.Union(earlier.Retired))
        {
            Revoke(member.Name);
        }
    }

    private void Revoke(string name)
    {
        if (Issued.HasUnrevoked(name))
        {
            UserFiles.Use(() => Authority.Revoke(name, DateTimeOffset.UtcNow));
        }
    }

    private void CheckIssue(string name, string[] hosts)
    {
        if (!IsName(name))
        {
            throw new UserErrorException([$"\"{name}\": {NameRule}"]);
        }
        if (!File.Exists(Authority.KeyFileOf("ca")))
        {
            throw new UserErrorException([$"{name} needs a certificate, but {Authority.KeyFileOf("ca")} is missing"]);
        }
        if (Issued.OtherCaseOf(name) is { } other)
        {
            throw new UserErrorException([$"{name} differs from {other} only in case; choose another name"]);
        }
        UserFiles.Use(() => EarlierCertificate.Check(Authority, name, hosts));
    }

    private void Issue(string name, string[] hosts) => UserFiles.Use(
        () => Authority.Issue(name, hosts, DateTimeOffset.UtcNow, TimeSpan.FromDays(CertsCommand.CertificateDays)));
}
