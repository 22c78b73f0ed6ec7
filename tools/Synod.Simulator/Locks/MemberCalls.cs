using Google.Protobuf;
using Synod.Api.Etcd.Hosting;
using Synod.Protocol.Etcd;
using Synod.Simulation.Time;
using Synod.Simulator.Apis;

namespace Synod.Simulator.Locks;

/// <summary>Carries the calls of one client to random members. Requests, answers and cancellations take time.</summary>
internal sealed class MemberCalls(LockWorld world, Chance chance)
{
    private const int FramePrefixBytes = 5;

    private static readonly TimeSpan UsualPatience = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>Called when a member learns that the client has given up a Lock or a Campaign.</summary>
    public Action? OnCancellation { get; set; }

    private Scheduler Scheduler => world.World.Scheduler;

    /// <summary>Returns null after an error, and when the client gives up.</summary>
    /// <param name="request">The request.</param>
    /// <param name="patience">If it is infinite, the client waits as long as its member can answer.</param>
    public async Task<TAnswer?> CallAsync<TAnswer>(IMessage request, TimeSpan? patience = null)
        where TAnswer : class, IMessage, new()
    {
        if (world.PickMember(chance) is not { } member)
        {
            await Scheduler.DelayAsync(LookEvery);
            return null;
        }
        var waits = request is LockRequest or CampaignRequest;
        var buffer = new PooledBuffer();
        var call = member.CallOf(request, buffer);
        var arrived = new TaskCompletionSource();
        var ended = new TaskCompletionSource<GrpcStatus?>();
        member.Life.Deliver(chance.ClientDelay(), () => Scheduler.Start(async () =>
        {
            var running = call.RunAsync(member.Life.KeyValue!);
            arrived.SetResult();
            var status = await running;
            await Scheduler.DelayAsync(chance.ClientDelay());
            ended.TrySetResult(status);
        }));
        if (waits)
        {
            world.MayPause(member, chance);
        }
        LimitWait(member, ended, patience ?? UsualPatience);
        var result = await ended.Task;
        Scheduler.Note(TraceKind.Ended, (ulong)member.Life.MachineIndex, (ulong?)result?.Code ?? ulong.MaxValue);
        if (Scheduler.IsRead)
        {
            var ending = result is { } status ? $"{status.Code} {status.Message}" : "given up";
            Scheduler.Say($"{member.Life.Name}: {request.Descriptor.Name} {request}: {ending}");
        }
        if (result is null)
        {
            Scheduler.Start(() => CancelAsync(member, call, arrived.Task, waits));
        }
        if (result is not { IsOk: true })
        {
            return null;
        }
        var answer = new TAnswer();
        answer.MergeFrom(buffer.Written[FramePrefixBytes..]);
        return answer;
    }

    private void LimitWait(LockMember member, TaskCompletionSource<GrpcStatus?> ended, TimeSpan patience)
    {
        var isPatient = patience == Timeout.InfiniteTimeSpan;
        Scheduler.After(isPatient ? LookEvery : patience, () =>
        {
            if (!isPatient || !world.CanAnswer(member))
            {
                ended.TrySetResult(null);
            }
            else if (!ended.Task.IsCompleted)
            {
                LimitWait(member, ended, patience);
            }
        });
    }

    private async Task CancelAsync(LockMember member, IUnaryCall call, Task arrived, bool waits)
    {
        await arrived;
        member.Life.Deliver(chance.OneIn(4) ? chance.Milliseconds(1, 300) : chance.ClientDelay(), () =>
        {
            call.Abandon(GrpcStatus.Cancelled);
            if (waits)
            {
                OnCancellation?.Invoke();
            }
        });
    }
}
