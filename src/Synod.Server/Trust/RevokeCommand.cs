using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using Synod.Hosting;
using Synod.Hosting.Certificates;
using Synod.Server.Actions;
using Synod.Server.CommandLine;
using Synod.Server.Commands;
using Synod.Server.Setup;
using Synod.Transport.Tls;

namespace Synod.Server.Trust;

/// <summary><c>synod certs revoke</c>: tells the cluster, and writes the revocation list.</summary>
internal sealed class RevokeCommand(Option<string> directory)
{
    private const string OtherCredentials = "A user's password and S3 access keys stay valid, also keys that were "
        + "created with the certificate. If it was stolen, run synod user password NAME, which ends them all.";

    private readonly Argument<string[]> _names = new("names")
    {
        Description = "Their names. Without any, all of ca.crl is sent again, for example after a restore.",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly Option<bool> _earlier = new("--earlier")
    {
        Description = "Keep the newest certificate of each name. Use it after a renewal.",
    };

    private readonly Option<string> _file = new("--file")
    {
        Description = "Revoke this certificate of your own authority, only in the cluster.",
    };

    private readonly Option<bool> _offline = new("--offline")
    {
        Description = "Only write ca.crl, for you to copy. That is the default without a login or synod setup.",
    };

    private readonly Option<bool> _cutOff = new("--cut-off")
    {
        Description = "Revoke it although a member still uses it, for example because its key is stolen.",
    };

    private string[] _serials = [];
    private ulong[] _ids = [];

    public Command Build()
    {
        var command = new Command("revoke", "Revoke all certificates of members or users, on all members and for good.")
        {
            directory, _names, _earlier, _file, _offline, _cutOff,
        };
        ClientCommands.Bind(command, TellClusterAsync);
        var connected = (AsynchronousCommandLineAction)command.Action!;
        command.SetAction(async (parsed, cancellation) =>
        {
            _ids = UserFiles.Use(() => FindIds(parsed));
            var isInCluster = !parsed.GetValue(_offline)
                && await TryClusterAsync(parsed, connected, cancellation).ConfigureAwait(false);
            // A refused revocation must stay out of the list, because the cluster takes the lists of its members.
            return UserFiles.Use(() => WriteList(parsed, isInCluster));
        });
        return command;
    }

    private static string StateOf(MemberTrust member, ulong[] ids) => member switch
    {
        { Report: null } => "does not answer. It learns this from the first member that it reaches. If it is cut off "
            + "and still has clients, stop it or copy ca.crl to it",
        { Report.Ports: [] } => "has no TLS, so it asks no client for a certificate",
        _ when member.Refuses(ids) => "confirmed",
        _ => "has not stored it yet; see its log, and repeat this command",
    };

    private CertificateAuthority AuthorityOf(ParseResult parsed) => new(CertsCommand.DirectoryOf(parsed, directory));

    private string[] NamesIn(ParseResult parsed) => parsed.GetValue(_names) ?? [];

    private bool HasOnlyNames(ParseResult parsed) =>
        NamesIn(parsed).Length > 0 && Profile.Of(parsed.CommandResult) is null && parsed.CommandResult.Children
            .OfType<OptionResult>().All(each => each.Implicit || each.Option == directory || each.Option == _earlier);

    private ulong[] FindIds(ParseResult parsed)
    {
        var authority = AuthorityOf(parsed);
        var names = NamesIn(parsed);
        if (names.Length == 0 && (parsed.GetValue(_offline) || parsed.GetValue(_earlier)))
        {
            throw new UserErrorException("--offline and --earlier need names", ExitCode.Usage);
        }
        if (parsed.GetValue(_file) is { } file)
        {
            if (names.Length > 0)
            {
                throw new UserErrorException("give either names or --file", ExitCode.Usage);
            }
            using var certificate = CertificateFiles.Read(UserPath.Resolve(file));
            return [CertificateId.Of(certificate)];
        }
        var list = authority.ReadRevoked();
        if (names.Length == 0)
        {
            return [.. list.Entries.Select(CertificateId.Of).Distinct()];
        }
        using var own = authority.Load();
        var kept = parsed.GetValue(_earlier) ? 1 : 0;
        _serials = [.. names.SelectMany(name => authority.SerialsOf(name).SkipLast(kept)).Distinct()];
        if (_serials.Length == 0)
        {
            throw new UserErrorException("there is no earlier certificate, so nothing was revoked", ExitCode.Failed);
        }
        // During a replacement, the history of a name also has certificates of the other authority.
        return
        [
            .. authority.ReadAuthorities()
                .SelectMany(_ => _serials, static (issuer, serial) => CertificateId.Of((issuer.Subject, serial)))
                .Distinct(),
        ];
    }

    private async Task<int> TellClusterAsync(ParseResult parsed, ClientActions actions, CancellationToken cancellation)
    {
        if (actions.Credentials is { RequiresTls: false, User: "" } && HasOnlyNames(parsed))
        {
            return ExitCode.Failed; // No cluster is named.
        }
        if (!parsed.GetValue(_cutOff))
        {
            var before = await actions.Trust.AskAsync(cancellation).ConfigureAwait(false);
            if (CutOffRule.Refusal(before, _ids, parsed.GetValue(_earlier) ? NamesIn(parsed) : []) is { } refusal)
            {
                throw new UserErrorException(refusal, ExitCode.Failed);
            }
        }
        var members = await actions.Trust.RevokeAsync(_ids, NamesIn(parsed), cancellation).ConfigureAwait(false);
        var output = parsed.InvocationConfiguration.Output;
        output.WriteLine($"revoked in the cluster: {_ids.Length} certificate{(_ids.Length == 1 ? "" : "s")}");
        foreach (var member in members)
        {
            output.WriteLine($"  {member.Name}: {StateOf(member, _ids)}");
        }
        output.WriteLine(OtherCredentials);
        return ExitCode.Ok;
    }

    private static async Task<bool> TryClusterAsync(
        ParseResult parsed, AsynchronousCommandLineAction connected, CancellationToken cancellation)
    {
        try
        {
            return await connected.InvokeAsync(parsed, cancellation).ConfigureAwait(false) == ExitCode.Ok;
        }
        catch (UserErrorException e)
        {
            var line = $"the cluster has NOT confirmed the revocation: {string.Join("; ", e.Lines)}";
            throw new UserErrorException($"{line}. --offline only writes ca.crl, for you to copy", ExitCode.Failed);
        }
    }

    private int WriteList(ParseResult parsed, bool isInCluster)
    {
        var authority = AuthorityOf(parsed);
        var isOfSetup = ClusterFolder.Around(CertsCommand.DirectoryOf(parsed, directory)) is not null;
        if (isOfSetup && !isInCluster && !parsed.GetValue(_offline))
        {
            throw new UserErrorException(
                "not revoked in the cluster: name the folder of synod setup in SYNOD_PROFILE or --profile",
                ExitCode.Failed);
        }
        if (_serials.Length > 0)
        {
            authority.Revoke(_serials, DateTimeOffset.UtcNow);
            ClusterFolder.Refresh(CertsCommand.DirectoryOf(parsed, directory));
        }
        foreach (var name in isInCluster ? [] : NamesIn(parsed))
        {
            parsed.InvocationConfiguration.Output.WriteLine(isOfSetup
                ? $"{name}: not yet revoked in the cluster; install the folders of the members"
                : $"{name}: revoked; copy {authority.RevocationFile} to every member");
        }
        return ExitCode.Ok;
    }
}
