using System.Globalization;
using System.Numerics;
using Microsoft.Extensions.Logging;
using Synod.Hosting;
using Synod.Hosting.Http;
using Synod.KeyValue.Compaction;
using Synod.KeyValue.Watches;
using Synod.Node.Limits;
using Synod.Node.Settings;
using Synod.Server.Serving.Apis;

namespace Synod.Server.Serving;

/// <summary>
/// Converts settings to <see cref="ServeOptions"/>, or reports all errors at once, one line each.
/// </summary>
internal sealed partial class ServeOptionsReader : ISettingReader
{
    private const int HeartbeatMillisecondsMax = 10_000;

    /// <summary>etcd's limit.</summary>
    private const int ElectionMillisecondsMax = 50_000;
    private const int NameCharactersMax = 128;
    private const ulong SnapshotCountMost = 1_000_000_000;

    private static readonly NodeUrl DefaultClientUrl = new("localhost", 2379);
    private static readonly NodeUrl DefaultPeerUrl = new("localhost", 2380);
    private static readonly TimeSpan IntervalMin = TimeSpan.FromMilliseconds(100);

    private readonly SettingSources _sources;
    private readonly List<string> _errors;
    private readonly List<string> _warnings;

    public ServeOptionsReader(SettingSources sources)
    {
        _sources = sources;
        _errors = [.. sources.Errors];
        _warnings = [.. sources.Warnings];
    }

    /// <summary>Reads and validates the settings.</summary>
    /// <param name="sources">The settings.</param>
    /// <param name="errors">One line for each error.</param>
    /// <returns>The options, or null if there is an error.</returns>
    public static ServeOptions? Read(SettingSources sources, out IReadOnlyList<string> errors)
    {
        var reader = new ServeOptionsReader(sources);
        var options = new SecurityReader(sources, reader).AddTo(reader.Read());
        options = new EtcdSettingsReader(sources, reader.Refuse, reader.Warn).AddTo(options);
        options = options with { Node = DiscoverySettings.AddTo(options.Node, reader) };
        options = options with { Node = SecretSettings.AddTo(options.Node, reader) };
        options = options with { Node = BackupSettings.AddTo(options.Node, reader) };
        errors = reader._errors;
        return errors.Count == 0 ? options with { Warnings = reader._warnings } : null;
    }

    /// <summary>
    /// Reads only the settings that the data directory depends on. A command that opens no port must not demand
    /// certificates or addresses to listen on.
    /// </summary>
    /// <returns>The options, or null if there is an error.</returns>
    public static NodeHostOptions? ReadIdentity(
        SettingSources sources, out IReadOnlyList<string> errors, out IReadOnlyList<string> warnings)
    {
        var reader = new ServeOptionsReader(sources);
        var node = reader.ReadIdentity() with { Standby = S3Descriptor.ForRestore(reader) };
        (errors, warnings) = (reader._errors, reader._warnings);
        return errors.Count == 0 ? node : null;
    }

    private NodeHostOptions ReadIdentity()
    {
        var name = ReadName();
        var listenPeers = ReadListenUrls(ServeSettings.ListenPeerUrls);
        var cluster = ReadInitialCluster();
        name = cluster?.Exists(member => member.Name == name) == false ? name.Trim() : name;
        var token = _sources.Find(ServeSettings.InitialClusterToken)?.Text ?? "synod-cluster";
        WarnOfWhiteSpace(ServeSettings.Name, name);
        WarnOfWhiteSpace(ServeSettings.InitialClusterToken, token);
        var advertisePeer = ReadAdvertisePeer(name, cluster);
        var listenPeer = ChoosePeerUrl(listenPeers, ServeSettings.ListenPeerUrls, advertisePeer) ?? DefaultPeerUrl;
        advertisePeer ??= Discovers ? listenPeer : Reachable(listenPeer, ServeSettings.InitialAdvertisePeerUrls);
        return new NodeHostOptions
        {
            Name = name,
            DataDirectory = ReadDataDirectory(name),
            ListenClientUrls = [],
            AdvertiseClientUrls = [],
            ListenPeerUrl = listenPeer,
            InitialCluster = cluster ?? [new ClusterMember(name, advertisePeer)],
            InitialClusterToken = token,
        };
    }

    /// <summary>
    /// The id of the cluster depends on the text, so a trimmed one would not open an existing directory.
    /// </summary>
    private void WarnOfWhiteSpace(string setting, string text)
    {
        if (text != text.Trim())
        {
            Warn(setting,
                "the white space around the value is part of it; remove it, unless the cluster began with it");
        }
    }

