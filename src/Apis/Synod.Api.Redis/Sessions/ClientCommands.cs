using System.Collections.Concurrent;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Sessions;

/// <summary>CLIENT and its subcommands.</summary>
internal sealed class ClientCommands(ConcurrentDictionary<long, ClientSession> sessions)
{
    public static CommandSpec[] All =>
    [
        new CommandSpec("client", -2, static (s, command, reply) => s.Handlers.Clients.Execute(s, command, reply))
        {
            Rule = static (_, arguments, _) => arguments.Count < 2 || !arguments.Is(1, "LIST"u8),
        }.WithoutData(),
    ];

    private void Execute(ClientSession session, Command command, ReplyWriter reply)
    {
        var arguments = command.Arguments;
        var name = arguments.TextOf(1).ToUpperInvariant();
        switch (name, arguments.Count)
        {
            case ("ID", 2):
                reply.Integer(session.Id);
                break;
            case ("GETNAME", 2) when session.Name.Length > 0:
                reply.Bulk(session.Name);
                break;
            case ("GETNAME", 2):
                reply.Null();
                break;
            case ("SETNAME", 3):
                SetName(session, arguments, reply);
                break;
            case ("SETINFO", 4):
                SetLibrary(session, arguments, reply);
                break;
            case ("INFO", 2):
                reply.Text(session.Describe(arguments.Now) + "\n");
                break;
            case ("LIST", >= 2):
                var now = arguments.Now;
                reply.Text(string.Concat(sessions.Values.OrderBy(other => other.Id).Select(
                    other => other.Describe(now) + "\n")));
                break;
            case ("NO-EVICT" or "NO-TOUCH", 3):
                reply.Ok(); // Synod removes no keys to free memory.
                break;
            case ("REPLY", 3) when arguments.Is(2, "ON"u8):
            case ("TRACKING", >= 3) when arguments.Is(2, "OFF"u8):
                reply.Ok();
                break;
            case ("REPLY" or "TRACKING" or "CACHING" or "KILL" or "PAUSE" or "UNPAUSE" or "UNBLOCK", _):
                reply.Error($"ERR Synod does not support CLIENT {name} in this form");
                break;
            case ("ID" or "GETNAME" or "SETNAME" or "SETINFO" or "INFO" or "NO-EVICT" or "NO-TOUCH", _):
                reply.Error(Errors.Arity("client|" + name.ToLowerInvariant()));
                break;
            default:
                reply.Error($"ERR unknown subcommand '{arguments.TextOf(1)}'. Try CLIENT HELP.");
                break;
        }
    }

    private static void SetName(ClientSession session, Arguments arguments, ReplyWriter reply)
    {
        if (arguments[2].ContainsAnyExceptInRange((byte)'!', (byte)'~'))
        {
            reply.Error("ERR Client names cannot contain spaces, newlines or special characters.");
            return;
        }
        session.Name = arguments.TextOf(2);
        reply.Ok();
    }

    private static void SetLibrary(ClientSession session, Arguments arguments, ReplyWriter reply)
    {
        if (arguments[3].ContainsAnyExceptInRange((byte)'!', (byte)'~'))
        {
            reply.Error($"ERR {arguments.TextOf(2)} cannot contain spaces, newlines or special characters.");
        }
        else if (arguments.Is(2, "LIB-NAME"u8))
        {
            session.LibraryName = arguments.TextOf(3);
            reply.Ok();
        }
        else if (arguments.Is(2, "LIB-VER"u8))
        {
            session.LibraryVersion = arguments.TextOf(3);
            reply.Ok();
        }
        else
        {
            reply.Error($"ERR Unrecognized option '{arguments.TextOf(2)}'");
        }
    }
}
