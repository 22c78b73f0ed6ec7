using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Channels;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Keys;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Transactions;

namespace Synod.Api.Redis.Sessions;

/// <summary>Runs the commands of one connection as their rows of the <see cref="CommandTable"/> say.</summary>
internal readonly struct CommandDispatch(ClientSession session, CommandBatch batch, PublishBatch published)
{
    /// <summary>
    /// The error for an unknown command repeats at most this many arguments. The next constant limits their bytes.
    /// </summary>
    private const int ShownArgumentsMax = 20;
    private const int ShownBytesMax = 128;

    /// <summary>Limits a client's text for an error.</summary>
    public static string Shorten(string text) => text.Length <= ShownBytesMax ? text : text[..ShownBytesMax];

    /// <summary>Runs a command that has no keys, or that needs the connection.</summary>
    public static ValueTask AnswerAsync(
        CommandSpec spec, ClientSession session, Command command, long now, ReplyWriter reply)
    {
        if (spec.SessionFunction is { } function)
        {
            return function(session, command, reply);
        }
        spec.Function!(new RegisterEdit(default, now), command.Arguments, reply);
        return default;
    }

    /// <summary>Adds a message, or a command on single keys, to its batch.</summary>
    /// <returns>False if the command has to run alone, or is not known.</returns>
    public bool TryAddToBatch(Command command)
    {
        if (session.Transaction.IsOpen || batch.IsFull || CommandTable.Find(command.Arguments[0]) is not { } spec)
        {
            return false;
        }
        // Messages and commands on keys never run together, so a message follows the write that it announces.
        if (!published.IsEmpty || spec.Publishes is not null)
        {
            return batch.IsEmpty && published.TryAdd(command);
        }
        if (!spec.IsOnOneKey(command.Arguments.Count))
        {
            return SeveralKeys.TryAdd(batch, session.Database, command, spec);
        }
        var key = Databases.RegisterOf(session.Database, command.Memory(1));
        IKeyCall call = spec.IsRead ? new KeyRead(batch, key, command, spec) : new KeyChange(batch, key, command, spec);
        batch.Add((IPendingReply)call);
        batch.Add(call);
        return true;
    }

    /// <summary>Runs, queues or batches a permitted command, after all earlier ones have ended.</summary>
    public async ValueTask ExecuteAsync(Command command, ReplyWriter reply)
    {
        var spec = CommandTable.Find(command.Arguments[0]);
        if (spec?.Accepts(command.Arguments.Count) != true)
        {
            var error = spec is null ? DescribeUnknown(command.Arguments) : Errors.Arity(spec.Name);
            session.Transaction.Refused(spec?.Name ?? "", error);
            reply.Error(error);
        }
        else if (session.Transaction.IsOpen && spec.InMulti != InMulti.RunsAtOnce)
        {
            TransactionCommands.Queue(session, command, spec, reply);
        }
        else if (spec.SessionFunction is not null || spec.Keys.IsNone)
        {
            try
            {
                await AnswerAsync(spec, session, command, command.Arguments.Now, reply).ConfigureAwait(false);
            }
            catch (LimitException limit)
            {
                reply.Error(limit.Message);
            }
            catch (OperationCanceledException) when (spec.IsOpenToAll)
            {
                // The client has ended its input during a login. It can still read the answers of earlier commands.
                session.IsClosing = true;
            }
        }
        else if (!TryAddToBatch(command))
        {
            var keys = spec.Keys.IndexesIn(command.Arguments);
            reply.Raw((await session.Registers.ComputeAsync(session.Database, command, keys, command, spec.IsRead)
                .ConfigureAwait(false)).Span);
        }
    }

    /// <summary>Redis's error for a command that does not exist.</summary>
    private static string DescribeUnknown(Arguments arguments)
    {
        var text = $"ERR unknown command '{Shorten(arguments.TextOf(0))}', with args beginning with: ";
        var shown = 0;
        for (var i = 1; i < Math.Min(arguments.Count, ShownArgumentsMax) && shown < ShownBytesMax; i++)
        {
            var argument = Shorten(arguments.TextOf(i));
            shown += argument.Length;
            text += $"'{argument}' ";
        }
        return text;
    }
}
