using System.Diagnostics;
using Synod.Api.ZeroMq.Requests;
using Synod.Engine.Requests;
using Synod.Hosting.Serving;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Watches;

namespace Synod.Api.ZeroMq.Tests;

/// <summary>Requests that wait for a lock must not make a busy server busier.</summary>
public sealed class ChangeWaitTests(ServerUnderTest server) : IClassFixture<ServerUnderTest>
{
    private static readonly TimeSpan Wait = TimeSpan.FromMilliseconds(100);

    /// <summary>The request would otherwise read its keys again and again without a pause.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_wait_on_a_server_with_too_many_watchers_lasts_its_time()
    {
        var others = new Others();
        var isFull = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        server.Node.Submit(new HubCall((hub, store) =>
        {
            while (!others.AreTooMany)
            {
                hub.Add(new Other(others), store);
            }
            isFull.SetResult();
        }));
        await isFull.Task;
        for (var i = 0; i < 5; i++)
        {
            var since = Stopwatch.GetTimestamp();
            await new StoreCalls(server.Node, requestBytesMax: 1024).WaitForChangeAsync(
                Caller.Anonymous, WatchRange.Single("a"u8.ToArray()), server.Node.Figures.Revision,
                deletesOnly: false, Wait, TimeProvider.System);
            Assert.True(Stopwatch.GetElapsedTime(since) >= Wait / 2);
        }
        server.Node.Submit(new HubCall((hub, _) => hub.Remove(others)));
    }

    private sealed class Others : WatchStream
    {
        public bool AreTooMany { get; set; }

        public override void Progress(long revision)
        {
            // Not requested.
        }
    }

    private sealed class Other(Others stream)
        : Watcher(stream, WatchRange.Single("unused"u8.ToArray()), startRevision: 0, wantsProgress: false)
    {
        public override bool HasRoom => true;

        public override void Created(long revision)
        {
            // It only uses up a place.
        }

        public override void Take(in EventView e) => throw new InvalidOperationException("The key is never written.");

        public override void Send(long revision)
        {
            // There are no events.
        }

        public override void Progress(long revision)
        {
            // Not requested.
        }

        public override void End(WatchEnding ending, long compactedRevision) => stream.AreTooMany = true;
    }
}
