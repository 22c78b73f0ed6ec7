using Synod.Simulation.Clients;
using Synod.Simulation.Registers.Nodes;
using Synod.Simulation.Registers.Transactions;
using Synod.Simulation.Time;
using Synod.Simulator.Apis;

namespace Synod.Simulator.Redis;

/// <summary>A client that sends commands, scripts, transactions and pipelines over one connection at a time.</summary>
internal sealed class RedisClient(RedisWorld world, Chance chance)
{
    /// <summary>The errors after which nothing has changed. This world gives no cause for any other.</summary>
    private static readonly string[] Refusals = ["CLUSTERDOWN", "TRYAGAIN", "LOADING", "MISCONF", "EXECABORT"];

    private SimulatedConnection? _connection;

    public bool HasEnded { get; private set; }

    private Scheduler Scheduler => world.Registers.Scheduler;

    public async Task RunAsync()
    {
        while (!world.Registers.ClientsRest)
        {
            await Scheduler.DelayAsync(chance.Between(TimeSpan.Zero, world.ThinkMost));
            if (_connection is not { IsClosed: false, Process.IsDead: false } || chance.OneIn(8))
            {
                if (chance.Pick(world.Registers.Core).Process is not { IsRunning: true } process)
                {
                    continue;
                }
                Connect(process);
            }
            await (chance.Below(8) switch
            {
                < 2 => WatchAsync(),
                < 4 when world.TryTakeWatchedFlag() is { } flag => SetAndDeleteAsync(flag),
                < 5 => SendAsync([.. Enumerable.Range(0, chance.Between(2, 8)).Select(_ => Draw())]),
                _ => SendAsync([Draw()]),
            });
        }
        _connection?.Close();
        HasEnded = true;
    }

    /// <summary>Deletes all flags and reads all lists, in one transaction at a process.</summary>
    public async Task FinishAsync(RegisterProcess process)
    {
        Connect(process);
        Access[] accesses =
        [
            .. world.Lists.Select(static key => new Access(key, AccessKind.Read)),
            .. world.Flags.Select(static key => new Access(key, AccessKind.Delete)),
        ];
        await SendAsync([world.Begin(process, RedisForm.Multi, accesses)]);
        _connection!.Close();
    }

    private void Connect(RegisterProcess process)
    {
        _connection?.Close();
        _connection = world.Connect(process, chance.Fork());
    }

    private RedisOperation Draw()
    {
        var form = chance.OneIn(2) ? RedisForm.Plain : (RedisForm)chance.Between(1, 3);
        var keys = DrawKeys(form == RedisForm.Plain && !chance.OneIn(6) ? 1 : chance.Between(1, 3));
        var onlyReads = chance.OneIn(5) || (form == RedisForm.Plain && keys.Count > 1);
        return world.Begin(
            _connection!.Process, form,
            [.. keys.Select(key => onlyReads ? new Access(key, AccessKind.Read) : DrawAccess(key))]);
    }

    private List<string> DrawKeys(int count) =>
        [.. Enumerable.Range(0, count).Select(_ => DrawKey()).Distinct()];

    private string DrawKey() => chance.Pick(chance.OneIn(5) ? world.Flags : world.Lists);

    private Access DrawAccess(string key)
    {
        if (chance.OneIn(4))
        {
            return new Access(key, AccessKind.Read);
        }
        return world.Lists.Contains(key) ? new Access(key, AccessKind.Append)
            : chance.Below(3) > 0 ? new Access(key, AccessKind.Delete)
            : new Access(key, AccessKind.Put, TimeToLive: chance.OneIn(2) ? chance.Between(1, 100) : 0);
    }

    /// <summary>A flag that was missing before then differs only by the version of its tombstone.</summary>
    private Task SetAndDeleteAsync(string flag) => SendAsync(
    [
        world.Begin(_connection!.Process, RedisForm.Plain, [new Access(flag, AccessKind.Put)]),
        world.Begin(_connection.Process, RedisForm.Plain, [new Access(flag, AccessKind.Delete)]),
    ]);

