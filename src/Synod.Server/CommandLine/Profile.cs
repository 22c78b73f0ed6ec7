using System.CommandLine;
using System.CommandLine.Parsing;
using Synod.Hosting;

namespace Synod.Server.CommandLine;

/// <summary>
/// A file with the addresses of a cluster and a login. Its keys stand for variables: <c>redis-endpoints</c> for
/// <c>SYNOD_REDIS_ENDPOINTS</c>. Every command finds what its flags leave open through <see cref="Find"/>.
/// </summary>
internal sealed class Profile
{
    public const string FileName = "profile.yaml";

    private const string Flag = "--profile";
    private const string Prefix = "SYNOD_";
    private const string Variable = Prefix + "PROFILE";

    private static readonly string[] s_paths = ["cacert", "cert", "key"];
    private static readonly string[] s_addresses =
        ["endpoints", "redis-endpoints", "zeo-endpoints", "s3-endpoints", "zookeeper-endpoints"];

    private static readonly string[] s_keys = [.. s_addresses, .. s_paths, "user"];

    private readonly string _file;
    private readonly Dictionary<string, string> _values;

    private Profile(string path)
    {
        path = UserPath.Resolve(path);
        _file = Directory.Exists(path) ? Path.Combine(path, FileName) : path;
        if (!File.Exists(_file))
        {
            throw new UserErrorException([$"there is no profile \"{_file}\"; check {Flag} and {Variable}"]);
        }
        _values = UserFiles.ReadSettings(_file);
        if (_values.Keys.Except(s_keys).FirstOrDefault() is { } unknown)
        {
            throw new UserErrorException([$"{_file}: {unknown} is none of {string.Join(", ", s_keys)}"]);
        }
    }

    /// <summary>The folder of the file. Its paths are relative to it.</summary>
    public string Folder => Path.GetDirectoryName(_file) is { Length: > 0 } folder ? folder : ".";

    public static Option<string> CreateOption() => new(Flag)
    {
        HelpName = "path",
        Description = $"The folder or file with addresses and login. The default is ${Variable}.",
    };

    /// <summary>The profile of the command line to which a result belongs, or null.</summary>
    /// <exception cref="UserErrorException">It is unreadable.</exception>
    public static Profile? Of(SymbolResult result) =>
        (FlagOf(result) ?? (Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } set ? set : null))
            is { } path ? new Profile(path) : null;

    /// <summary>The value for a variable: of <c>--profile</c>, its own, or of <c>SYNOD_PROFILE</c>.</summary>
    /// <exception cref="UserErrorException">The profile is unreadable, or lacks such addresses.</exception>
    public static string? Find(SymbolResult result, string variable, string flag = "--endpoints")
    {
        var own = Environment.GetEnvironmentVariable(variable);
        if (IsOverridden(result, variable) || Of(result) is not { } profile)
        {
            return own;
        }
        var key = variable[Prefix.Length..].ToLowerInvariant().Replace('_', '-');
        if (profile._values.GetValueOrDefault(key) is { Length: > 0 } value)
        {
            return s_paths.Contains(key) ? Path.Combine(profile.Folder, UserPath.Resolve(value)) : value;
        }
        if (s_addresses.Contains(key))
        {
            // The default address would lead to another cluster than the profile's.
            throw new UserErrorException([$"{profile._file} has no {key}; add them, or pass {flag}"]);
        }
        return own;
    }

    /// <summary>Whether the command takes a profile, but has none.</summary>
    public static bool IsLeftOut(CommandResult result) =>
        result.Command.Options.Any(static option => option.Name == Flag) && FlagOf(result) is null
        && string.IsNullOrEmpty(Environment.GetEnvironmentVariable(Variable));

    /// <summary>Whether a variable counts before the profile.</summary>
    public static bool IsOverridden(SymbolResult result, string variable) =>
        FlagOf(result) is null && Environment.GetEnvironmentVariable(variable) is { Length: > 0 };

    /// <summary>An option of a parent command asks too, so the search covers the subcommands.</summary>
    private static string? FlagOf(SymbolResult? result)
    {
        if (result is not CommandResult command)
        {
            return result is null ? null : FlagOf(result.Parent);
        }
        return command.Children.OfType<OptionResult>().FirstOrDefault(static each => each.Option.Name == Flag)
            is { Tokens: [var token, ..] }
            ? token.Value
            : FlagOf(command.Children.OfType<CommandResult>().FirstOrDefault());
    }
}
