using Microsoft.AspNetCore.Connections;
using Synod.Hosting.Http;

namespace Synod.Hosting.Tests.Http;

public sealed class ConnectionThreadsTests
{
    [Fact]
    public async Task A_reader_that_returns_to_a_shared_thread_again_and_again_pauses_so_that_its_buffer_fills()
    {
        await using var connection = new DefaultConnectionContext();
        var time = new CountedTimers();
        var threads = new ConnectionThreads(connection, time);

        await Task.Run(MoveManyTimes);
        Assert.Equal(0, time.Timers);

        await Task.Factory.StartNew(
            MoveManyTimes, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        Assert.Equal(3, time.Timers);

        void MoveManyTimes()
        {
            for (var i = 0; i < 3 * ConnectionThreads.ReturnsPerPause; i++)
            {
                _ = threads.MoveToPoolAsync();
            }
        }
    }

    private sealed class CountedTimers : TimeProvider
    {
        public int Timers { get; private set; }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Timers++;
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
