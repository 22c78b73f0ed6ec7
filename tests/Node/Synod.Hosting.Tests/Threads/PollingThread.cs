using Synod.Hosting.Threads;
using Synod.Paxos;

namespace Synod.Hosting.Tests.Threads;

/// <summary>Watches sockets as the core of the registers does, with empty turns.</summary>
internal sealed class PollingThread : IDisposable
{
    private readonly PumpThread _thread;

    public PollingThread()
    {
        _thread = new PumpThread("poller", new MonotonicClock(), _ => Instant.Never, (_, e) => throw e, Poller);
        _thread.Start();
    }

    public SocketPoller? Poller { get; } = SocketPoller.TryCreate();

    public void Dispose()
    {
        Assert.True(_thread.Stop(TimeSpan.FromMinutes(1)));
        _thread.Dispose();
    }
}
