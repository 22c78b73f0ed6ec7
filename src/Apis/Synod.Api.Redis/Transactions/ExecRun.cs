using System.Buffers;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Keys;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Scripts;
using Synod.Api.Redis.Sessions;

namespace Synod.Api.Redis.Transactions;

/// <summary>Runs the queued commands of one EXEC, in the ways that its <see cref="ExecPlan"/> chooses.</summary>
internal sealed class ExecRun(RegisterCalls registers, ScriptCommands scripts, ClientSession session, Command exec)
{
    private readonly ExecPlan _plan = new(session.Transaction, session.Database);

    /// <summary>The commands as parts of one change. <see cref="ExecWay.Whole"/> encodes them.</summary>
    private readonly List<ReadOnlyMemory<byte>> _encoded = [];

    /// <summary>The registers whose commands have exceeded their share in <see cref="ExecWay.Parts"/>.</summary>
    private HashSet<int> _heavy = [];

    /// <returns>The outcome, which can be an error.</returns>
    public async ValueTask<ReadOnlyMemory<byte>> RunAsync()
    {
        var way = _plan.First;
        var outcome = await RunAsync(way).ConfigureAwait(false);
        while (_plan.After(way, outcome) is { } next)
        {
            way = next;
            var again = await RunAsync(way).ConfigureAwait(false);
            if (way == ExecWay.HeavyParts && WorkShare.IsExceeded(again))
            {
                break; // A share means nothing to a client, so it gets the error of the way before.
            }
            outcome = again;
        }
        return outcome;
    }

    private ValueTask<ReadOnlyMemory<byte>> RunAsync(ExecWay way) => way switch
    {
        ExecWay.Whole => RunWholeAsync(),
        ExecWay.Long => RunLongAsync(),
        _ => RunPartsAsync(),
    };

    private async ValueTask<ReadOnlyMemory<byte>> RunPartsAsync()
    {
        var parts = new ExecParts(
            _plan.List, session.Transaction.Queued, _plan.RegisterOfCommand, exec.Arguments.Protocol,
            exec.Arguments.Now);
        var call = new PartsCall(parts, _heavy);
        var outcome = await registers.RunAsync(call).ConfigureAwait(false);
        _heavy = call.Exceeded;
        return outcome;
    }

    private async ValueTask<ReadOnlyMemory<byte>> RunWholeAsync()
    {
        if (!await TryEncodeAsync().ConfigureAwait(false))
        {
            return ComputeCall.ErrorOf(TransactionChange.Aborted + KnownErrors.LongScriptTexts);
        }
        if (_plan.NeedsTransaction)
        {
            var call = new ComputeCall(_plan.List, session.Database, ChangeOf(onlyKey: null), _plan.IsReadOnly);
            return await registers.RunAsync(call).ConfigureAwait(false);
        }
        var key = _plan.List.Registers is [var only] ? only : default(ReadOnlyMemory<byte>?);
        return await registers.ChangeAsync(key, ChangeOf(key), session.Protocol).ConfigureAwait(false);
    }

    private async ValueTask<ReadOnlyMemory<byte>> RunLongAsync()
    {
        var call = new LongCall(_plan.List, session.Database, ChangeOf(onlyKey: null), _plan.IsReadOnly);
        return await registers.RunLongAsync(call).ConfigureAwait(false);
    }

    /// <summary>The change of a single register carries its watch. Otherwise the call checks all watches.</summary>
    private Command ChangeOf(ReadOnlyMemory<byte>? onlyKey)
    {
        var watch = TransactionChange.Encode(onlyKey is null ? null : _plan.List.Watched[0]);
        return Command.Of(
            session.Protocol, exec.Arguments.Now, [TransactionChange.Name, onlyKey ?? default, watch, .. _encoded]);
    }

    /// <returns>False if the change is too long.</returns>
    private async ValueTask<bool> TryEncodeAsync()
    {
        var bytes = 0;
        foreach (var command in session.Transaction.Queued)
        {
            var part = await PartOfAsync(command, exec.Arguments.Now).ConfigureAwait(false);
            _encoded.Add(part.Bytes);
            bytes += part.Bytes.Length;
            if (bytes > RespLimits.CommandBytesMax)
            {
                return false;
            }
        }
        return true;
    }

    /// <summary>Turns a queued command into a part of the change. This node answers those without an effect.</summary>
    private async ValueTask<Command> PartOfAsync(Command queued, long now)
    {
        var spec = Transaction.SpecOf(queued);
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
