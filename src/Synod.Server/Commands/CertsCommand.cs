using System.CommandLine;
using Synod.Hosting;
using Synod.Server.CommandLine;
using Synod.Server.Setup;
using Synod.Server.Trust;
using Synod.Transport.Tls;

namespace Synod.Server.Commands;

/// <summary><c>synod certs</c>: a small certificate authority for one cluster.</summary>
internal sealed class CertsCommand
{
    public const int AuthorityDays = 3650;
    public const int CertificateDays = 730;

    private const string Examples = """
        Examples:
          synod certs init
          synod certs member n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3,n3.example.org
          synod certs user root alice

          Copy ca.crt, ca.crl and the member's own two files to each member. Keep ca.key elsewhere. Then:
            synod serve --name n1 --certs certs --listen-client-urls https://10.0.0.1:2379 ...
            synod get a --endpoints https://10.0.0.1:2379 --cacert certs/ca.crt --cert certs/root.crt --key certs/root.key
        """;

    private static readonly string[] s_loopback = ["localhost", "127.0.0.1", "::1"];

    private readonly Option<string> _directory = new("--directory")
    {
        Description = "Where the authority and the certificates are stored. A profile of synod setup has its own.",
        DefaultValueFactory = _ => "certs",
    };

    /// <summary>Does the work for one name, and returns the line that reports it.</summary>
    private delegate string Work(CertificateAuthority authority, string name, TimeSpan validity);

    public static Command Build()
    {
        var certs = new CertsCommand();
        var command = new Command("certs", "Create and revoke the TLS certificates of a cluster.")
        {
            certs.Create("init", "Create the authority.", names: null, AuthorityDays, Init),
            certs.Create(
                "member", "Issue or renew certificates of members.",
                "NAME=HOST,HOST for each member. The loopback addresses are always included.", CertificateDays, Member,
                static (authority, entry) => EarlierCertificate.Check(authority, NameIn(entry), HostsIn(entry))),
            certs.Create(
                "user", "Issue or renew certificates of clients.", "The names of the users.", CertificateDays,
                static (authority, name, validity) => Issue(authority, name, [], validity),
                static (authority, name) => EarlierCertificate.Check(authority, name, [])),
            new RevokeCommand(certs._directory).Build(),
            ReplaceAuthorityCommand.Build(certs._directory),
        };
        HelpWithExamples.AddTo(command, Examples);
        return command;
    }

    public static string DirectoryOf(ParseResult parsed, Option<string> directory) =>
        parsed.GetResult(directory) is not { Implicit: false }
        && ClusterFolder.Of(Profile.Of(parsed.CommandResult)) is { } folder
            ? folder.CertificatesDirectory
            : UserPath.Resolve(parsed.GetRequiredValue(directory));

    private static string Init(CertificateAuthority authority, string name, TimeSpan validity)
    {
        authority.Create(DateTimeOffset.UtcNow, validity);
        return $"created {authority.AuthorityFile}; keep ca.key secret and away from the members";
    }

    private static string Member(CertificateAuthority authority, string entry, TimeSpan validity) =>
        Issue(authority, NameIn(entry), HostsIn(entry), validity);

    private static string NameIn(string entry) => entry.Split('=')[0];

    public static string[] HostsIn(string entry) =>
        [.. (entry.Split('=', 2) is [_, var list] ? list.Split(',') : []).Union(s_loopback)];

    private static string Issue(CertificateAuthority authority, string name, string[] hosts, TimeSpan validity)
    {
        authority.Issue(name, hosts, DateTimeOffset.UtcNow, validity);
        return $"{name}: created {authority.CertificateFileOf(name)} and {authority.KeyFileOf(name)}";
    }

    private Command Create(
        string verb, string description, string? names, int days, Work work,
        Func<CertificateAuthority, string, string?>? check = null)
    {
        var command = new Command(verb, description) { _directory };
        var subjects = new Argument<string[]>("names") { Description = names, Arity = ArgumentArity.OneOrMore };
        var validity = new Option<ushort>("--days")
        {
            Description = "How many days the certificate is valid.",
            DefaultValueFactory = _ => (ushort)days,
        };
        if (names is not null)
        {
            command.Add(subjects);
            command.Add(Profile.CreateOption());
        }
        command.Add(validity);
        command.SetAction(parsed => UserFiles.Use(() =>
        {
            var authority = new CertificateAuthority(DirectoryOf(parsed, _directory));
            var all = names is null ? [""] : parsed.GetRequiredValue(subjects);
            var notes = Array.ConvertAll(all, name => check?.Invoke(authority, name));
            foreach (var (name, note) in all.Zip(notes))
            {
                parsed.InvocationConfiguration.Output.WriteLine(
                    work(authority, name, TimeSpan.FromDays(parsed.GetValue(validity))));
                if (note is not null)
                {
                    parsed.InvocationConfiguration.Error.WriteLine($"synod: {note}");
                }
            }
            var folder = names is null ? null : ClusterFolder.Refresh(DirectoryOf(parsed, _directory));
            foreach (var name in all.Select(NameIn))
            {
                if (folder?.DeliveryTo(name) is { } delivery)
                {
                    parsed.InvocationConfiguration.Output.WriteLine($"{name}: {delivery}");
                }
            }
            return SynodCommandLine.ExitCodeDone;
        }));
        return command;
    }
}