    private ServeOptions Read()
    {
        var identity = ReadIdentity();
        RequireOneTransport(identity);
        var listenClients = ReadListenUrls(ServeSettings.ListenClientUrls) ?? [DefaultClientUrl];
        var heartbeat = ReadMilliseconds(ServeSettings.HeartbeatInterval, 100, HeartbeatMillisecondsMax);
        var election = ReadMilliseconds(ServeSettings.ElectionTimeout, 1000, ElectionMillisecondsMax);
        if (election < 5 * heartbeat)
        {
            Refuse(ServeSettings.ElectionTimeout,
                $"{election} ms is too short: it must be at least 5 times the heartbeat-interval of {heartbeat} ms");
        }
        var state = ReadInitialClusterState();
        return new ServeOptions
        {
            Node = identity with
            {
                TurnsInline = true, // The server's loggers only post to a queue.
                ListenClientUrls = [.. listenClients, .. ReadHttpUrls(listenClients)],
                ListenMetricsUrls = ReadListenUrls(ServeSettings.ListenMetricsUrls) ?? [],
                AdvertiseClientUrls = ReadAdvertiseClients(listenClients, identity),
                PeerKeysDirectory = ReadPeerKeys(identity.ListenPeerUrl),
                ExpectsExistingCluster = state == "existing",
                FoundsCluster = state == "new",
                HeartbeatInterval = TimeSpan.FromMilliseconds(heartbeat),
                ElectionTimeout = TimeSpan.FromMilliseconds(election),
                LeaderPriority =
                    (byte)(ReadNumber(ServeSettings.LeaderPriority, 0, byte.MaxValue, "from 0 to 255") ?? 0),
                Compaction = ReadCompaction(),
                SnapshotCount = ReadSnapshotCount(),
                QuotaBytes = ReadQuota(),
                RequestBytesMax = ReadRequestBytes(),
                RefusesLongWrites = ReadTruth(ServeSettings.RefuseLongWrites, false),
                StreamsPerConnectionMax = ReadMaxConcurrentStreams(),
                WatchProgressInterval =
                    ReadInterval(ServeSettings.WatchProgressInterval, new WatchLimits().ProgressInterval),
            },
            Apis = [.. _sources.Apis.Select(api => api.Read(ReadUrlsOf(api), this))],
            OriginsAllowed = ReadOrigins(),
            RunsInline = ReadTruth(ServeSettings.InlineWork, true),
            LogLevel = ReadLogLevel(),
            LogFormat = ReadLogFormat(),
        };
    }

    private string ReadName()
    {
        var name = _sources.Find(ServeSettings.Name)?.Text.TrimEnd('\r', '\n') ?? "default";
        if (NameProblem(name) is { } problem)
        {
            Refuse(ServeSettings.Name, problem);
        }
        return name;
    }

    private static string? NameProblem(string name) => name.Length switch
    {
        0 => "the name is empty",
        > NameCharactersMax => $"the name has more than {NameCharactersMax} characters",
        _ => name.Any(c => char.IsControl(c) || c is ',' or '=' or '/')
            ? $"\"{name}\" has a comma, an equals sign, a slash or a control character"
            : null,
    };

    private string ReadDataDirectory(string name)
    {
        if (_sources.Find(ServeSettings.DataDirectory) is not { } value)
        {
            return name + ".synod";
        }
        if (value.Text.Length == 0)
        {
            Refuse(ServeSettings.DataDirectory, "the directory's name is empty");
        }
        return value.Text;
    }

    private string? ReadInitialClusterState()
    {
        var state = _sources.Find(ServeSettings.InitialClusterState)?.Text;
        if (state is not (null or "new" or "existing"))
        {
            Refuse(ServeSettings.InitialClusterState, $"\"{state}\" is neither new nor existing");
        }
        return state;
    }

    public string? ReadText(string setting) => _sources.Find(setting)?.Text;

    public bool ReadTruth(string setting, bool defaultValue)
    {
        if (ReadText(setting) is not { Length: > 0 } text)
        {
            return defaultValue;
        }
        var isOn = EtcdSettings.SwitchOf(text);
        if (isOn is null)
        {
            Refuse(setting, $"\"{text}\" is neither true nor false");
        }
        return isOn == true;
    }

