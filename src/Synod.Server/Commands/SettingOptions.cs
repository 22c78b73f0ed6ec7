using System.CommandLine;
using System.CommandLine.Parsing;
using Synod.Server.CommandLine;
using Synod.Server.Serving;
using Synod.Server.Serving.Apis;

namespace Synod.Server.Commands;

/// <summary>The flags for all settings of a node. Commands that share them accept the same command line.</summary>
internal sealed class SettingOptions
{
    private readonly Dictionary<string, Option<string>> _options;
    private readonly IReadOnlyList<ApiDescriptor> _apis;

    /// <summary>Adds the flags to a command.</summary>
    /// <param name="command">The command.</param>
    /// <param name="shown">The settings that its help lists; null for all of Synod's.</param>
    /// <param name="apis">The APIs of the server; null for the usual ones.</param>
    /// <param name="neverEmpty">The settings whose flags are refused without a value.</param>
    public SettingOptions(
        Command command, IReadOnlyList<string>? shown = null, IReadOnlyList<ApiDescriptor>? apis = null,
        IReadOnlyList<string>? neverEmpty = null)
    {
        _apis = apis ?? ApiDescriptor.All;
        _options = ServeSettings.Of(_apis).Append(ServeSettings.ConfigFile).ToDictionary(
            setting => setting.Name, setting => Create(setting, shown?.Contains(setting.Name) == false),
            StringComparer.Ordinal);
        foreach (var name in EtcdSettings.Names)
        {
            _options[name] = new Option<string>("--" + name) { Hidden = true, Arity = ArgumentArity.ZeroOrOne };
        }
        foreach (var (name, option) in _options)
        {
            // Otherwise the reader of each setting decides, because etcd takes empty flags.
            command.Add(neverEmpty?.Contains(name) == true ? option : option.MayBeEmpty());
        }
    }

    /// <summary>Reads the flags, the variables and the file.</summary>
    public SettingSources Gather(ParseResult parsed)
    {
        var flags = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, option) in _options)
        {
            // A boolean flag of etcd can be given without a value.
            if (parsed.GetResult(option) is OptionResult { Implicit: false })
            {
                flags[name] = parsed.GetValue(option) ?? (EtcdSettings.Names.Contains(name) ? "" : "true");
            }
        }
        return SettingSources.Gather(flags, _apis);
    }

    private static Option<string> Create(ServeSetting setting, bool isHidden) => new(
        "--" + setting.Name, setting.OlderName is null ? [] : ["--" + setting.OlderName])
    {
        Description = setting.Description,
        HelpName = setting.ValueName,
        Hidden = isHidden,
        Arity = setting.ValueName == ServeSetting.Switch ? ArgumentArity.ZeroOrOne : ArgumentArity.ExactlyOne,
    };
}
