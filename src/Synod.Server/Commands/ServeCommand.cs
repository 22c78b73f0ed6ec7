using System.CommandLine;
using Synod.Server.CommandLine;
using Synod.Server.Running;
using Synod.Server.Serving;

namespace Synod.Server.Commands;

/// <summary><c>synod serve</c>: runs one node of a cluster.</summary>
internal static class ServeCommand
{
    public const string Name = "serve";

    private const string Examples = """
        Flags have the names of etcd's flags with the same meaning; etcd's other flags are accepted too. A setting can
        also be a variable (--data-dir as SYNOD_DATA_DIR or ETCD_DATA_DIR) or an entry of a file. A flag overrides a
        variable, and a variable overrides the file.
        On loopback, a node needs no setting. Any other port for clients serves only users. Members at other addresses
        need a secret or certificates, and their empty data directories only join. synod setup prepares all of that.
        A new cluster accepts requests after all of its members have run at the same time once.

        Examples:
          A single node:
            synod serve --data-dir ./one

          Three nodes; this is the second. Before its first start, run synod init with the same flags:
            synod serve --name n2 --data-dir /var/lib/synod \
              --root-password-file root.txt --cluster-secret-file secret.txt \
              --listen-client-urls http://10.0.0.2:2379 --listen-peer-urls http://10.0.0.2:2380 \
              --initial-cluster n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380

          The same from a file:
            synod serve --config-file n2.json
        """;

    public static Command Build()
    {
        var command = new Command(Name, "Run one node of a cluster.");
        var options = new SettingOptions(command);
        var watchesInput = new Option<bool>("--stop-with-stdin") { Hidden = true };
        command.Add(watchesInput);
        command.SetAction((parsed, _) => RunAsync(() => options.Gather(parsed), parsed.GetValue(watchesInput)));
        HelpWithExamples.AddTo(command, Examples);
        return command;
    }

    /// <summary>
    /// Adds the second dash to settings of <c>synod serve</c>, because etcd accepts -name for --name.
    /// </summary>
    public static IReadOnlyList<string> WithTwoDashes(IReadOnlyList<string> args) =>
        args.Count == 0 || args[0] != Name ? args
        : [.. args.Select(arg => IsWithOneDash(arg) ? "-" + arg : arg).Where(arg => !IsEmptySetting(arg))];

    /// <summary>A flag without a value, like --listen-metrics-urls=, is ignored, as in etcd.</summary>
    private static bool IsEmptySetting(string arg) =>
        arg.StartsWith("--", StringComparison.Ordinal) && arg.EndsWith('=')
        && ServeSettings.All.Find(arg[2..^1]) is not null;

    private static bool IsWithOneDash(string arg)
    {
        if (!arg.StartsWith('-') || arg.StartsWith("--", StringComparison.Ordinal))
        {
            return false;
        }
        var name = arg[1..].Split('=')[0];
        return EtcdSettings.Names.Contains(name)
            || ServeSettings.All.Find(name) is not null || name == ServeSettings.ConfigFile.Name;
    }

    private static async Task<int> RunAsync(Func<SettingSources> gather, bool stopsWithStandardInput)
    {
        var sources = gather();
        var read = ServeOptionsReader.Read(sources, out var errors) ?? throw new UserErrorException(errors);
        var node = read.Node with { ReadNextStart = new SettingsWatch(sources, read, gather).Read };
        using var owner = new DirectoryOwner(node.DataDirectory);
        return await NodeProcess.RunAsync(
            read with { Node = node, StopsWithStandardInput = stopsWithStandardInput }, sources.UnknownVariables)
            .ConfigureAwait(false);
    }
}