    /// <summary>Returns null if the setting is missing or wrong. The range says what is wanted in an error.</summary>
    private T? ReadNumber<T>(string setting, T min, T max, string range)
        where T : struct, IBinaryInteger<T>
    {
        if (ReadText(setting) is not { } text)
        {
            return null;
        }
        var style = T.IsNegative(min) ? NumberStyles.AllowLeadingSign : NumberStyles.None;
        if (T.TryParse(text, style, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max)
        {
            return number;
        }
        Refuse(setting, $"\"{text}\" is not a whole number {range}");
        return null;
    }

    private int ReadMilliseconds(string setting, int defaultValue, int most) =>
        ReadNumber(setting, 1, most, $"of milliseconds from 1 to {most}") ?? defaultValue;

    private CompactionOptions ReadCompaction()
    {
        CompactionSetting.Read(
            _sources.Find(ServeSettings.AutoCompactionMode)?.Text,
            _sources.Find(ServeSettings.AutoCompactionRetention)?.Text,
            out var options, out var modeProblem, out var retentionProblem);
        if (modeProblem is not null)
        {
            Refuse(ServeSettings.AutoCompactionMode, modeProblem);
        }
        if (retentionProblem is not null)
        {
            Refuse(ServeSettings.AutoCompactionRetention, retentionProblem);
        }
        var isDefault = _sources.Find(ServeSettings.AutoCompactionMode) is null
            && _sources.Find(ServeSettings.AutoCompactionRetention) is null;
        return options with { YieldsToKubernetes = isDefault };
    }

    private IReadOnlyList<string> ReadOrigins()
    {
        var origins = OriginSetting.Read(_sources.Find(ServeSettings.Cors)?.Text, out var problem);
        if (problem is not null)
        {
            Refuse(ServeSettings.Cors, problem);
        }
        return origins;
    }

    /// <summary>As in etcd, 0 is the default.</summary>
    private ulong? ReadSnapshotCount() =>
        ReadNumber(ServeSettings.SnapshotCount, 0UL, ulong.MaxValue, "of writes") is > 0 and var count
            ? Math.Min(count, SnapshotCountMost)
            : null;

    /// <summary>
    /// As in etcd, 0 is the default, and a negative number means no quota. Memory then still limits the store. A tiny
    /// quota is a mistaken unit.
    /// </summary>
    private long ReadQuota()
    {
        const long Least = 1_000_000;
        var bytes = ReadNumber(ServeSettings.QuotaBackendBytes, long.MinValue, long.MaxValue, "of bytes") ?? 0;
        if (bytes is > 0 and < Least)
        {
            Refuse(
                ServeSettings.QuotaBackendBytes,
                $"{bytes} bytes is too small: write 0 for the default, or at least {Least}, such as "
                + "8589934592 for 8 GiB");
        }
        return bytes < 0 ? long.MaxValue : bytes;
    }

    private int ReadRequestBytes()
    {
        const ulong Most = MemoryBudget.LargeRequestBytesMost;
        var bytes = ReadNumber(ServeSettings.MaxRequestBytes, 1UL, ulong.MaxValue, $"of bytes from 1 to {Most}");
        if (bytes > Most)
        {
            Warn(ServeSettings.MaxRequestBytes, $"it is lowered to {Most}, the most");
        }
        return (int)Math.Min(bytes ?? NodeHostOptions.RequestBytesDefault, Most);
    }

    /// <summary>etcd's default is the largest 32-bit number. A value above Kestrel's limit means no limit.</summary>
    private int? ReadMaxConcurrentStreams()
    {
        var count = ReadNumber(ServeSettings.MaxConcurrentStreams, 1U, uint.MaxValue, $"from 1 to {uint.MaxValue}");
        return count > HttpHostOptions.StreamsPerConnectionLimit ? null : (int?)count;
    }

    public TimeSpan ReadInterval(string setting, TimeSpan defaultValue)
    {
        if (_sources.Find(setting) is not { } value)
        {
            return defaultValue;
        }
        if (DurationSetting.TryRead(value.Text, out var interval) && interval >= IntervalMin)
        {
            return interval;
        }
        Refuse(setting, $"\"{value.Text}\" is not a time of at least 100ms, such as 30s or 10m");
        return defaultValue;
    }

    private LogLevel ReadLogLevel()
    {
        var text = _sources.Find(ServeSettings.Level)?.Text ?? "info";
        switch (text)
        {
            case "debug":
                return LogLevel.Debug;
            case "info":
                return LogLevel.Information;
            case "warn":
                return LogLevel.Warning;
            case "error":
                return LogLevel.Error;
            case "dpanic" or "panic" or "fatal": // The other levels of etcd.
                return LogLevel.Critical;
            default:
                Refuse(ServeSettings.Level, $"\"{text}\" is none of debug, info, warn, error");
                return LogLevel.Information;
        }
    }

    private LogFormat ReadLogFormat()
    {
        var text = _sources.Find(ServeSettings.Format)?.Text ?? "text";
        if (text is not ("text" or "json" or "console")) // etcd calls text "console".
        {
            Refuse(ServeSettings.Format, $"\"{text}\" is neither text nor json");
        }
        return text == "json" ? LogFormat.Json : LogFormat.Text;
    }

    public void Refuse(string setting, string problem) => _errors.Add(LineOf(setting, problem));

    private void Warn(string setting, string problem) => _warnings.Add(LineOf(setting, problem));

    private string LineOf(string setting, string problem) =>
        $"{_sources.Find(setting)?.Origin ?? "--" + setting}: {problem}";
}
