using Synod.Hosting.Certificates;
using Synod.Server.Actions;
using Synod.Server.CommandLine;
using Synod.Server.Commands;
using Synod.Server.Setup;
using Synod.Transport.Tls;

namespace Synod.Server.Trust;

/// <summary>Prepares the files of the first incomplete step in the replacement of an authority.</summary>
/// <param name="directory">The operator's certificates.</param>
/// <param name="members">What the members report now.</param>
/// <param name="output">Receives what the operator must do.</param>
internal sealed class AuthorityReplacement(string directory, MemberTrust[] members, TextWriter output)
{
    private readonly ReplacementFiles _files = new(directory);

    private ReplacementRules Rules => field ??=
        new(CertificateId.OfName(_files.Old.Subject), CertificateId.OfName(_files.New.Subject), _files.HasBridge);

    public void Begin()
    {
        RequireReports(CertificateId.OfName(_files.Old.Subject));
        _files.Begin(TimeSpan.FromDays(CertsCommand.AuthorityDays));
    }

    /// <summary>Returns the step, and the members or users that it waits for.</summary>
    public (ReplacementStep Step, string[] Names) Advance(bool ignoresClients, bool areClientsReady)
    {
        RequireReports(Rules.Old, Rules.New);
        var unissued = _files.Unissued(members.SelectMany(static member => member.Report!.RevokedIds()).ToHashSet());
        var users = unissued.FindAll(static each => each.Hosts.Count == 0);
        var rules = Rules with { AwaitsClients = !(areClientsReady || ignoresClients || _files.AreClientsReady) };
        var (step, names) = rules.Next(members, users.Select(static user => user.Name), ignoresClients);
        if (rules.NumberOf(step) > rules.NumberOf(ReplacementStep.RenewUsers))
        {
            _files.ConfirmClients();
        }
        // Some clients read only the first authority, so every member's certificate must lead to that one.
        _files.Trust(step switch
        {
            >= ReplacementStep.DropOld => [_files.New],
            _ when rules.HasBridge && step != ReplacementStep.RenewUsers => [_files.Old, _files.New],
            _ => [_files.New, _files.Old],
        });
        if (step > ReplacementStep.TrustBoth)
        {
            _files.UseNewKey();
            var due = step == ReplacementStep.RenewUsers ? users : unissued.FindAll(each => names.Contains(each.Name));
            due.ForEach(each => _files.Reissue(each.Name, each.Hosts));
        }
        if (step >= ReplacementStep.DropOld)
        {
            _files.DropBridge();
        }
        ClusterFolder.Refresh(directory);
        if (step == ReplacementStep.Done)
        {
            Finish();
        }
        return (step, names);
    }

    public string TitleOf(ReplacementStep step) => $"Step {Rules.NumberOf(step)} of 4: " + step switch
    {
        ReplacementStep.TrustBoth => "the members trust both authorities.",
        ReplacementStep.RenewUsers => "the clients use new certificates. Restart each with its new files.",
        ReplacementStep.RenewMembers => "the members use new certificates.",
        _ => "the members drop the old authority, one at a time, because their links connect again.",
    };

    /// <summary>Says what the operator must do before repeating a command.</summary>
    public void Explain(ReplacementStep step, string[] names, string command, bool areClientsReady)
    {
        var folder = ClusterFolder.Around(directory);
        output.WriteLine(TitleOf(step));
        foreach (var name in names)
        {
            output.WriteLine($"  {name}: {FilesFor(step, name, folder)}");
        }
        if (step is ReplacementStep.RenewUsers)
        {
            output.WriteLine(
                "The members see only connected clients with certificates, but every client needs the new ca.crt.");
            if (!Rules.HasBridge)
            {
                output.WriteLine("keytool reads only the new authority from it, so keep the old one in such a store.");
            }
            output.WriteLine(areClientsReady
                ? RefusalOf(names)
                : "The next step shuts out those without it. When all have their files, add --clients-ready.");
        }
        foreach (var member in members.Where(static member => member.Report!.Problem.Length > 0))
        {
            output.WriteLine($"{member.Name} does not take its new files: {member.Report!.Problem}");
        }
        output.WriteLine($"Then run {command}.");
    }

    private string RefusalOf(string[] names)
    {
        var connected = members.SelectMany(static member => member.Report!.Clients)
            .Where(client => client.Issuer == Rules.Old).Select(static client => client.Name).Intersect(names).ToList();
        var reason = connected.Count > 0
            ? $"these clients are still connected with an old certificate: {string.Join(", ", connected)}"
            : $"these clients have got new certificates only now: {string.Join(", ", names)}";
        return $"--clients-ready is refused, because {reason}. Restart them with their new files, and add it again.";
    }

    private void Finish()
    {
        var kept = _files.KeptFolder;
        _files.Finish();
        output.WriteLine("The authority is replaced: every member refuses the old one.");
        output.WriteLine($"Give {_files.Authority.AuthorityFile} to the clients, so that they refuse it too.");
        if (Directory.Exists(kept))
        {
            output.WriteLine($"Delete {kept}, which has the old key, unless another cluster uses it.");
        }
    }

    private void RequireReports(params ulong[] authorities)
    {
        if (ReplacementRules.Obstacle(members, authorities) is { } obstacle)
        {
            throw new UserErrorException($"{obstacle}. Nothing was changed", ExitCode.Failed);
        }
    }

    private string FilesFor(ReplacementStep step, string name, ClusterFolder? folder)
    {
        var authority = _files.Authority;
        var pair = $"{authority.CertificateFileOf(name)} {authority.KeyFileOf(name)}";
        var flag = folder?.ProfileFlag ?? $"--directory {ShellWord.Of(directory)}";
        return step switch
        {
            ReplacementStep.RenewUsers when !_files.HasNewCertificate(name) =>
                $"it is connected, but has no new files. Run synod {(folder is null ? "certs user" : "user add")} "
                + $"{name} {flag}, or synod certs replace-authority --ignore-clients {flag}",
            ReplacementStep.RenewMembers when !_files.HasNewCertificate(name) =>
                $"its hosts are not known here. Run synod certs member {name}=HOST {flag} first",
            _ when folder?.DeliveryTo(name) is { } delivery => delivery,
            ReplacementStep.RenewUsers => $"give it {authority.AuthorityFile} {pair}",
            ReplacementStep.RenewMembers => $"copy {pair}",
            ReplacementStep.DropOld => $"copy {authority.AuthorityFile} {authority.CertificateFileOf(name)}",
            _ => $"copy {authority.AuthorityFile}",
        };
    }
}
