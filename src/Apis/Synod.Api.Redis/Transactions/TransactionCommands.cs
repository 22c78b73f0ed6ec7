using System.Buffers;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Channels;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Keys;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Scripts;
using Synod.Api.Redis.Sessions;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Transactions;

/// <summary>MULTI, EXEC and WATCH. A transaction on one key is one change of its register.</summary>
internal sealed class TransactionCommands(RegisterCalls registers, ScriptCommands scripts, Publisher publisher)
{
    private static readonly ReadOnlyMemory<byte> TooLarge =
        ComputeCall.ErrorOf(FailureText.OfChange(RegisterFailure.TooLarge));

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
        var refusal = spec.InMulti == InMulti.Refused ? NotAllowed(spec.Name)
            : spec.CheckQueued?.Invoke(session, command) ?? Refuse(transaction, command);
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

    private static CommandSpec SpecOf(Command queued) => CommandTable.Find(queued.Arguments[0])!;

    private static string? Refuse(Transaction transaction, Command command) =>
        transaction.QueuedCount >= Transaction.CommandsMax
            ? $"ERR a transaction can have {Transaction.CommandsMax} commands"
        : transaction.QueuedBytes + command.Bytes.Length > Transaction.BytesMax
            ? $"ERR the commands of a transaction can have {Transaction.BytesMax} bytes together"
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
        if (transaction.Queued.Any(static queued => SpecOf(queued).Publishes is not null)
            && !await publisher.WaitForMajorityAsync(isTimeShared: true).ConfigureAwait(false))
        {
            transaction.Discard();
            reply.Error(TransactionChange.Aborted + Publisher.NoMajority);
            return;
        }
        var outcome = await RunAsync(session, command).ConfigureAwait(false);
        transaction.Discard(); // The watches must last until the change has run.
        session.Login.Evaluated(command, outcome.Span);
        await publisher.CompleteAsync(outcome, reply).ConfigureAwait(false);
    }

    /// <summary>Runs the queued commands in the cheapest way that their keys allow.</summary>
    private async ValueTask<ReadOnlyMemory<byte>> RunAsync(ClientSession session, Command exec)
    {
        var (queued, list, now) = (session.Transaction.Queued, session.Transaction.ListWatched(), exec.Arguments.Now);
        var (registerOf, isReadOnly, needsTransaction) = (new List<int>(), true, false);
        foreach (var command in queued)
        {
            var spec = SpecOf(command);
            if (spec.IsOnOneKey(command.Arguments.Count))
            {
                registerOf.Add(list.Add(Databases.RegisterOf(session.Database, command.Memory(1))));
                isReadOnly &= spec.IsRead;
                continue;
            }
            foreach (var index in spec.Keys.IndexesIn(command.Arguments))
            {
                list.Add(Databases.RegisterOf(session.Database, command.Memory(index)));
                isReadOnly &= spec.IsRead;

                // A change of one register can be forwarded to a member that does not know such a command.
                needsTransaction |= !spec.IsScript;
            }
        }
        needsTransaction |= list.Registers.Count > 1;
        if (!needsTransaction || isReadOnly || registerOf.Count < queued.Count)
        {
            return await RunWholeAsync(session, list, now, needsTransaction, isReadOnly).ConfigureAwait(false);
        }
        var parts = new PartsCall(list, queued, registerOf, exec, heavy: []);
        var outcome = await registers.RunAsync(parts).ConfigureAwait(false);
        if (!WorkShare.IsExceeded(outcome))
        {
            return outcome;
        }

        // Nothing has changed. Together, the commands can use a budget in any proportion, but their values are limited.
        var whole = await RunWholeAsync(session, list, now, needsTransaction, isReadOnly).ConfigureAwait(false);
        if (whole.Span[0] != (byte)'-' || !whole.Span.EndsWith(TooLarge.Span[1..]))
        {
            return whole;
        }
        outcome = await registers.RunAsync(new PartsCall(list, queued, registerOf, exec, parts.Exceeded))
            .ConfigureAwait(false);
        return WorkShare.IsExceeded(outcome) ? whole : outcome;
    }

    /// <summary>Runs the queued commands as one change. Above its budget, they run again as a long one.</summary>
    private async ValueTask<ReadOnlyMemory<byte>> RunWholeAsync(
        ClientSession session, RegisterList list, long now, bool needsTransaction, bool isReadOnly)
    {
        var (parts, bytes) = (new List<ReadOnlyMemory<byte>>(), 0);
        foreach (var command in session.Transaction.Queued)
        {
            parts.Add((await PartOfAsync(session, command, now).ConfigureAwait(false)).Bytes);
            if ((bytes += parts[^1].Length) > RespLimits.CommandBytesMax)
            {
                return ComputeCall.ErrorOf(TransactionChange.Aborted
                    + $"ERR a transaction with the texts of its scripts can have {RespLimits.CommandBytesMax} bytes");
            }
        }
        var key = needsTransaction || list.Registers.Count == 0 ? default(ReadOnlyMemory<byte>?) : list.Registers[0];
        var outcome = needsTransaction
            ? await registers.RunAsync(new ComputeCall(list, session.Database, ChangeOf(null), isReadOnly))
                .ConfigureAwait(false)
            : await registers.ChangeAsync(key, ChangeOf(key), session.Protocol).ConfigureAwait(false);
        return WorkBudget.IsExceeded(outcome.Span) && list.Registers.Count > 0
            ? await registers.RunLongAsync(new LongCall(list, session.Database, ChangeOf(null), isReadOnly))
                .ConfigureAwait(false)
            : outcome;

        Command ChangeOf(ReadOnlyMemory<byte>? only) => Command.Of(
            session.Protocol, now,
            [TransactionChange.Name, only ?? default, TransactionChange.Encode(only is null ? null : list.Watched[0]),
                .. parts]);
    }

    /// <summary>Turns a queued command into a part of the change. This node answers those without an effect.</summary>
    private async ValueTask<Command> PartOfAsync(ClientSession session, Command queued, long now)
    {
        var spec = SpecOf(queued);
        if (spec is { Function: not null, Keys.IsNone: false })
        {
            return queued;
        }
        if (spec.Publishes is not null)
        {
            return Command.Of(
                session.Protocol, now, TransactionChange.PublishName, queued.Memory(0), queued.Memory(1),
                    queued.Memory(2));
        }
        var answer = new ArrayBufferWriter<byte>();
        var reply = new ReplyWriter(answer) { Protocol = session.Protocol };
        if (!spec.IsScript)
        {
            await CommandDispatch.AnswerAsync(spec, session, queued, now, reply).ConfigureAwait(false);
        }
        else if (await scripts.ChangeOfAsync(session, queued, now).ConfigureAwait(false) is { } change)
        {
            return change;
        }
        else
        {
            reply.Error(ScriptCommands.NoScript);
        }
        return Command.Of(session.Protocol, now, TransactionChange.AnswerName, answer.WrittenMemory);
    }
}
