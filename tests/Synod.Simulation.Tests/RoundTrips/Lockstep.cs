using System.Threading.Channels;

namespace Synod.Simulation.Tests.RoundTrips;

#pragma warning disable CA2007 // The steps run in simulated time.

/// <summary>
/// Joins an API that continues on the thread pool to the simulator. Simulated time stands still until the API has sent
/// its next request or has ended. So the API must have one request at a time.
/// </summary>
internal sealed class Lockstep
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly Channel<Func<Task>> _steps = Channel.CreateUnbounded<Func<Task>>();

    /// <summary>Takes a step that submits a request and ends with it. Any thread may call this method.</summary>
    public void Post(Func<Task> step) => Assert.True(_steps.Writer.TryWrite(step));

    public async Task<T> RunAsync<T>(Func<Task<T>> call)
    {
        var running = Task.Run(call);
        while (true)
        {
            Assert.True(Task.WaitAny([running, _steps.Reader.WaitToReadAsync().AsTask()], Patience) >= 0);
            if (!_steps.Reader.TryRead(out var step))
            {
                return await running;
            }
            await step();
        }
    }
}
