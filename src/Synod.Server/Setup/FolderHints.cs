using System.CommandLine;
using System.CommandLine.Parsing;
using Synod.Node.Checkup;
using Synod.Server.CommandLine;
using Synod.Server.Commands;
using Synod.Server.Trust;

namespace Synod.Server.Setup;

/// <summary>What only the operator's folder can add to the result of a command.</summary>
internal static class FolderHints
{
    private const int SearchedFoldersMax = 256;

    /// <summary>The remedy of a member, which does not know whether the operator has a folder.</summary>
    private const string RemedyOfDown =
        "Start or restart it, and check its log and the network. If it is lost, run synod member replace.";

    /// <summary>The profile is only suggested, because the working directory must not choose a cluster.</summary>
    public static string? ForgottenProfile(ParseResult parsed, string directory)
    {
        string[] targets = ["--endpoints", "--directory"];
        if (!Profile.IsLeftOut(parsed.CommandResult)
            || Profile.IsOverridden(parsed.CommandResult, ClientCommands.EndpointsVariable)
            || parsed.Tokens.Any(token => token.Type == TokenType.Option && targets.Contains(token.Value)))
        {
            return null;
        }
        try
        {
            var found = Directory.EnumerateDirectories(directory).Take(SearchedFoldersMax).Prepend(directory)
                .Where(static path => new ClusterFolder(path).Exists).Order(StringComparer.Ordinal).ToList();
            return found.Count == 0
                ? null
                : "no profile is named. For a cluster of synod setup, set SYNOD_PROFILE or --profile to "
                    + string.Join(" or ", found.Select(Path.GetFullPath));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null; // The command has reported its own failure, which needs no readable directory.
        }
    }

    /// <summary>Puts the steps of <c>synod setup</c> into a text with a member's remedy.</summary>
    public static string Reword(string text, ClusterFolder? folder) => folder is null ? text : text.Replace(
        RemedyOfDown,
        $"Run {folder.DeployCommand}, which starts it, also with an empty disk. If it runs, check its log and the "
        + "network. If its machine is lost, first run synod setup update --add NEW=HOST --remove OLD "
        + $"{folder.ProfileFlag}.",
        StringComparison.Ordinal);

    public static Finding? OpenReplacement(ParseResult parsed) =>
        ClusterFolder.OfClient(parsed) is { } folder && new ReplacementFiles(folder.CertificatesDirectory).HasBegun
            ? new Finding(
                "authority_open", "", "the replacement of the authority is unfinished",
                $"Run {folder.DeployCommand}, which goes on, or names what the clients need.")
            : null;
}
