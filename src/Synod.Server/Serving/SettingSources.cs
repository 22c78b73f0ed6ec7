using System.Buffers;
using System.Collections;
using Synod.Hosting;
using Synod.Server.CommandLine;
using Synod.Server.Serving.Apis;

namespace Synod.Server.Serving;

/// <summary>The value of a setting, with its source for error messages.</summary>
/// <param name="Text">The value.</param>
/// <param name="Origin">The flag, the variable, or the file and its key.</param>
internal sealed record SettingValue(string Text, string Origin);

/// <summary>The settings of all sources. A flag overrides a variable, and a variable overrides the file.</summary>
internal sealed class SettingSources
{
    private static readonly SearchValues<char> s_controls = SearchValues.Create("\a\b\e\f\v\u0085\u2028\u2029");

    private readonly Dictionary<string, SettingValue> _values = new(StringComparer.Ordinal);
    private readonly IReadOnlyList<ServeSetting> _settings;
    private readonly List<string> _errors = [];
    private readonly List<string> _warnings = [];
    private string _file = "";

    private SettingSources(IReadOnlyList<ApiDescriptor> apis) => (Apis, _settings) = (apis, ServeSettings.Of(apis));

    /// <summary>The APIs whose settings are known.</summary>
    public IReadOnlyList<ApiDescriptor> Apis { get; }

    /// <summary>Errors in the file and in the names of variables.</summary>
    public IReadOnlyList<string> Errors => _errors;

    /// <summary>Probable mistakes in the file and in paths. They do not stop the start.</summary>
    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>
    /// Variables that begin with SYNOD_ or ETCD_ and are no setting, probably because of a typing error.
    /// </summary>
    public IReadOnlyList<string> UnknownVariables { get; private set; } = [];

    /// <summary>
    /// Reads the settings of this process: flags, environment variables, and the file if there is one.
    /// </summary>
    /// <param name="flags">Values from the command line, by setting name.</param>
    /// <param name="apis">The APIs of the server.</param>
    public static SettingSources Gather(IReadOnlyDictionary<string, string> flags, IReadOnlyList<ApiDescriptor> apis)
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (DictionaryEntry entry in Environment.GetEnvironmentVariables())
        {
            variables[(string)entry.Key] = (string?)entry.Value ?? "";
        }
        return Gather(flags, variables, UserFiles.ReadText, apis);
    }

    /// <summary>Reads the settings.</summary>
    /// <param name="flags">Values from the command line, by setting name.</param>
    /// <param name="variables">The environment variables.</param>
    /// <param name="readFile">Reads the text of a file.</param>
    /// <param name="apis">The APIs of the server; null for the usual ones.</param>
    public static SettingSources Gather(
        IReadOnlyDictionary<string, string> flags,
        IReadOnlyDictionary<string, string> variables,
        Func<string, string> readFile,
        IReadOnlyList<ApiDescriptor>? apis = null)
    {
        var sources = new SettingSources(apis ?? ApiDescriptor.All);
        sources.TakeFile(flags, variables, readFile);
        foreach (var name in sources._settings.Select(setting => setting.Name).Concat(EtcdSettings.Names))
        {
            if (Variable(variables, name, sources._settings.Find(name)?.OlderName) is { } variable)
            {
                sources._values[name] = variable;
            }
            if (flags.TryGetValue(name, out var flag))
            {
                sources._values[name] = new SettingValue(flag, "--" + name);
            }
            sources.Clean(name);
        }
        sources.UnknownVariables = SettingVariables.UnknownAmong([.. variables.Keys], sources._settings);
        foreach (var unknown in sources.UnknownVariables.Where(name => variables[name].Length > 0))
        {
            // The operator relies on the effect of that setting.
            if (SettingVariables.MeantBy(unknown, sources._settings) is { } meant)
            {
                sources._errors.Add($"{unknown} is not a setting; did you mean {meant}? Otherwise unset it");
            }
        }
        return sources;
    }

    /// <summary>The settings that have a value.</summary>
    public IEnumerable<string> Names => _values.Keys;

    /// <summary>The files that the settings come from or name.</summary>
    public IEnumerable<string> Files => Names.Where(name => _settings.Find(name)?.ValueName == "FILE")
        .Select(name => _values[name].Text).Append(_file).Where(static path => path.Length > 0);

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

    /// <summary>Removes white space around a value, resolves a path, and writes a number in digits.</summary>
    private void Clean(string name)
    {
        // The reader decides about the name and the token, because the id of the cluster depends on them.
        if (Find(name) is not { } value || name is ServeSettings.Name or ServeSettings.InitialClusterToken)
        {
            return;
        }
        var isPath = _settings.Find(name)?.ValueName is "DIR" or "FILE";
        var text = isPath ? UserPath.Resolve(value.Text) : value.Text.Trim();
        text = _settings.Find(name)?.ValueName is "N" or "MS" or "BYTES" ? NumberSetting.ToDigits(text) : text;
        _values[name] = value with { Text = text };
        if (text.Contains('\uFFFD', StringComparison.Ordinal))
        {
            _errors.Add($"{value.Origin}: the value has bytes that are not UTF-8; save it as UTF-8");
        }
        if (isPath && (text is ['~' or '"' or '\'', ..]
            || text != text.Trim() || text.Contains('$', StringComparison.Ordinal)))
        {
            _warnings.Add(
                $"{value.Origin}: the path [{text.ReplaceLineEndings(" ")}] is used as written, with any ~, $, "
                + "quotes and white space; to change it, stop the node and move its files");
        }
    }

    private void TakeFile(
        IReadOnlyDictionary<string, string> flags,
        IReadOnlyDictionary<string, string> variables,
        Func<string, string> readFile)
    {
        var file = flags.GetValueOrDefault(ServeSettings.ConfigFile.Name)
            ?? Variable(variables, ServeSettings.ConfigFile.Name)?.Text;
        if (string.IsNullOrWhiteSpace(file))
        {
            return;
        }
        file = UserPath.Resolve(file);
        _file = file;
        try
        {
            var settings = SettingsFile.Read(readFile(file), out var warning);
            if (warning is not null)
            {
                _warnings.Add($"--config-file: {file} {warning}");
            }
            foreach (var setting in settings)
            {
                Take(setting, $"{file}: {setting.Name}");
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

    private void Take(FileSetting setting, string origin)
    {
        var (name, text) = (setting.Name, setting.Text);
        var line = $" (line {setting.Line})";
        var known = EtcdSettings.Names.Contains(name) ? name : _settings.Find(name)?.Name;
        if (known is null)
        {
            var similar = NearestNames.To(name, _settings.Select(static each => each.Name));
            _errors.Add($"{origin} is not a setting{line}; "
                + (similar is [var nearest, ..] ? $"did you mean {nearest}?" : "see synod serve --help"));
        }
        else if (text is null)
        {
            _errors.Add($"{origin} must be a text, a number or a list of texts{line}");
        }
        else if (text.Contains('\0', StringComparison.Ordinal))
        {
            _errors.Add($"{origin} has a null character{line}");
        }
        else if (text.AsSpan().ContainsAny(s_controls))
        {
            // Between double quotes, YAML reads C:\app and C:\ProgramData as such characters.
            _errors.Add($"{origin} has a control character{line}; between double quotes, write each backslash twice");
        }
        else
        {
            if (Find(known) is { } before && before.Text != text)
            {
                _warnings.Add($"{origin} is set twice, and the last value is used{line}; remove one");
            }
            _values[known] = new SettingValue(text, origin + line);
        }
    }
}
