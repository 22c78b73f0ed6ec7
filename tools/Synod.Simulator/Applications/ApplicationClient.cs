using System.Text;
using Synod.Api.Redis.Protocol;
using Synod.Registers.Requests;
using Synod.Registers.Values;
using Synod.Simulation.Clients;
using Synod.Simulation.Time;
using Synod.Simulator.Apis;

namespace Synod.Simulator.Applications;

/// <summary>Code of an application, which lives and dies with its process.</summary>
internal sealed class ApplicationClient(ApplicationWorld world, ApplicationProcess host, Chance chance)
{
    /// <summary>Only updates change it, so no other write hides a wrong one.</summary>
    public const string Counter = "counter";

    private const string Shared = "shared";
    private const string Expiring = "expiring";

    private readonly ApplicationJudge _judge = world.Judge;

    public async Task RepeatAsync(Func<ApplicationClient, Task> step)
    {
        while (true)
        {
            await Task.Delay(chance.Milliseconds(1, world.ThinkMost.TotalMilliseconds), host.Time);
            if (world.Registers.ClientsRest)
            {
                return;
            }
            await step(this);
        }
    }

    public async Task UseValueAsync()
    {
        var key = chance.Pick([Counter, Shared, Expiring]);
        if (key == Counter || chance.OneIn(3))
        {
            await Task.WhenAll([.. Enumerable.Range(0, chance.Between(1, 3)).Select(_ => UpdateAsync(key))]);
            return;
        }
        var read = _judge.Begin(key);
        var found = await host.Calls.ReadAsync(Encoding.ASCII.GetBytes(key), default);
        read.Found = NumberOf(found.Value);
        End(read, found);
        await Task.Delay(chance.Milliseconds(0, chance.OneIn(8) ? 400 : 2), host.Time);
        await WriteAsync(key, found.Status == ValueStatus.Done && !chance.OneIn(3) ? found : null);
    }

    /// <summary>Returns whether the update has ended with its result or its exception.</summary>
    public async Task<bool> UpdateAsync(string key)
    {
        var call = BeginWrite(key);
        var mayThrow = chance.OneIn(4);
        try
        {
            var answer = await host.Updates.UpdateAsync(key, Run, call.TimeToLive, default);
            if (answer.Failure == RegisterFailure.Unknown && world.RepeatsUnknownUpdates)
            {
                answer = await host.Updates.UpdateAsync(key, Run, call.TimeToLive, default);
            }
            End(call, answer);
        }
        catch (TimeZoneNotFoundException)
        {
            world.Reach("a function throws");
            _judge.End(call, Ending.Done);
        }
        return call.Ending == Ending.Done;

        ReadOnlyMemory<byte> Run(ReadOnlyMemory<byte>? value)
        {
            world.Reach("a function runs again", call.Found is not null);
            call.Found = NumberOf(value.GetValueOrDefault());
            call.Leaves = mayThrow && call.Found % 2 == 1 ? null : call.Number;
            // No code of the product throws this type.
            return BitConverter.GetBytes(call.Leaves ?? throw new TimeZoneNotFoundException());
        }
    }

    /// <summary>Returns whether it has held the lock.</summary>
    public async Task<bool> UseLockAsync()
    {
        var (held, _) = await host.Locks.TakeAsync("lock", waits: !chance.OneIn(4), default);
        if (held is null)
        {
            return false;
        }
        _judge.Granted(host.Process, held);
        var isLong = chance.OneIn(4) && !world.Registers.ClientsRest;
        await Task.Delay(isLong ? world.TimeToLive * 2 : chance.Milliseconds(1, 20), host.Time);
        world.Reach("a lock is lost", held.Ended.IsCancellationRequested);
        world.Reach("a lock outlasts its time to live", isLong && !held.Ended.IsCancellationRequested);
        await held.ReleaseAsync();
        return true;
    }

    public async Task SetThroughRedisAsync()
    {
        var call = _judge.Begin(Shared);
        call.Leaves = call.Number;
        var key = Encoding.ASCII.GetBytes(Shared);
        var set = new RedisSet(key, Command.Of(2, 0, "SET"u8.ToArray(), key, BitConverter.GetBytes(call.Number)).Bytes);
        host.Process.Node.Submit(set);
        End(call, await set.End.Task);
        world.Reach("a Redis client changes a value", call.Ending == Ending.Done);
    }

    private static ulong NumberOf(ReadOnlyMemory<byte> value) => value.IsEmpty ? 0 : BitConverter.ToUInt64(value.Span);

    private ValueCall BeginWrite(string key)
    {
        var call = _judge.Begin(key);
        if (key == Expiring)
        {
            call.TimeToLive = chance.Milliseconds(5, 100);
        }
        return call;
    }

    private async Task WriteAsync(string key, ValueAnswer? expected)
    {
        var call = BeginWrite(key);
        var deletes = chance.OneIn(4);
        call.Found = expected is { } known ? NumberOf(known.Value) : null;
        call.Leaves = deletes ? 0 : call.Number;
        var change = new ValueChange(deletes ? ValueOperation.Delete : ValueOperation.Put)
        {
            ExpectedVersion = expected?.Version,
            TimeToLive = call.TimeToLive,
        };
        var answer = await host.Calls.ChangeAsync(
            Encoding.ASCII.GetBytes(key), change, BitConverter.GetBytes(call.Number), default);
        if (answer.Status == ValueStatus.Conflict)
        {
            world.Reach("a compare-and-set finds a conflict");
            call.Found = NumberOf(answer.Value);
            call.Leaves = null;
            answer = answer with { Status = ValueStatus.Done };
        }
        End(call, answer);
    }

    private void End(ValueCall call, ValueAnswer answer)
    {
        if (answer.Status == ValueStatus.OtherKind || answer.Failure == RegisterFailure.ChangeFailed)
        {
            world.Registers.Verdicts.Add("answers", $"a member has misread {call}");
        }
        if (answer.Status == ValueStatus.Done)
        {
            world.Reach("a call through another voter is done", host.ActsAsLearner);
            _judge.End(call, Ending.Done, answer.Version);
            return;
        }
        world.Reach("an outcome is unknown", answer.Failure == RegisterFailure.Unknown);
        _judge.End(call, answer.Failure == RegisterFailure.Unknown ? Ending.Unknown : Ending.NotDone);
    }

    private sealed class RedisSet(byte[] key, byte[] command) : ChangeRequest(key, command)
    {
        public TaskCompletionSource<ValueAnswer> End { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override void Done(ReadOnlyMemory<byte> outcome) =>
            End.SetResult(new(outcome.Span.SequenceEqual("+OK\r\n"u8) ? ValueStatus.Done : ValueStatus.OtherKind));

        public override void Fail(RegisterFailure failure) => End.SetResult(ValueAnswer.Of(failure));
    }
}
