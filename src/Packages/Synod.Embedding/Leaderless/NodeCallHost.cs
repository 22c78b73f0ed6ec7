using System.Security.Cryptography;
using Synod.Node.Stores.Registers.Calls;
using Synod.Primitives.Leases;
using Synod.Registers;

namespace Synod.Leaderless;

/// <summary>The real clocks and threads, and the present host of a node. Discovery can replace that host.</summary>
internal sealed class NodeCallHost(SynodNode node) : ICallHost
{
    public TimeProvider Time => TimeProvider.System;

    public TimeSpan RequestTimeout => node.Options.RequestTimeout;

    public IRegisterNode? Voter => node.Host?.RegisterStore?.Node is { IsServing: true } own ? own : null;

    public VoterCalls? OtherVoters => node.Host?.RegisterStore?.OtherVoters;

    /// <summary>The calls would otherwise continue on the context of their caller, which may wait for them.</summary>
    public static Task<T> WithoutContextAsync<T>(Func<Task<T>> call)
    {
        if (SynchronizationContext.Current is null && TaskScheduler.Current == TaskScheduler.Default)
        {
            return call();
        }
        return Task.Run(call);
    }

    public ulong NextRandom() => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));

    public Task RunAsync(Action code) => Task.Run(code);

    public ILockTerm BeginTerm() => new Term(LeaseStart.Now);

    private sealed class Term(LeaseStart start) : ILockTerm
    {
        public TimeSpan RestOf(TimeSpan duration) => start.RestOf(duration);

        public void CancelAfter(CancellationTokenSource source, TimeSpan duration) =>
            LeaseDeadlines.CancelAfter(source, duration, start);
    }
}