    private async Task WatchAsync()
    {
        var waitsLong = chance.OneIn(2);
        var keys = waitsLong ? [chance.Pick(world.Flags)] : DrawKeys(chance.Between(1, 2));
        var calledAt = Scheduler.Now;
        var reads = chance.OneIn(4) ? [] : keys;
        var answers = await Task.WhenAll(_connection!.Send(
            [["WATCH", .. keys], .. reads.Select(static key => new[] { "GET", key })], DrawPatience()));
        if (_connection.IsClosed)
        {
            return;
        }
        var values = answers.Skip(1).Select(static answer => answer!.IsError ? null : answer).ToList();
        var watched = keys.Select((key, i) => new Watch(key, calledAt, Scheduler.Now, values.ElementAtOrDefault(i)))
            .ToList();
        if (waitsLong)
        {
            world.WatchedFlags.Enqueue(keys[0]);
        }
        // The long wait gives the nodes the time to remove a deleted register.
        await Scheduler.DelayAsync(chance.Milliseconds(0, waitsLong ? 600 : 10));
        var written = chance.OneIn(2) ? keys : DrawKeys(chance.Between(1, 2));
        var form = chance.OneIn(4) ? RedisForm.ScriptInMulti : RedisForm.Multi;
        var operation = world.Begin(_connection.Process, form, [.. written.Select(DrawAccess)], watched);
        await SendAsync([operation]);
        // As libraries do, the client ignores the answer to WATCH.
        if (answers[0]!.IsError)
        {
            world.Reach(RedisSituation.WatchRefused);
            world.Require(
                operation.Record.Ending != Ending.Done, "watch", () => $"done after {answers[0]}: {operation}");
        }
    }

    private TimeSpan DrawPatience() => chance.Milliseconds(1, chance.OneIn(16) ? 30 : 3000);

    private async Task SendAsync(RedisOperation[] operations)
    {
        var commands = Array.ConvertAll(operations, static operation => operation.Commands());
        var answers = _connection!.Send([.. commands.SelectMany(static each => each)], DrawPatience());
        TransactionOperation? previous = null;
        var sent = 0;
        foreach (var (operation, own) in operations.Zip(commands))
        {
            sent += own.Length;
            End(operation, await answers[sent - 1]);
            // A change with an unknown outcome may take effect after later commands, but not before earlier ones.
            operation.Record.Follows = previous;
            previous = operation.Record.Ending == Ending.Done ? operation.Record : previous;
        }
        if (previous is not null && operations.Any(static operation => operation.Record.Ending != Ending.Done))
        {
            world.Reach(RedisSituation.PipelinePartlyDone);
        }
    }

    private void End(RedisOperation operation, RespReply? last)
    {
        var code = last is { IsError: true } ? last.Text!.Split(' ')[0] : null;
        if (last is null || code == "UNKNOWN")
        {
            operation.Record.Ending = Ending.Unknown;
        }
        else if (code is not null || last.IsNullArray)
        {
            operation.Record.Ending = Ending.NotDone;
            operation.HasConflict = last.IsNullArray;
            world.Require(code is null || Refusals.Contains(code), "soundness", () => $"{last} for {operation}");
        }
        else if (operation.AnswersIn(last) is { } answers && answers.Length == operation.Accesses.Length
            && !Array.Exists(answers, static answer => answer.IsError))
        {
            operation.Record.Ending = Ending.Done;
            operation.Answers = answers;
        }
        else
        {
            world.Require(false, "soundness", () => $"{last} for {operation}");
        }
        operation.Record.EndedAt = Scheduler.Now;
        Scheduler.Note(TraceKind.Ended, (ulong)operation.Record.Ending, operation.Record.Number);
        if (Scheduler.IsRead)
        {
            Scheduler.Say($"{operation} {(code is null ? null : last)}");
        }
    }
}
