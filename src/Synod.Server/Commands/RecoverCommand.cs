using System.CommandLine;
using Synod.Hosting;
using Synod.Hosting.Audit;
using Synod.Hosting.Backup;
using Synod.Hosting.Machines;
using Synod.Node.Backup;
using Synod.Node.Settings;
using Synod.Server.CommandLine;
using Synod.Server.Logging;
using Synod.Server.Serving.Apis;
using Synod.Storage.Identity;

namespace Synod.Server.Commands;

/// <summary><c>synod recover</c>: builds a new cluster from one member after the quorum is lost.</summary>
internal static class RecoverCommand
{
    private const string Examples = """
        Examples:
          synod recover --from-node /var/lib/synod
          synod recover --from-node /var/lib/synod --yes

        Of several survivors, take the voter with the highest INDEX in synod status. Stop it first.
        """;

    private const string Consequences = """
          - It keeps its keys, leases, users, registers and databases. A learner has no registers.
          - Writes that reached only the other members are lost, even if they were acknowledged.
          - These can be some of the keys of a Redis transaction. A backup has only whole transactions.
          - A lost change of a password, permission or S3 access key leaves the old one valid. Repeat recent ones.
          - A lost lock is free at once. Start the member only when the old leases and sessions have run out.
          - Registers and S3 objects can be older than the keys, if it was down or has only just got its vote.
          - Revisions, versions and fencing tokens jump above those of lost writes. Watchers must read again.
          - So do those of all registers, and of its last writes if it does not know that they were chosen.
          - The other members cannot return with their data. Stop them: a majority of them would be a second cluster.
          - This cannot be undone. Copy the directory first.
        """;

    private const string SharesAdvice = """
          - It may have only its share of the S3 content. KEEP the folder "chunks" in the data directory of every other
            member, learners too. Delete all else there, and add these machines again: they bring their shares back.
        """;

    public static Command Build()
    {
        var from = new Option<string>("--from-node")
        {
            Description = "The data directory of a surviving member.",
            HelpName = "DIR",
            Required = true,
        };
        var peerUrl = new Option<string>("--peer-url")
        {
            Description = "Where new members will reach it. The default is the address that it had.",
            HelpName = "URL",
        };
        var yes = new Option<bool>("--yes") { Description = "Do it. Without this, only the consequences are printed." };
        var incomplete = new Option<bool>("--accept-incomplete")
        {
            Description = "Take a member that was not a voter, although it may lack any part of the data.",
        };
        var skip = RestoreOptions.SkipOption();
        var command = new Command("recover", "Build a new cluster from one member, after a majority is lost for good.")
        {
            from, peerUrl, yes, incomplete, skip,
        };
        HelpWithExamples.AddTo(command, Examples);
        command.SetAction((p, _) => RunAsync(
            UserPath.Resolve(p.GetValue(from)!), p.GetValue(peerUrl), p.GetValue(yes), p.GetValue(incomplete),
            RestoreOptions.BumpOf(p, skip), p));
        return command;
    }

    private static async Task<int> RunAsync(
        string path, string? peerUrl, bool isConfirmed, bool acceptsIncomplete, long? skippedRevisions,
        ParseResult parsed)
    {
        var output = parsed.InvocationConfiguration.Output;
        try
        {
            using var owner = new DirectoryOwner(path);
            using var survivor = new Survivor(new LocalMachine(), path);
            var (name, url) = (survivor.Record.Name, UrlOf(survivor, peerUrl));
            if (!acceptsIncomplete && survivor.MayBeIncomplete)
            {
                throw new DirectoryRefusedException(
                    $"{name} was not a voter, so it may lack any part of the data. Take a voter or a backup. "
                    + "If there is neither, add --accept-incomplete");
            }
            output.WriteLine($"{name} becomes the only member of a new cluster.\n{Consequences}");
            if (survivor.HasOnlyShare)
            {
                output.WriteLine(SharesAdvice);
            }
            if (!isConfirmed)
            {
                output.WriteLine("Nothing was changed. To go on, run the same command with --yes.");
                return SynodCommandLine.ExitCodeFailure;
            }
            var revision = await survivor.RecoverAsync(
                url, skippedRevisions, ApiDescriptor.All.SelectMany(static api => api.NumberingStores))
                .ConfigureAwait(false);
            CommandAudit.Done(parsed, name, "recover", AuditObject.Of("directory", path));
            output.WriteLine(
                $"Done, at revision {revision}. Start {name} with its usual settings, then add members with synod "
                + "member add.");
            return SynodCommandLine.ExitCodeDone;
        }
        catch (BackupException e)
        {
            throw new UserErrorException(
                $"the recovery is not complete: {e.Message.TrimEnd('.')}. Remove the cause, and run the command "
                + "again",
                SynodCommandLine.ExitCodeFailure);
        }
        catch (DirectoryRefusedException e)
        {
            throw new UserErrorException(e.Message, SynodCommandLine.ExitCodeFailure);
        }
    }

    private static string UrlOf(Survivor survivor, string? given)
    {
        var (name, former) = (survivor.Record.Name, survivor.PeerUrl);
        var text = given ?? former
            ?? throw new UserErrorException([$"--peer-url is needed: the address of {name} in --initial-cluster"]);
        if (!NodeUrl.TryParsePeer(text, out var url, out var problem))
        {
            throw new UserErrorException([$"--peer-url: {problem}"]);
        }
        if (former?.StartsWith("https:", StringComparison.Ordinal) == true && !url.IsTls)
        {
            throw new UserErrorException(
                [$"--peer-url: {name} uses TLS at {former}, but {url} does not; write https:, or leave it out"]);
        }
        return url.ToString();
    }
}
