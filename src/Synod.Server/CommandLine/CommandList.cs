using System.CommandLine;
using Synod.Server.Commands;
using Synod.Server.Serving.Apis;

namespace Synod.Server.CommandLine;

/// <summary>The commands of <c>synod</c>. A start builds only the one that it runs, which saves time.</summary>
internal static class CommandList
{
    public static IReadOnlyList<(string Name, Func<Command> Build)> All { get; } =
    [
        ("setup", SetupCommand.Build),
        ("init", InitCommand.Build),
        (ServeCommand.Name, ServeCommand.Build),
        (DevCommand.Name, static () => DevCommand.Build(ApiDescriptor.All)),
        ("member", MemberCommand.Build),
        ("backup", BackupCommands.Backup),
        ("undo", UndoCommand.Build),
        ("restore", BackupCommands.Restore),
        ("snapshot", SnapshotCommand.Build),
        ("recover", RecoverCommand.Build),
        ("register", RegisterCommand.Build),
        ("rows", RowsCommand.Build),
        ("objects", ObjectsCommand.Build),
        ("zookeeper", ZooKeeperCommand.Build),
        ("keys", KeysCommand.Build),
        ("certs", CertsCommand.Build),
        ("access-key", AccessKeyCommand.Build),
        ("user", AccessCommands.User),
        ("role", AccessCommands.Role),
        ("auth", AccessCommands.Auth),
        ("alarm", UpkeepCommands.Alarm),
        ("compact", UpkeepCommands.Compact),
        ("hash", UpkeepCommands.Hash),
        (LockCommand.Name, LockCommand.Build),
        (LearnCommand.Name, LearnCommand.Build),
        ("put", static () => WithExamples(ClientCommands.Put())),
        ("get", static () => WithExamples(ClientCommands.Get())),
        ("del", static () => WithExamples(ClientCommands.Delete())),
        ("watch", static () => WithExamples(ClientCommands.Watch())),
        ("status", static () => WithExamples(ClientCommands.Status())),
        ("check", static () => WithExamples(ClientCommands.Check())),
        ("usage", static () => WithExamples(UsageCommand.Build())),
        ("bench", static () => WithExamples(BenchCommand.Create())),
    ];

    /// <summary>Builds the command with this name, or all if there is none.</summary>
    public static IEnumerable<Command> Build(string? name)
    {
        var isKnown = All.Any(command => command.Name == name);
        return All.Where(command => !isKnown || command.Name == name).Select(static command => command.Build());
    }

    private static Command WithExamples(Command command)
    {
        HelpWithExamples.MoveFromDescription(command);
        return command;
    }
}
