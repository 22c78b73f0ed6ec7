using System.CommandLine;

namespace Synod.Server.CommandLine;

/// <summary>The text of <c>synod --help</c>: the commands by task, with one line each.</summary>
internal static class CommandOverview
{
    private static readonly (string Task, string[] Commands)[] s_groups =
    [
        ("Try it", ["dev", "learn", "bench"]),
        ("Set up a cluster", ["setup", "init", "serve"]),
        ("Control access", ["user", "role", "auth", "access-key", "certs", "keys"]),
        ("Operate", ["status", "check", "usage", "member", "alarm", "compact", "hash"]),
        ("Back up and recover", ["backup", "undo", "restore", "recover", "snapshot"]),
        ("Work with data", ["put", "get", "del", "watch", "lock", "register", "rows", "objects", "zookeeper"]),
    ];

    /// <summary>For the commands whose own description is too long, or does not name its protocol.</summary>
    private static readonly Dictionary<string, string> s_lines = new(StringComparer.Ordinal)
    {
        ["dev"] = "Run a cluster on this machine.",
        ["learn"] = "See how Paxos works, as a diagram.",
        ["bench"] = "Measure the speed of etcd endpoints.",
        ["certs"] = "Create, renew and revoke TLS certificates.",
        ["keys"] = "Create the keys of members that talk over ZeroMQ.",
        ["status"] = "Show the members, and how many failures they can take.",
        ["check"] = "List what would hurt later, each with its remedy.",
        ["usage"] = "Show who takes the room and who makes the load.",
        ["recover"] = "Make one survivor a cluster, after a majority is lost.",
        ["snapshot"] = "Save or restore only the etcd keys.",
        ["put"] = "Write an etcd key.",
        ["get"] = "Print etcd keys and their values.",
        ["del"] = "Delete etcd keys.",
        ["watch"] = "Print the changes of etcd keys.",
        ["lock"] = "Run a command while holding a lock.",
        ["register"] = "Read, write, export and import Redis keys.",
        ["rows"] = "Read and repair the tables of a .NET application.",
        ["objects"] = "Import and export ZODB databases.",
        ["zookeeper"] = "Import the data of a ZooKeeper server.",
    };

    public static void Print(Command root, TextWriter output)
    {
        var commands = root.Subcommands.Where(static each => !each.Hidden).ToDictionary(static each => each.Name);
        var others = commands.Keys.Except(s_groups.SelectMany(static group => group.Commands)).ToArray();
        var width = commands.Keys.Max(static name => name.Length);
        output.WriteLine(root.Description);
        output.WriteLine();
        output.WriteLine("Usage: synod COMMAND [options], synod COMMAND --help, or synod --version");
        foreach (var (task, names) in others.Length == 0 ? s_groups : [.. s_groups, ("More", others)])
        {
            output.WriteLine();
            output.WriteLine($"{task}:");
            foreach (var name in names)
            {
                var line = s_lines.GetValueOrDefault(name) ?? commands[name].Description;
                output.WriteLine($"  {name.PadRight(width)}  {line}");
            }
        }
        output.WriteLine();
    }
}
