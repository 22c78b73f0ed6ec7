using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Sessions;

/// <summary>COMMAND: clients ask which commands exist and where their keys are.</summary>
internal static class CommandList
{
    public static CommandSpec[] All => [new CommandSpec("command", -1, Execute).WithoutData()];

    private static void Execute(ClientSession session, Command command, ReplyWriter reply)
    {
        var arguments = command.Arguments;
        var commands = CommandTable.All.OrderBy(static spec => spec.Name, StringComparer.Ordinal).ToList();
        if (arguments.Count == 1)
        {
            reply.Array(commands.Count);
            commands.ForEach(spec => Describe(spec, reply));
        }
        else if (arguments.Is(1, "COUNT"u8))
        {
            reply.Integer(commands.Count);
        }
        else if (arguments.Is(1, "LIST"u8))
        {
            reply.Array(commands.Count);
            commands.ForEach(spec => reply.Bulk(spec.Name));
        }
        else if (arguments.Is(1, "DOCS"u8))
        {
            reply.Map(0); // redis-cli shows its built-in help then.
        }
        else if (arguments.Is(1, "INFO"u8))
        {
            reply.Array(arguments.Count - 2);
            for (var i = 2; i < arguments.Count; i++)
            {
                Describe(CommandTable.Find(arguments[i]), reply);
            }
        }
        else
        {
            reply.Error($"ERR unknown subcommand '{arguments.TextOf(1)}'. Try COMMAND HELP.");
        }
    }

    private static void Describe(CommandSpec? spec, ReplyWriter reply)
    {
        if (spec is not { IsUnsupported: false, Keys: var keys })
        {
            reply.NullArray();
            return;
        }
        reply.Array(10);
        reply.Bulk(spec.Name);
        reply.Integer(spec.Arity);
        reply.Set(1);
        reply.Simple(
            spec.Function is null ? "noscript"u8 : keys.IsNone ? "fast"u8 : spec.IsRead ? "readonly"u8 : "write"u8);
        reply.Integer(keys.First);
        reply.Integer(keys.Last);
        reply.Integer(keys.First == 0 ? 0 : keys.Step);

        // Clients of Redis 7 read four further fields: categories, tips, specifications of keys, and subcommands.
        reply.Set(0);
        reply.Set(0);
        reply.Set(0);
        reply.Set(0);
    }
}
