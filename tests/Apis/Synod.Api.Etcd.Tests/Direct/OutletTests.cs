using System.IO.Pipelines;
using Synod.Api.Etcd.Direct;
using Synod.Api.Etcd.Hosting;

namespace Synod.Api.Etcd.Tests.Direct;

public sealed class OutletTests
{
    [Fact]
    public async Task A_thread_outside_the_pool_sends_only_the_first_part_of_a_long_response()
    {
        var (bytes, pipe) = (new PooledBuffer(), new Pipe());
        var flushes = new List<bool>();
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var outlet = new Outlet(bytes, pipe.Writer, new Lock(), () =>
        {
            flushes.Add(Thread.CurrentThread.IsThreadPoolThread);
            if (flushes.Count < 3)
            {
                bytes.Append([1]);
            }
            else
            {
                done.SetResult();
            }
        });
        bytes.Append([1]);
        new Thread(outlet.Send).Start();
        await done.Task.WaitAsync(Deadlines.Call);
        Assert.Equal([false, true, true], flushes);
    }

    /// <summary>Otherwise busy watches would keep Kestrel's pings and lease renewals from being read.</summary>
    [Fact]
    public async Task A_wait_for_room_ends_although_others_fill_the_buffer_first()
    {
        var (bytes, gate) = (new PooledBuffer(), new Lock());
        var outlet = new Outlet(bytes, new Pipe().Writer, gate, static () => { });
        bytes.Append([1]);
        var (room, empty) = (outlet.WaitUntilBelowAsync(1).AsTask(), outlet.WaitUntilBelowAsync(0).AsTask());
        Assert.False(room.IsCompleted);
        lock (gate)
        {
            outlet.Send();
            bytes.Append([2]);
        }
        await room.WaitAsync(Deadlines.Call);
        Assert.False(empty.IsCompleted);
    }
}
