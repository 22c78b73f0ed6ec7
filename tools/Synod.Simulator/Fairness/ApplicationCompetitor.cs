using System.Text;
using Synod.Node.Stores.Registers.Calls;
using Synod.Registers.Requests;
using Synod.Registers.Values;
using Synod.Simulation.Time;
using Synod.Simulator.Applications;

namespace Synod.Simulator.Fairness;

/// <summary>Code of an application that updates, puts or reads a value, or takes a lock.</summary>
internal sealed class ApplicationCompetitor : Competitor
{
    private readonly ApplicationProcess _host;
    private readonly Func<Task> _step;

    public ApplicationCompetitor(FairnessWorld world, ApplicationProcess host, Chance chance)
        : base(world, host.Process, chance)
    {
        _host = host;
        var isRival = !chance.OneIn(4);
        world.Judge.Rivals += isRival ? 1 : 0;
        _step = world.Contest == Contest.Updates
            ? isRival ? UpdateAsync : chance.Pick<Func<Task>>([PutAsync, ReadAsync])
            : () => LockAsync(waits: isRival);
    }

    private byte[] Key => Encoding.ASCII.GetBytes(World.Key);

    protected override Task StepAsync() => _step();

    private static Answer AnswerOf(ValueAnswer answer) => answer.Status == ValueStatus.Done ? default : new Answer(
        $"{answer.Status} {answer.Failure}",
        IsBusy: answer.Status == ValueStatus.Conflict || answer.Failure == RegisterFailure.TooManyRequests,
        IsUnknown: answer.Failure == RegisterFailure.Unknown);

    private Task UpdateAsync() => TimeAsync("an update", async () => AnswerOf(
        await _host.Updates.UpdateAsync(World.Key, _ => BitConverter.GetBytes(Chance.Next()), null, default)));

    private Task PutAsync() => TimeAsync("a put", async () => AnswerOf(
        await _host.Calls.ChangeAsync(Key, new ValueChange(ValueOperation.Put), new byte[8], default)));

    private Task ReadAsync() => TimeAsync("a read", async () => AnswerOf(await _host.Calls.ReadAsync(Key, default)));

    private async Task LockAsync(bool waits)
    {
        // No request can end sooner than the holder before it, so waiters and a lasting holder have separate worlds.
        var isWaiting = World.HasLastingHolder ? Holds : waits;
        RegisterLock? held = null;
        await TimeAsync("a lock", async () =>
        {
            (held, var answer) = await _host.Locks.TakeAsync(World.Key, isWaiting, default);
            return !isWaiting && answer.Status == ValueStatus.Conflict ? default : AnswerOf(answer);
        });
        if (held is null)
        {
            return;
        }

        if (Holds && World.HasLastingHolder)
        {
            await WaitAsync(World.LockTime * 2);
            World.Judge.Renewed(Process, isLost: held.Ended.IsCancellationRequested);
        }

        await held.ReleaseAsync();
    }
}
