using System.CommandLine;
using Synod.Hosting.Certificates;
using Synod.Server.Actions;
using Synod.Server.CommandLine;
using Synod.Server.Commands;
using Synod.Server.Setup;
using Synod.Transport.Tls;

namespace Synod.Server.Trust;

/// <summary><c>synod certs replace-authority</c>: asks the members, and prepares the first incomplete step.</summary>
internal sealed class ReplaceAuthorityCommand(string directory, MemberTrust[] members, TextWriter output)
{
    /// <summary>The exit code while a step waits for the operator.</summary>
    private const int StepIsOpen = 4;

    private readonly ReplacementFiles _files = new(directory);

    public static Command Build(Option<string> directory)
    {
        var begin = new Option<bool>("--begin") { Description = "Begin a replacement, unless one is under way." };
        var ignoreClients = new Option<bool>("--ignore-clients")
        {
            Description = "Go on although clients with old certificates are connected. They will be shut out.",
        };
        var ready = new Option<bool>("--clients-ready")
        {
            Description = "End step 2: all clients have their new files. Any other will be shut out.",
        };
        var command = new Command(
            "replace-authority",
            "Replace the authority and all certificates of a running cluster.\n\n" +
            "Each run asks the members, and says which files to copy next. The exit code is 4 until all is done.")
        {
            directory, begin, ignoreClients, ready,
        };
        ClientCommands.Bind(command, async (parsed, actions, cancellation) =>
        {
            var members = await actions.Trust.AskAsync(cancellation).ConfigureAwait(false);
            var run = new ReplaceAuthorityCommand(
                CertsCommand.DirectoryOf(parsed, directory), members, parsed.InvocationConfiguration.Output);
            return UserFiles.Use(
                () => run.Run(parsed.GetValue(begin), parsed.GetValue(ignoreClients), parsed.GetValue(ready)));
        });
        return command;
    }

    private int Run(bool begins, bool ignoresClients, bool areClientsReady)
    {
        var old = CertificateId.OfName(_files.Old.Subject);
        if (!_files.HasBegun)
        {
            if (!begins)
            {
                output.WriteLine("No replacement is under way. To start one, add --begin.");
                return ExitCode.Ok;
            }
            RequireReports(old);
            _files.Begin(TimeSpan.FromDays(CertsCommand.AuthorityDays));
        }
        var rules = new ReplacementRules(old, CertificateId.OfName(_files.New.Subject))
        {
            AwaitsClients = !(areClientsReady || ignoresClients || _files.AreClientsReady),
        };
        RequireReports(rules.Old, rules.New);
        var unissued = _files.Unissued(members.SelectMany(static member => member.Report!.RevokedIds()).ToHashSet());
        var users = unissued.FindAll(static each => each.Hosts.Count == 0);
        var (step, names) = rules.Next(members, users.Select(static user => user.Name), ignoresClients);
        if (step > ReplacementStep.RenewUsers)
        {
            _files.ConfirmClients();
        }
        _files.Trust(step < ReplacementStep.DropOld ? [_files.New, _files.Old] : [_files.New]);
        if (step > ReplacementStep.TrustBoth)
        {
            _files.UseNewKey();
            var due = step == ReplacementStep.RenewUsers ? users : unissued.FindAll(each => names.Contains(each.Name));
            due.ForEach(each => _files.Reissue(each.Name, each.Hosts));
        }
        var folder = ClusterFolder.Refresh(directory);
        if (step == ReplacementStep.Done)
        {
            _files.Finish();
            output.WriteLine("The authority is replaced: every member refuses the old one.");
            output.WriteLine($"Give {_files.Authority.AuthorityFile} to the clients, so that they refuse it too.");
            output.WriteLine($"Delete {_files.KeptFolder}, which has the old key, unless another cluster uses it.");
            return ExitCode.Ok;
        }
        Explain(step, names, folder);
        return StepIsOpen;
    }

    private void RequireReports(params ulong[] authorities)
    {
        if (ReplacementRules.Obstacle(members, authorities) is { } obstacle)
        {
            throw new UserErrorException($"{obstacle}. Nothing was changed", ExitCode.Failed);
        }
    }

    private void Explain(ReplacementStep step, string[] names, ClusterFolder? folder)
    {
        output.WriteLine($"Step {(int)step} of 4: " + step switch
        {
            ReplacementStep.TrustBoth => "the members trust both authorities.",
            ReplacementStep.RenewUsers => "the clients use new certificates. Restart each with its new files.",
            ReplacementStep.RenewMembers => "the members use new certificates.",
            _ => "the members drop the old authority. Do one at a time, because its links connect again.",
        });
        foreach (var name in names)
        {
            output.WriteLine($"  {name}: {FilesFor(step, name, folder)}");
        }
        if (step is ReplacementStep.RenewUsers)
        {
            output.WriteLine(
                "The members see only connected clients with certificates, but every client needs the new ca.crt.");
            output.WriteLine("Step 3 shuts out those without it. When all have their new files, add --clients-ready.");
        }
        foreach (var member in members.Where(static member => member.Report!.Problem.Length > 0))
        {
            output.WriteLine($"{member.Name} does not take its new files: {member.Report!.Problem}");
        }
        output.WriteLine("Then run synod certs replace-authority again. A member loads new files within a second.");
    }

    private string FilesFor(ReplacementStep step, string name, ClusterFolder? folder)
    {
        var authority = _files.Authority;
        var pair = $"{authority.CertificateFileOf(name)} {authority.KeyFileOf(name)}";
        return step switch
        {
            ReplacementStep.RenewUsers when !_files.HasNewCertificate(name) =>
                "it is connected, but has no new files. Run synod certs user for it, or add --ignore-clients",
            ReplacementStep.RenewMembers when !_files.HasNewCertificate(name) =>
                $"its hosts are not known here. Run synod certs member {name}=HOST first",
            _ when folder?.DeliveryTo(name) is { } delivery => delivery,
            ReplacementStep.RenewUsers => $"give it {authority.AuthorityFile} {pair}",
            ReplacementStep.RenewMembers => $"copy {pair}",
            _ => $"copy {authority.AuthorityFile}",
        };
    }
}
