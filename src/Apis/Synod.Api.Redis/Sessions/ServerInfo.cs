using System.Globalization;
using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Keys;
using Synod.Api.Redis.Members;
using Synod.Api.Redis.Protocol;
using Synod.Hosting.Cluster;
using Synod.Hosting.Product;
using Synod.Registers;
using Synod.Registers.Copies;

namespace Synod.Api.Redis.Sessions;

/// <summary>INFO, CONFIG and other commands by which clients find out what the server can do.</summary>
internal sealed class ServerInfo(
    RedisApiOptions options, TimeProvider time, Func<int> clients, IRegisterNode node, ScanCommands scans,
    MemberMessages members)
{
    /// <summary>The version of Redis whose commands and errors this API follows.</summary>
    public const string RedisVersion = "7.0.15";

    private const string MemoryLimitSetting = "maxmemory";

    /// <summary>Settings of Redis that clients read. They cannot be changed.</summary>
    private static readonly SortedDictionary<string, string> Settings = new(StringComparer.Ordinal)
    {
        ["appendfsync"] = "always",
        ["appendonly"] = "yes",
        ["cluster-enabled"] = "no",
        ["databases"] = Databases.Count.ToString(CultureInfo.InvariantCulture),
        [MemoryLimitSetting] = "",
        ["maxmemory-policy"] = "noeviction",
        ["notify-keyspace-events"] = "",
        ["proto-max-bulk-len"] = RespLimits.ArgumentBytesMax.ToString(CultureInfo.InvariantCulture),
        ["replica-read-only"] = "yes",
        ["save"] = "",
        ["slave-read-only"] = "yes",
        ["timeout"] = "0",
    };

    private readonly long _started = time.GetTimestamp();

    /// <summary>The memory for keys and values; 0 without a limit.</summary>
    private long MemoryLimit => node is RegisterNode { BytesMaxOfCluster: < long.MaxValue and var limit } ? limit : 0;

    public static CommandSpec[] All =>
    [
        new("info", -1, static (s, command, reply) => s.Handlers.Info.InfoAsync(s, command, reply))
        {
            UsesNoData = static arguments => !AsksForKeyspace(arguments),
            Rule = static (rights, arguments, _) => !AsksForKeyspace(arguments) || rights.MayReadAll,
        },
        new CommandSpec("config", -2, Config).WithoutData(),
        new CommandSpec("time", 1, true, Time, KeyPlaces.None).WithoutData(),
        new CommandSpec("role", 1, Role).WithoutData(),
    ];

    private static void Config(ClientSession session, Command command, ReplyWriter reply)
    {
        var arguments = command.Arguments;
        if (!arguments.Is(1, "GET"u8) || arguments.Count < 3)
        {
            reply.Error("ERR Synod supports only CONFIG GET; settings are given to synod serve");
            return;
        }
        var (found, work) = (new SortedSet<string>(StringComparer.Ordinal), new WorkBudget());
        for (var i = 2; i < arguments.Count; i++)
        {
            var pattern = Encoding.ASCII.GetBytes(arguments.TextOf(i).ToLowerInvariant());
            found.UnionWith(
                Settings.Keys.Where(name => GlobPattern.Matches(pattern, Encoding.ASCII.GetBytes(name), work)));
        }
        session.IsProbing |= found.Count == 1 && found.Min!.EndsWith("-read-only", StringComparison.Ordinal);
        reply.Map(found.Count);
        foreach (var name in found)
        {
            reply.Bulk(name);
            reply.Bulk(name == MemoryLimitSetting
                ? session.Handlers.Info.MemoryLimit.ToString(CultureInfo.InvariantCulture)
                : Settings[name]);
        }
    }

    /// <summary>A script or transaction gets the time of its arrival, so its result is the same in each run.</summary>
    private static void Time(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        var now = register.Now;
        reply.Array(2);
        reply.Bulk((now / 1000).ToString(CultureInfo.InvariantCulture));
        reply.Bulk((now % 1000 * 1000).ToString(CultureInfo.InvariantCulture));
    }

    private static void Role(ClientSession session, Command command, ReplyWriter reply)
    {
        reply.Array(3);
        reply.Bulk("master");
        reply.Integer(0);
        reply.Array(0);
    }

    /// <summary>
    /// That section needs a quorum, so it is not part of the default that clients ask for on connecting.
    /// </summary>
    private static bool AsksForKeyspace(Arguments arguments) => Names(arguments, "KEYSPACE"u8);

    private static bool Names(Arguments arguments, ReadOnlySpan<byte> section)
    {
        var names = false;
        for (var i = 1; i < arguments.Count; i++)
        {
            names |= arguments.Is(i, section);
        }
        return names;
    }

    /// <summary>A request for all sections gets the others at once without a majority or the right to list.</summary>
    private async ValueTask InfoAsync(ClientSession session, Command command, ReplyWriter reply)
    {
        var isNeeded = AsksForKeyspace(command.Arguments);
        var isWanted = (Names(command.Arguments, "ALL"u8) || Names(command.Arguments, "EVERYTHING"u8))
            && !session.Login.MustCatchUp && session.Login.Rights.MayReadAll
            && members.View is not { Voters: > 0, HasMajority: false };
        var (counts, error) = isNeeded || isWanted
            ? await scans.CountAsync(database: null).ConfigureAwait(false) : (null, null);
        if (isNeeded && error is not null)
        {
            reply.Error(error);
            return;
        }
        Info(command, counts, reply);
    }

    private void Info(Command command, KeyCount[]? counts, ReplyWriter reply)
    {
        var arguments = command.Arguments;
        var wanted = new HashSet<string>(StringComparer.Ordinal);
        for (var i = 1; i < arguments.Count; i++)
        {
            wanted.Add(arguments.TextOf(i).ToLowerInvariant());
        }
        var isAll = wanted.Count == 0 || wanted.Overlaps(["all", "default", "everything"]);
        var sections = Sections(counts).Where(section => isAll || wanted.Contains(section.Name.ToLowerInvariant()));
        reply.Text(string.Join("\r\n", sections.Select(section =>
            $"# {section.Name}\r\n" + string.Concat(
                section.Lines.Select(FormattableString.Invariant).Select(line => line + "\r\n")))));
    }

    private IEnumerable<(string Name, FormattableString[] Lines)> Sections(KeyCount[]? counts)
    {
        yield return ("Server",
        [
            $"redis_version:{RedisVersion}",
            $"redis_mode:standalone",
            $"synod_version:{ProductVersion.Text}",
            $"{ClusterMark.FieldName}:{options.Cluster()}",
            $"run_id:{options.RunId}",
            $"process_id:{Environment.ProcessId}",
            $"uptime_in_seconds:{(long)time.GetElapsedTime(_started).TotalSeconds}",
        ]);
        yield return ("Clients", [$"connected_clients:{clients()}", $"maxclients:{options.ConnectionsMax}"]);
        if (node is RegisterNode registers)
        {
            yield return ("Memory",
                [$"used_memory:{registers.CountedBytes}", $"maxmemory:{MemoryLimit}", $"maxmemory_policy:noeviction"]);
        }
        yield return ("Persistence", [$"loading:0", $"aof_enabled:1"]);
        // A library would remember the role of a replica, and refuse writes after the node has recovered.
        var role = members.TakesClients ? "master" : "unavailable";
        yield return ("Replication", [$"role:{role}", $"connected_slaves:0"]);
        yield return ("Cluster", [$"cluster_enabled:0"]);
        if (counts is not null)
        {
            yield return ("Keyspace", [.. counts.Index().Where(static database => database.Item.Keys > 0)
                .Select(static FormattableString (database) =>
                    $"db{database.Index}:keys={database.Item.Keys},expires={database.Item.Expiring},avg_ttl=0")]);
        }
    }
}
