using System.Globalization;
using Microsoft.Extensions.Logging;

namespace Synod.Server.Serving;

/// <summary>
/// Reads the <see cref="EtcdSettings"/>. Only those that are unsafe to ignore stop the start. An unusable value of
/// another one causes a warning, because running clusters can have such values in their settings.
/// </summary>
/// <param name="sources">The settings.</param>
/// <param name="refuse">Reports a setting and its problem.</param>
/// <param name="warn">Reports a setting and why it does not do what the operator expects.</param>
internal sealed class EtcdSettingsReader(
    SettingSources sources, Action<string, string> refuse, Action<string, string> warn)
{
    /// <summary>Kestrel and etcd's gRPC both ping at most once in this time.</summary>
    private static readonly TimeSpan PingTimeMin = TimeSpan.FromSeconds(1);

    /// <summary>A longer time means never.</summary>
    private static readonly TimeSpan PingTimeMax = TimeSpan.FromDays(365);

    /// <summary>Adds the settings to those of a node.</summary>
    public ServeOptions AddTo(ServeOptions options)
    {
        var node = options.Node;
        foreach (var name in EtcdSettings.SkipAddressCheck
            .Where(name => node.PeerTls is not null && IsOn(name) == false))
        {
            warn(name, "the address of a peer is never compared with its certificate; set --peer-cert-allowed-cn");
        }
        return options with
        {
            Node = node with
            {
                TransactionOperationsMax = ReadOperationsMax() ?? node.TransactionOperationsMax,
                ServesJson = IsOn(EtcdSettings.Gateway) ?? true,
                ClientPingAfter = ReadPingTime(EtcdSettings.PingInterval) ?? node.ClientPingAfter,
                ClientPingTimeout = ReadPingTime(EtcdSettings.PingTimeout) ?? node.ClientPingTimeout,
            },
            LogLevel = IsOn(EtcdSettings.Debug) == true ? LogLevel.Debug : options.LogLevel,
            LogsToStandardOutput = ReadLogsToStandardOutput(),
            SettingsWithoutEffect = ReadIgnored(),
        };
    }

    /// <summary>Returns the sources of the settings that are ignored.</summary>
    private List<string> ReadIgnored()
    {
        List<string> ignored = [];
        foreach (var name in EtcdSettings.Names.Order(StringComparer.Ordinal))
        {
            if (sources.Find(name) is not { } value)
            {
                continue;
            }
            if (EtcdSettings.RefusalOf(name, value.Text) is { } remedy)
            {
                refuse(name, remedy);
            }
            if (EtcdSettings.WarningOf(name, value.Text) is { } warning)
            {
                warn(name, "it has no effect: " + warning);
            }
            if (EtcdSettings.IsWithoutEffect(name))
            {
                ignored.Add(value.Origin);
            }
        }
        return ignored;
    }

    private int? ReadOperationsMax() => Read<int>(
        ServeSettings.MaxTxnOps, "a whole number",
        static text => ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            ? (int)Math.Min(count, int.MaxValue)
            : null);

    private TimeSpan? ReadPingTime(string setting) => Read(setting, "0 or a time such as 20s", PingTimeOf);

    private static TimeSpan? PingTimeOf(string text)
    {
        var lacksUnit = text != "0" && text.All(char.IsAsciiDigit);
        if (!DurationSetting.TryRead(text, out var time) || (lacksUnit && time < PingTimeMin))
        {
            return null;
        }
        return time == TimeSpan.Zero || time > PingTimeMax ? Timeout.InfiniteTimeSpan
            : time < PingTimeMin ? PingTimeMin
            : time;
    }

    private bool? IsOn(string setting) => Read(setting, "true or false", EtcdSettings.SwitchOf);

    private bool ReadLogsToStandardOutput()
    {
        var targets = sources.Find(EtcdSettings.LogOutputs)?.Text
            .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];
        var isOutput = targets.Contains("stdout") && !targets.Contains("stderr");
        foreach (var file in targets.Except(["default", "stdout", "stderr", "systemd/journal"], StringComparer.Ordinal))
        {
            warn(EtcdSettings.LogOutputs,
                $"{file} is not written; redirect standard {(isOutput ? "output" : "error")}");
        }
        return isOutput;
    }

    private T? Read<T>(string setting, string expected, Func<string, T?> parse)
        where T : struct
    {
        if (sources.Find(setting) is not { } value)
        {
            return null;
        }
        var result = parse(value.Text);
        if (result is null)
        {
            warn(setting, $"\"{value.Text}\" is ignored; write {expected}");
        }
        return result;
    }
}
