using System.CommandLine;
using Synod.Server.Actions;
using Synod.Server.CommandLine;
using Synod.Server.Commands;
using Synod.Server.Setup;

namespace Synod.Server.Trust;

/// <summary><c>synod certs replace-authority</c>: asks the members, and prepares the first incomplete step.</summary>
internal static class ReplaceAuthorityCommand
{
    /// <summary>The exit code while a step waits for the operator.</summary>
    private const int StepIsOpen = 4;

    public static Command Build(Option<string> directory)
    {
        var begin = new Option<bool>("--begin") { Description = "Begin a replacement, unless one is under way." };
        var ignoreClients = new Option<bool>("--ignore-clients")
        {
            Description = "Go on although clients with old certificates are connected. They will be shut out.",
        };
        var ready = new Option<bool>("--clients-ready")
        {
            Description = "All clients have their new files. Any other will be shut out.",
        };
        var command = new Command(
            "replace-authority",
            "Replace the authority and all certificates of a running cluster.\n\n" +
            "Each run asks the members, and says which files to copy next. The exit code is 4 until all is done.\n" +
            "With the profile of synod setup, run it once with --begin, and let synod setup deploy take the steps.")
        {
            directory, begin, ignoreClients, ready,
        };
        ClientCommands.Bind(command, async (parsed, actions, cancellation) =>
        {
            var members = await actions.Trust.AskAsync(cancellation).ConfigureAwait(false);
            var output = parsed.InvocationConfiguration.Output;
            var certificates = CertsCommand.DirectoryOf(parsed, directory);
            var replacement = new AuthorityReplacement(certificates, members, output);
            if (!new ReplacementFiles(certificates).HasBegun)
            {
                if (!parsed.GetValue(begin))
                {
                    output.WriteLine("No replacement is under way. To start one, add --begin.");
                    return ExitCode.Ok;
                }
                UserFiles.Use(replacement.Begin);
            }
            var (step, names) = UserFiles.Use(
                () => replacement.Advance(parsed.GetValue(ignoreClients), parsed.GetValue(ready)));
            if (step == ReplacementStep.Done)
            {
                return ExitCode.Ok;
            }
            var next = ClusterFolder.Around(certificates)?.DeployCommand
                ?? "synod certs replace-authority again. A member loads new files within a second";
            UserFiles.Use(() => replacement.Explain(step, names, next, parsed.GetValue(ready)));
            return StepIsOpen;
        });
        return command;
    }
}
