using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Channels;
using Synod.Api.Redis.Keys;
using Synod.Api.Redis.Members;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Transactions;

namespace Synod.Api.Redis.Sessions;

/// <summary>Commands about the connection itself.</summary>
internal sealed class ConnectionCommands(MemberMessages members, Subscriptions subscriptions)
{
    private const string NoPassword =
        "ERR AUTH <password> called without any password configured for the default user. "
        + "Are you sure your configuration is correct?";

    public static CommandSpec[] All =>
    [
        new CommandSpec("ping", -1, PingAsSubscriber)
        {
            Function = static (_, arguments, reply) => Ping(arguments, reply),
            IsRead = true,
            InMulti = InMulti.Queued,
            IsForSubscribers = true,
        }.WithoutData(),
        new CommandSpec("echo", 2, true, static (_, arguments, reply) => reply.Bulk(arguments[1]), KeyPlaces.None)
            .WithoutData(),
        new CommandSpec("select", 2, Select)
        {
            InMulti = InMulti.Queued,
            CheckQueued = static (session, command) =>
                Numbers.TryRead(command.Arguments[1], out long database) && database == session.Database
                    ? null : TransactionCommands.NotAllowed("select"),
        }.WithoutData(),
        new CommandSpec("wait", 3, static (s, command, reply) => s.Handlers.Connection.Wait(command, reply))
            .WithoutData(),
        new("hello", -1, HelloAsync) { IsOpenToAll = true },
        new("auth", -2, AuthenticateAsync) { IsOpenToAll = true },
        new("quit", -1, Quit) { IsOpenToAll = true, InMulti = InMulti.RunsAtOnce, IsForSubscribers = true },
        new("reset", 1, static (s, _, reply) => s.Handlers.Connection.Reset(s, reply))
        {
            IsOpenToAll = true, InMulti = InMulti.RunsAtOnce, IsForSubscribers = true,
        },
    ];

    private static void PingAsSubscriber(ClientSession session, Command command, ReplyWriter reply)
    {
        var arguments = command.Arguments;
        if (arguments.Count > 2 || session is not { Protocol: 2, Subscriber.Topics.Count: > 0 })
        {
            Ping(arguments, reply);
            return;
        }
        reply.Array(2);
        reply.Bulk("pong");
        reply.Bulk(arguments.Count == 2 ? arguments[1] : default);
    }

    private static void Ping(Arguments arguments, ReplyWriter reply)
    {
        if (arguments.Count > 2)
        {
            reply.Error(Errors.Arity("ping"));
        }
        else if (arguments.Count == 2)
        {
            reply.Bulk(arguments[1]);
        }
        else
        {
            reply.Simple("PONG"u8);
        }
    }

    private static async ValueTask HelloAsync(ClientSession session, Command command, ReplyWriter reply)
    {
        var arguments = command.Arguments;
        var protocol = (long)session.Protocol;
        if (arguments.Count > 1 && !Numbers.TryRead(arguments[1], out protocol))
        {
            reply.Error("ERR Protocol version is not an integer or out of range");
            return;
        }
        if (protocol is not (2 or 3))
        {
            reply.Error("NOPROTO unsupported protocol version");
            return;
        }
        var name = session.Name;
        var userIndex = 0;
        for (var i = 2; i < arguments.Count; i++)
        {
            if (arguments.Is(i, "AUTH"u8) && i + 2 < arguments.Count)
            {
                userIndex = i + 1;
                i += 2;
            }
            else if (arguments.Is(i, "SETNAME"u8) && i + 1 < arguments.Count)
            {
                name = arguments.TextOf(++i);
            }
            else
            {
                reply.Error($"ERR Syntax error in HELLO option '{arguments.TextOf(i)}'");
                return;
            }
        }
        var refusal = userIndex == 0
            ? null
            : await session.Login.LogInAsync(UserAt(command, userIndex), command.Memory(userIndex + 1))
                .ConfigureAwait(false);
        if (refusal is not null || !session.Login.Rights.IsUser)
        {
            reply.Error(refusal ?? "NOAUTH log in first, or use HELLO <protocol> AUTH <user> <password>");
            return;
        }
        session.Name = name;
        reply.Protocol = session.Protocol = (int)protocol;
        reply.Map(7);
        reply.Bulk("server");
        reply.Bulk("redis");
        reply.Bulk("version");
        reply.Bulk(ServerInfo.RedisVersion);
        reply.Bulk("proto");
        reply.Integer(protocol);
        reply.Bulk("id");
        reply.Integer(session.Id);
        reply.Bulk("mode");
        reply.Bulk("standalone");
        reply.Bulk("role");
        reply.Bulk("master");
        reply.Bulk("modules");
        reply.Array(0);
    }

    private static async ValueTask AuthenticateAsync(ClientSession session, Command command, ReplyWriter reply)
    {
        var count = command.Arguments.Count;
        var user = count == 2 ? SessionLogin.DefaultUser : UserAt(command, 1);
        var refusal = count > 3
            ? Errors.Syntax
            : await session.Login.LogInAsync(user, command.Memory(count - 1)).ConfigureAwait(false);
        if (refusal is not null || (count == 2 && !session.Login.HasPassword))
        {
            reply.Error(refusal ?? NoPassword);
            return;
        }
        reply.Ok();
    }

    private static string UserAt(Command command, int index) => Encoding.UTF8.GetString(command.Arguments[index]);

    private static void Select(ClientSession session, Command command, ReplyWriter reply)
    {
        if (!Numbers.TryRead(command.Arguments[1], out long index))
        {
            reply.Error(Errors.NoInteger);
            return;
        }
        if (index is < 0 or >= Databases.Count)
        {
            session.IsSelectRefused |= index >= 0;
            reply.Error("ERR DB index is out of range");
            return;
        }
        (session.Database, session.IsSelectRefused) = ((int)index, false);
        reply.Ok();
    }

    /// <summary>Each acknowledged change is on a majority. The answer is the rest of it beside one node.</summary>
    private void Wait(Command command, ReplyWriter reply)
    {
        if (!Numbers.TryRead(command.Arguments[1], out long _))
        {
            reply.Error(Errors.NoInteger);
        }
        else if (!Numbers.TryRead(command.Arguments[2], out long timeout))
        {
            reply.Error("ERR timeout is not an integer or out of range");
        }
        else if (timeout < 0)
        {
            reply.Error("ERR timeout is negative");
        }
        else
        {
            reply.Integer(members.View.Voters / 2);
        }
    }

    private static void Quit(ClientSession session, Command command, ReplyWriter reply)
    {
        session.IsClosing = true;
        reply.Ok();
    }

    private void Reset(ClientSession session, ReplyWriter reply)
    {
        session.Transaction.Discard();
        subscriptions.RemoveAll(session.Subscriber);
        (session.Name, session.Database, session.IsSelectRefused) = ("", 0, false);
        session.Login.LogOut();
        reply.Protocol = session.Protocol = 2;
        reply.Simple("RESET"u8);
    }
}
