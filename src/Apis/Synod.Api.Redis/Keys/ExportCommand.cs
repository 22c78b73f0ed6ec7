using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Sessions;
using Synod.Hosting.Backup;
using Synod.Node.Stores.Registers;
using Synod.Registers;

namespace Synod.Api.Redis.Keys;

/// <summary>
/// EXPORT BEGIN, CONTINUE and FINISH: the methods of <see cref="WholeTransactions"/> for <c>synod register export</c>.
/// An answer has a database and a key for each register to read again. A further argument limits it to the keys of
/// database 0 with that prefix, so the caller needs only the right to read those.
/// </summary>
internal sealed class ExportCommand(IRegisterNode node)
{
    public static CommandSpec[] All =>
    [
        new("export", -2, static (s, command, reply) => s.Handlers.Export.ExecuteAsync(s, command, reply))
        {
            Rule = static (rights, arguments, _) =>
                arguments.Count > 2 ? CommandRights.MayReadPrefix(rights, arguments[2]) : rights.MayReadAll,
            Subject = static (_, arguments) => CommandRights.Named("prefix", arguments, 2),
        },
    ];

    private async ValueTask ExecuteAsync(ClientSession session, Command command, ReplyWriter reply)
    {
        var step = command.Arguments.TextOf(1).ToUpperInvariant();
        if (step == "BEGIN")
        {
            session.Export?.Dispose();
            session.Export = new WholeTransactions(node);
            session.Login.Exports(command.Arguments.Count > 2 ? command.Arguments[2] : default);
        }
        if (session.Export is not { } export || step is not ("BEGIN" or "CONTINUE" or "FINISH")
            || command.Arguments.Count > 3)
        {
            reply.Error("ERR a connection needs EXPORT BEGIN, and then EXPORT CONTINUE or EXPORT FINISH");
            return;
        }
        IReadOnlyList<ReadOnlyMemory<byte>>? registers = null;
        try
        {
            await (step == "BEGIN" ? export.BeginAsync(default) : Task.CompletedTask).ConfigureAwait(false);
            registers = await NextAsync(export, command, isLast: step == "FINISH").ConfigureAwait(false);
            reply.Array(2 * registers.Count);
            foreach (var (database, key) in registers.Select(Databases.KeyOf))
            {
                reply.Integer(database);
                reply.Bulk(key.Span);
            }
        }
        catch (BackupException failed)
        {
            reply.Error($"ERR {failed.Message}");
        }
        if (registers is null || (step == "FINISH" && registers.Count == 0))
        {
            export.Dispose();
            session.Export = null;
        }
    }

    /// <summary>An empty answer to FINISH ends the export, so a report of other keys must not cause one.</summary>
    private static async Task<IReadOnlyList<ReadOnlyMemory<byte>>> NextAsync(
        WholeTransactions export, Command command, bool isLast)
    {
        while (true)
        {
            var all = await (isLast ? export.FinishAsync(default) : export.ContinueAsync(default))
                .ConfigureAwait(false);
            var named = command.Arguments.Count == 2 ? all : [.. all.Where(register =>
                Databases.KeyOf(register) is (0, var key) && key.Span.StartsWith(command.Arguments[2]))];
            if (!isLast || named.Count > 0 || all.Count == 0)
            {
                return named;
            }
        }
    }
}
