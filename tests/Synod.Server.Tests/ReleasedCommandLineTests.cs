using System.CommandLine;
using System.Text.RegularExpressions;
using Synod.Server.CommandLine;
using Synod.Server.Serving;

namespace Synod.Server.Tests;

/// <summary>A script or a unit file that was written for the release still works.</summary>
public sealed partial class ReleasedCommandLineTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public void Every_command_flag_and_variable_still_exists() => Release.AssertKept(
        "command-line.txt", [.. NamesOf("synod", SynodCommandLine.BuildRoot()), .. VariablesOfServe()]);

    private static IEnumerable<string> NamesOf(string path, Command command) =>
    [
        path,
        .. command.Arguments.Select((_, index) => $"{path} argument {index + 1}"),
        .. command.Options.SelectMany(option => option.Aliases.Append(option.Name)).Select(flag => $"{path} {flag}"),
        .. command.Options.SelectMany(option => Variable().Matches(option.Description ?? "")).Select(name => $"{path} {name}"),
        .. command.Subcommands.SelectMany(
            child => child.Aliases.Append(child.Name).SelectMany(name => NamesOf($"{path} {name}", child))),
    ];

    /// <summary>The variables that set a setting or name the file of settings.</summary>
    private static IEnumerable<string> VariablesOfServe()
    {
        var flags = SynodCommandLine.BuildRoot().Subcommands.Single(command => command.Name == "serve").Options
            .SelectMany(option => option.Aliases.Append(option.Name)).Select(flag => flag.TrimStart('-')).ToList();
        return flags.SelectMany(_ => (string[])["SYNOD_", "ETCD_"], (flag, prefix) => prefix + flag.ToUpperInvariant().Replace('-', '_'))
            .Where(IsRead).Select(variable => $"synod serve ${variable}");

        bool IsRead(string variable)
        {
            var sources = SettingSources.Gather(
                new Dictionary<string, string>(), new Dictionary<string, string> { [variable] = "x" }, _ => "name: n1");
            return flags.Exists(flag => sources.Find(flag) is not null);
        }
    }

    [GeneratedRegex(@"\$SYNOD_[A-Z_]+")]
    private static partial Regex Variable();
}
