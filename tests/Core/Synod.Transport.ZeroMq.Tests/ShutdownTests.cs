using Synod.Contracts.Messages;
using Synod.Transport.ZeroMq.Links;
using Synod.Transport.ZeroMq.Native;

namespace Synod.Transport.Tests;

/// <summary>Races that could keep a node from stopping. Tests repeat those that they cannot force.</summary>
public sealed class ShutdownTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_context_ends_although_callers_leave_while_the_listener_closes()
    {
        for (var round = 0; round < 200; round++)
        {
            await Task.Run(CloseWhileCallersLeave).WaitAsync(Deadline);
        }
    }

    [Fact]
    public async Task A_loop_that_is_woken_during_its_turn_can_be_woken_again()
    {
        var turns = 0;
        var loop = NewLoop(() => Interlocked.Increment(ref turns));
        loop.Start();
        for (var round = 0; round < 2000; round++)
        {
            var (before, since) = (Volatile.Read(ref turns), TimeProvider.System.GetTimestamp());
            while (Volatile.Read(ref turns) == before)
            {
                loop.Wake();
                Assert.True(TimeProvider.System.GetElapsedTime(since) < Deadline, $"no turn in round {round}");
            }
        }
        await Task.Run(loop.Dispose).WaitAsync(Deadline);
    }

    [Fact]
    public async Task A_loop_ends_although_its_turn_consumes_the_signal_to_stop()
    {
        using var inTurn = new ManualResetEventSlim();
        Thread? stopper = null;
        var turns = 0;
        var loop = NewLoop(() =>
        {
            // The first turn never waits afterwards, because it has new sockets.
            if (++turns == 2)
            {
                inTurn.Set();
                SpinWait.SpinUntil(() => stopper!.ThreadState.HasFlag(ThreadState.WaitSleepJoin), Deadline);
            }
        }, wakesItself: () => turns == 1);
        stopper = new Thread(loop.Dispose) { IsBackground = true };
        loop.Start();
        Assert.True(inTurn.Wait(Deadline));
        stopper.Start();
        Assert.True(await Task.Run(() => stopper.Join(Deadline)));
    }

    private static SocketLoop NewLoop(Action turnBegins, Func<bool>? wakesItself = null)
    {
        SocketLoop? loop = null;
        return loop = new SocketLoop("zeromq test")
        {
            SendAll = () =>
            {
                turnBegins();
                return true;
            },
            RunTimers = () =>
            {
                if (wakesItself?.Invoke() == true)
                {
                    loop!.Wake();
                }
                return TimeSpan.MaxValue;
            },
            Fault = fault => Assert.Fail(fault.ToString()),
        };
    }

    /// <summary>Each lost connection has an unsent message when the listener closes.</summary>
    private static void CloseWhileCallersLeave()
    {
        using var context = new ZmqContext();
        using var callersContext = new ZmqContext();
        using var listener = new ZmqSocket(context, ZmqSocketType.Router);
        var address = listener.Bind("tcp://127.0.0.1:*");
        var callers = Enumerable.Range(0, 20).Select(_ => new ZmqSocket(callersContext, ZmqSocketType.Dealer)).ToList();
        Assert.All(callers, caller => Assert.True(caller.Connect(address) && caller.TrySend([]) == ZmqSend.Sent));
        var blocks = new ByteBlocks();
        var ids = callers.ConvertAll(caller =>
        {
            ZmqPart id = default;
            Assert.True(SpinWait.SpinUntil(() => listener.TryReceive(blocks, out id), Deadline));
            Assert.True(listener.TryReceive(blocks, out _));
            return id.Bytes;
        });
        callers.ForEach(caller => caller.Close(TimeSpan.Zero));
        callersContext.Dispose();
        foreach (var id in ids)
        {
            listener.TrySend(id.Span, hasMore: true);
            listener.TrySend([]);
        }
        listener.Close(TimeSpan.FromMilliseconds(1));
    }
}
