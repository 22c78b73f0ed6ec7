using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Keys;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Sessions;

namespace Synod.Api.Redis.Transactions;

/// <summary>MULTI, EXEC and WATCH. A transaction is one change of one register.</summary>
internal sealed class TransactionCommands(RegisterCalls registers)
{
    /// <summary>The error for several keys. Redis Cluster uses the same code for keys on different servers.</summary>
    public const string SeveralKeys =
        "CROSSSLOT a transaction or script of Synod can use only one key, because each key is agreed on separately";

    public SessionCommand[] All =>
    [
        new("multi", 1, Begin),
        new("exec", 1, ExecuteAsync),
        new("discard", 1, Discard),
        new("watch", -2, WatchAsync),
        new("unwatch", 1, Unwatch),
    ];

    /// <summary>Adds a command to the open transaction, or refuses it.</summary>
    public static void Queue(ClientSession session, Command command, ReplyWriter reply)
    {
        var transaction = session.Transaction;
        var arguments = command.Arguments;
        if (Refuse(transaction, command) is { } error)
        {
            transaction.Refused(arguments.Name, error);
            reply.Error(error);
            return;
        }
        var function = CommandTable.Find(arguments[0])!;
        transaction.Add(command, arguments[function.KeyIndex]);
        reply.Simple("QUEUED"u8);
    }

    private static string? Refuse(Transaction transaction, Command command)
    {
        var arguments = command.Arguments;
        if (CommandTable.Find(arguments[0]) is not { IsInternal: false } function)
        {
            return $"ERR '{arguments.Name}' cannot be part of a transaction: only commands on one key can";
        }
        if (!function.Accepts(arguments.Count))
        {
            return Connections.SeveralKeys.Knows(function.Name) ? SeveralKeys : Errors.Arity(function.Name);
        }
        if (transaction.QueuedCount >= Transaction.CommandsMax)
        {
            return $"ERR a transaction can have {Transaction.CommandsMax} commands";
        }
        if (transaction.QueuedBytes + command.Bytes.Length > Transaction.BytesMax)
        {
            return $"ERR the commands of a transaction can have {Transaction.BytesMax} bytes together";
        }
        return transaction.Allows(arguments[function.KeyIndex]) ? null : SeveralKeys;
    }

    private static void Begin(ClientSession session, Command command, ReplyWriter reply)
    {
        if (session.Transaction.IsOpen)
        {
            reply.Error("ERR MULTI calls can not be nested");
            return;
        }
        session.Transaction.Open();
        reply.Ok();
    }

    private static void Discard(ClientSession session, Command command, ReplyWriter reply)
    {
        if (!session.Transaction.IsOpen)
        {
            reply.Error("ERR DISCARD without MULTI");
            return;
        }
        session.Transaction.Discard();
        reply.Ok();
    }

    private static void Unwatch(ClientSession session, Command command, ReplyWriter reply)
    {
        if (!session.Transaction.IsOpen)
        {
            session.Transaction.Discard();
        }
        reply.Ok();
    }

    private async ValueTask WatchAsync(ClientSession session, Command command, ReplyWriter reply)
    {
        var transaction = session.Transaction;
        if (transaction.IsOpen)
        {
            reply.Error("ERR WATCH inside MULTI is not allowed");
            return;
        }
        for (var i = 1; i < command.Arguments.Count; i++)
        {
            if (await TryWatchAsync(transaction, command.Memory(i)).ConfigureAwait(false) is { } error)
            {
                transaction.Refused("watch", error);
                reply.Error(error);
                return;
            }
        }
        reply.Ok();
    }

    /// <summary>Returns null, or the error for the client.</summary>
    private async ValueTask<string?> TryWatchAsync(Transaction transaction, ReadOnlyMemory<byte> key)
    {
        if (!transaction.Allows(key.Span))
        {
            return SeveralKeys;
        }
        if (transaction.Watched is not null)
        {
            return null; // The first version counts if a key is watched twice.
        }
        var (watch, state, error) = await registers.WatchAsync(key).ConfigureAwait(false);
        if (error is null)
        {
            transaction.Watch(watch, state);
        }
        return error;
    }

    private async ValueTask ExecuteAsync(ClientSession session, Command command, ReplyWriter reply)
    {
        var transaction = session.Transaction;
        if (!transaction.IsOpen)
        {
            reply.Error("ERR EXEC without MULTI");
            return;
        }
        if (transaction.Fault is { } fault)
        {
            transaction.Discard();
            reply.Error(fault);
            return;
        }
        // An empty transaction with a watched key must run, because its answer tells whether the key has changed.
        if (transaction is { Queued.Count: 0, Watched: null })
        {
            transaction.Discard();
            reply.Array(0);
            return;
        }
        var change = Command.Of(
            session.Protocol, command.Arguments.Now,
            [
                TransactionChange.Name, transaction.Key!.Value, TransactionChange.Encode(transaction.Watched),
                .. transaction.Queued.Select(queued => (ReadOnlyMemory<byte>)queued.Bytes),
            ]);
        var answer = await registers.ChangeAsync(change, session.Protocol).ConfigureAwait(false);
        transaction.Discard(); // The watch must last until the change has run.
        reply.Raw(answer.Span);
    }
}
