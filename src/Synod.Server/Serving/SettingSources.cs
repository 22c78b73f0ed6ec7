using System.Collections;

namespace Synod.Server.Serving;

/// <summary>The value of a setting, with its source for error messages.</summary>
/// <param name="Text">The value.</param>
/// <param name="Origin">The flag, the variable, or the file and its key.</param>
internal sealed record SettingValue(string Text, string Origin);

/// <summary>The settings of all sources. A flag overrides a variable, and a variable overrides the file.</summary>
internal sealed class SettingSources
{
    /// <summary>Variables of other commands.</summary>
    private static readonly string[] OthersVariables =
    [
        "SYNOD_ENDPOINTS", "SYNOD_REDIS_ENDPOINTS", "SYNOD_ZEO_ENDPOINTS", "SYNOD_CACERT", "SYNOD_CERT", "SYNOD_KEY",
        "SYNOD_USER",
    ];

    private readonly Dictionary<string, SettingValue> _values = new(StringComparer.Ordinal);
    private readonly List<string> _errors = [];

    private SettingSources()
    {
    }

    /// <summary>Errors in the file.</summary>
    public IReadOnlyList<string> Errors => _errors;

    /// <summary>
    /// Variables that begin with SYNOD_ or ETCD_ and are no setting, probably because of a typing error.
    /// </summary>
    public IReadOnlyList<string> UnknownVariables { get; private set; } = [];

    /// <summary>
    /// Reads the settings of this process: flags, environment variables, and the file if there is one.
    /// </summary>
    /// <param name="flags">Values from the command line, by setting name.</param>
    public static SettingSources Gather(IReadOnlyDictionary<string, string> flags)
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (DictionaryEntry entry in Environment.GetEnvironmentVariables())
        {
            variables[(string)entry.Key] = (string?)entry.Value ?? "";
        }
        return Gather(flags, variables, File.ReadAllText);
    }

    /// <summary>Reads the settings.</summary>
    /// <param name="flags">Values from the command line, by setting name.</param>
    /// <param name="variables">The environment variables.</param>
    /// <param name="readFile">Reads the text of a file.</param>
    public static SettingSources Gather(
        IReadOnlyDictionary<string, string> flags,
        IReadOnlyDictionary<string, string> variables,
        Func<string, string> readFile)
    {
        var sources = new SettingSources();
        sources.TakeFile(flags, variables, readFile);
        foreach (var name in ServeSettings.All.Select(setting => setting.Name).Concat(EtcdSettings.Names))
        {
            if (Variable(variables, name, ServeSettings.Find(name)?.OlderName) is { } variable)
            {
                sources._values[name] = variable;
            }
            if (flags.TryGetValue(name, out var flag))
            {
                sources._values[name] = new SettingValue(flag, "--" + name);
            }
        }
        sources.UnknownVariables =
        [
            .. variables.Keys.Where(key => !OthersVariables.Contains(key) && IsUnknown(key))
                .Order(StringComparer.Ordinal),
        ];
        return sources;
    }

    /// <summary>The value of a setting, or null if no source has it.</summary>
    public SettingValue? Find(string name) => _values.GetValueOrDefault(name);

    /// <summary>
    /// The variable of a setting: Synod's, or else etcd's. An empty variable is ignored, as in etcd, because shells
    /// cannot always unset one.
    /// </summary>
    private static SettingValue? Variable(
        IReadOnlyDictionary<string, string> variables, string name, string? olderName = null)
    {
        string[] names = olderName is null ? [name] : [name, olderName];
        return names.Select(ServeSetting.VariableOf).Concat(names.Select(EtcdSettings.VariableOf))
            .Where(variable => variables.TryGetValue(variable, out var text) && text.Length > 0)
            .Select(variable => new SettingValue(variables[variable], variable)).FirstOrDefault();
    }

    private static bool IsUnknown(string variable)
    {
        var settings = ServeSettings.All.Append(ServeSettings.ConfigFile)
            .SelectMany(setting => new[] { setting.Name, setting.OlderName ?? setting.Name });
        return variable.StartsWith(ServeSetting.VariablePrefix, StringComparison.Ordinal)
            ? !settings.Any(name => ServeSetting.VariableOf(name) == variable)
            : variable.StartsWith(EtcdSettings.VariablePrefix, StringComparison.Ordinal)
                && !settings.Concat(EtcdSettings.Names).Any(name => EtcdSettings.VariableOf(name) == variable);
    }

    private void TakeFile(
        IReadOnlyDictionary<string, string> flags,
        IReadOnlyDictionary<string, string> variables,
        Func<string, string> readFile)
    {
        var file = flags.GetValueOrDefault(ServeSettings.ConfigFile.Name)
            ?? Variable(variables, ServeSettings.ConfigFile.Name)?.Text;
        if (string.IsNullOrEmpty(file))
        {
            return;
        }
        try
        {
            foreach (var (name, text) in SettingsFile.Read(readFile(file)))
            {
                Take(name, text, $"{file}: {name}");
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _errors.Add($"--config-file: {file} cannot be read: {e.Message}");
        }
        catch (FormatException e)
        {
            _errors.Add($"--config-file: {file} {e.Message}");
        }
    }

    private void Take(string name, string? text, string origin)
    {
        var known = EtcdSettings.Names.Contains(name) ? name : ServeSettings.Find(name)?.Name;
        if (known is null)
        {
            _errors.Add($"{origin} is not a setting; see synod serve --help");
        }
        else if (text is null)
        {
            _errors.Add($"{origin} must be a text, a number or a list of texts");
        }
        else if (text.Contains('\0', StringComparison.Ordinal))
        {
            _errors.Add($"{origin} has a null character");
        }
        else
        {
            _values[known] = new SettingValue(text, origin);
        }
    }
}
