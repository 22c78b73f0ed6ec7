using System.Diagnostics;
using Synod.Paxos;
using Synod.Paxos.Essential;

namespace Synod.Samples.Exercise.Judging;

/// <summary>Runs the examination, and names a call of the answer that does not return.</summary>
internal sealed class Watchdog(TimeSpan patience)
{
    // The watchdog counts checks instead of reading a clock. Otherwise a suspended process would look like a loop.
    private const int ChecksMax = 50;

    private volatile Call? _running;

    /// <summary>Returns whether the answer passes. A stuck call keeps its thread until the process ends.</summary>
    public bool Examine(Func<IRoles> createRoles, TextWriter output)
    {
        var examination = Task.Run(() => Examination.Run(() => CreateWatched(createRoles), output));
        var stuck = FindStuckCall(examination);
        if (stuck is null)
        {
            return examination.Result;
        }
        output.WriteLine($"undecided. {stuck.Name} has not returned after {patience.TotalSeconds} seconds.");
        output.WriteLine("Look for an endless loop. To wait for another message, a method must return.");
        output.WriteLine("Change YourRoles.cs, and run this again.");
        return false;
    }

    /// <summary>Returns null when the examination has ended.</summary>
    private Call? FindStuckCall(Task examination)
    {
        var checks = 0;
        while (!examination.IsCompleted)
        {
            var call = _running;
            examination.Wait(patience / ChecksMax);
            var isStillRunning = call is not null && call == _running && !Debugger.IsAttached;
            checks = isStillRunning ? checks + 1 : 0;
            if (checks == ChecksMax)
            {
                return call;
            }
        }
        return null;
    }

    private WatchedRoles CreateWatched(Func<IRoles> createRoles)
    {
        using var call = Enter("The constructor");
        return new WatchedRoles(createRoles(), this);
    }

    private Call Enter(string name)
    {
        var call = new Call(name, this);
        _running = call;
        return call;
    }

    private sealed class Call(string name, Watchdog watchdog) : IDisposable
    {
        public string Name => name;

        public void Dispose() => watchdog._running = null;
    }

    private sealed class WatchedRoles(IRoles roles, Watchdog watchdog) : IRoles
    {
        public Prepare Begin(NodeId self, ref ProposerState state)
        {
            using var call = watchdog.Enter(nameof(Begin));
            return roles.Begin(self, ref state);
        }

        public Promise? OnPrepare(NodeId self, ref AcceptorState state, Prepare prepare)
        {
            using var call = watchdog.Enter(nameof(OnPrepare));
            return roles.OnPrepare(self, ref state, prepare);
        }

        public Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise)
        {
            using var call = watchdog.Enter(nameof(OnPromise));
            return roles.OnPromise(cluster, ref state, promise);
        }

        public Accepted? OnAccept(NodeId self, ref AcceptorState state, Accept accept)
        {
            using var call = watchdog.Enter(nameof(OnAccept));
            return roles.OnAccept(self, ref state, accept);
        }
    }
}
