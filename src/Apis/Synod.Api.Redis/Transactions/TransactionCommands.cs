using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Channels;
using Synod.Api.Redis.Keys;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Scripts;
using Synod.Api.Redis.Sessions;

namespace Synod.Api.Redis.Transactions;

/// <summary>MULTI, EXEC and WATCH. A transaction on one key is one change of its register.</summary>
internal sealed class TransactionCommands(RegisterCalls registers, ScriptCommands scripts, Publisher publisher)
{
    public static CommandSpec[] All =>
    [
        new CommandSpec("multi", 1, Begin) { InMulti = InMulti.RunsAtOnce }.WithoutData(),
        new CommandSpec("discard", 1, Discard) { InMulti = InMulti.RunsAtOnce }.WithoutData(),
        new CommandSpec("unwatch", 1, Unwatch) { InMulti = InMulti.Queued }.WithoutData(),
        new("watch", -2, static (s, command, reply) => s.Handlers.Transactions.WatchAsync(s, command, reply))
        {
            InMulti = InMulti.RunsAtOnce, Keys = KeyPlaces.All, IsRead = true,
        },
        new("exec", 1, static (s, command, reply) => s.Handlers.Transactions.ExecuteAsync(s, command, reply))
        {
            InMulti = InMulti.RunsAtOnce,
            ChangeOfSameName = TransactionChange.Whole,

            // The rights can have changed since the commands were queued.
            Rule = static (rights, _, session) =>
                session.Transaction.Queued.All(queued => CommandRights.Allows(rights, queued.Arguments, session)),
        },
    ];

    /// <summary>Adds a command with a valid number of arguments to the open transaction, or refuses it.</summary>
    public static void Queue(ClientSession session, Command command, CommandSpec spec, ReplyWriter reply)
    {
        var transaction = session.Transaction;
        var refusal = spec.CheckQueued?.Invoke(session, command)
            ?? (spec.InMulti == InMulti.Refused ? NotAllowed(spec.Name) : Refuse(transaction, command));
        if (refusal is not null)
        {
            transaction.Refused(spec.Name, refusal);
            reply.Error(refusal);
            return;
        }
        transaction.Add(command);
        reply.Simple("QUEUED"u8);
    }

    public static string NotAllowed(string name) =>
        $"ERR Command not allowed inside a transaction: '{name}'. Use commands that name their keys";

    private static string? Refuse(Transaction transaction, Command command) =>
        transaction.QueuedCount >= Transaction.CommandsMax
            ? KnownErrors.ManyCommands
        : transaction.QueuedBytes + command.Bytes.Length > Transaction.BytesMax
            ? KnownErrors.LongCommands
        : null;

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
            if (await TryWatchAsync(transaction, Databases.RegisterOf(session.Database, command.Memory(i)))
                .ConfigureAwait(false) is { } error)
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
        if (transaction.IsWatched(key))
        {
            return null; // The first version counts if a key is watched twice.
        }
        if (transaction.WatchedCount == Transaction.WatchedMax
            || transaction.WatchedBytes + key.Length > Transaction.WatchedBytesMax)
        {
            return $"ERR a connection can watch {Transaction.WatchedMax} keys with {Transaction.WatchedBytesMax} bytes";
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
        if (transaction is { Queued.Count: 0, WatchedCount: 0 })
        {
            transaction.Discard();
            reply.Array(0);
            return;
        }
        if (transaction.Queued.Any(static queued => Transaction.SpecOf(queued).Publishes is not null)
            && !await publisher.WaitForMajorityAsync(isTimeShared: true).ConfigureAwait(false))
        {
            transaction.Discard();
            reply.Error(TransactionChange.Aborted + KnownErrors.NoMajorityForMessages);
            return;
        }
        var outcome = await new ExecRun(registers, scripts, session, command).RunAsync().ConfigureAwait(false);
        transaction.Discard(); // The watches must last until the change has run.
        scripts.Record(session, command, outcome.Span);
        await publisher.CompleteAsync(outcome, reply).ConfigureAwait(false);
    }
}
