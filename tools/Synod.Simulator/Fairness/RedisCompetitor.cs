using System.Globalization;
using Synod.Api.Redis;
using Synod.Simulation.Registers.Nodes;
using Synod.Simulation.Time;
using Synod.Simulator.Redis;

namespace Synod.Simulator.Fairness;

/// <summary>A Redis client that keeps a lock, asks for it in vain, or repeats one or two kinds of commands.</summary>
internal sealed class RedisCompetitor : Competitor
{
    private const string Script = "redis.call('incr', KEYS[1]) return redis.call('incr', KEYS[2])";

    /// <summary>After many bytes, a connection continues on a thread that the simulator does not control.</summary>
    private const int RequestsPerConnection = 100;

    private readonly RedisApi _api;
    private readonly string _owner;
    private readonly string[][][] _habits;
    private SimulatedConnection? _connection;
    private int _requests;

    public RedisCompetitor(FairnessWorld world, RegisterProcess process, RedisApi api, Chance chance)
        : base(world, process, chance)
    {
        _api = api;
        _owner = $"{chance.Next():x}";
        var a = world.Key + "a";
        var b = world.Key + "b";
        var c = world.Key + "c";
        string[][][] commands =
        [
            [["INCR", a]], [["INCR", a]], [["INCR", b]], [["GET", a]], [["GET", b]], [["PTTL", b]],
            [["SET", a, "1", "NX"]], [["SET", b, "1", "PX", "100000"]], [["DEL", c]],
            [["EVAL", "return redis.call('incr', KEYS[1])", "1", a]], [["MULTI"], ["INCR", a], ["EXEC"]],
        ];
        string[][][] transactions =
        [
            [["EVAL", Script, "2", a, b]], [["EVAL", Script, "2", a, b]], [["EVAL", Script, "2", b, c]],
            [["MSET", a, "1", b, "2", c, "3"]], [["MGET", a, b]],
            [["MULTI"], ["INCR", a], ["INCR", b], ["EXEC"]],
        ];
        var isRival = world.Contest == Contest.RedisTransactions && !chance.OneIn(4);
        world.Judge.Rivals += isRival ? 1 : 0;
        _habits = [chance.Pick(isRival ? transactions : commands), chance.Pick(isRival ? transactions : commands)];
    }

    private string LockTime => World.LockTime.TotalMilliseconds.ToString("F0", CultureInfo.InvariantCulture);

    protected override async Task StepAsync()
    {
        if (World.Contest != Contest.RedisLock)
        {
            await SendAsync(Chance.Pick(_habits));
        }
        else if (Chance.OneIn(8))
        {
            await SendAsync([["LOCKINFO", World.Key]]);
        }
        else if (await SendAsync([["LOCK", World.Key, _owner, LockTime]]) is { Type: ':' })
        {
            await (Holds ? HoldAsync() : Task.CompletedTask);
            await SendAsync([["UNLOCK", World.Key, _owner]]);
            await WaitAsync(World.Judge.RoundTrip * 2); // Otherwise the holder would rarely find the lock free.
        }
    }

    private async Task HoldAsync()
    {
        var isLost = false;
        while (!Rests && !isLost)
        {
            await WaitAsync(World.LockTime / 6);
            isLost = await SendAsync([["EXTEND", World.Key, _owner, LockTime]]) is { IsError: false, Text: null };
            World.Judge.Renewed(Process, isLost);
        }
    }

    private async Task<RespReply?> SendAsync(string[][] commands)
    {
        if (_requests++ % RequestsPerConnection == 0)
        {
            _connection?.Close();
            _connection = new SimulatedConnection(Process, _api, Chance.Fork());
        }

        RespReply? last = null;
        await TimeAsync(commands[^1][0], async () =>
        {
            last = await _connection!.Send(commands, TimeSpan.FromHours(1))[^1];
            if (last is not { IsError: true, Text: { } error })
            {
                return default;
            }

            var code = error.Split(' ')[0];
            return new Answer(error, IsBusy: code == "TRYAGAIN", IsUnknown: code == "UNKNOWN");
        });
        return last;
    }
}
