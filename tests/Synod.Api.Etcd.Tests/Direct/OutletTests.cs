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
}
