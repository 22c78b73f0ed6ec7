using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Synod.Contracts;
using Synod.Hosting.Http;
using Synod.Hosting.Threads;
using Synod.Paxos;
using Synod.Transport.Links;

namespace Synod.Hosting.Tests.Threads;

/// <summary>The switch belongs to the process, so these tests run alone.</summary>
[CollectionDefinition(nameof(ThreadPolicyTests), DisableParallelization = true)]
[Collection(nameof(ThreadPolicyTests))]
public sealed class ThreadPolicyTests : IThreadPoolWorkItem, IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly TaskCompletionSource<bool> _sentInline = new();

    public void Dispose() => ThreadPolicy.RunsInline = true;

    void IThreadPoolWorkItem.Execute() => _sentInline.SetResult(false);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_switch_decides_about_sockets_and_answers(bool runsInline)
    {
        ThreadPolicy.RunsInline = runsInline;
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        Assert.Equal(runsInline && !OperatingSystem.IsWindows(), InlineCompletions.TryEnable(socket));
        using var poller = SocketPoller.TryCreate();
        Assert.Equal(runsInline && SocketPoller.IsSupported, poller is not null);

        await using var connection = new DefaultConnectionContext();
        using (Burst.Begin())
        {
            new ConnectionThreads(connection).Send(() => _sentInline.SetResult(true), this, isLight: true);
        }
        Assert.Equal(runsInline, await _sentInline.Task.WaitAsync(Patience));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_switch_decides_about_turns_on_other_threads(bool runsInline)
    {
        ThreadPolicy.RunsInline = runsInline;
        var (own, turns, hasRunHere) = (Thread.CurrentThread, 0, false);
        using var pump = new PumpThread("core", new MonotonicClock(), Turn, (_, e) => Assert.Fail(e.Message));
        pump.Start();
        Assert.True(SpinWait.SpinUntil(
            () =>
            {
                pump.TurnOrWake();
                return runsInline ? hasRunHere : Volatile.Read(ref turns) > 100;
            },
            Patience));
        pump.Stop(Patience);
        Assert.Equal(runsInline, hasRunHere);

        Instant Turn(Instant now)
        {
            hasRunHere |= Thread.CurrentThread == own;
            Interlocked.Increment(ref turns);
            return now + Patience;
        }
    }

    [Theory]
    [InlineData(false, 1, 3)]
    [InlineData(true, 1, 0)]
    [InlineData(true, ThreadPolicy.BytesMax + 1, 100)]
    public async Task A_shared_thread_parses_few_and_short_inputs_in_a_row(bool hasWaited, int bytes, int changes)
    {
        await using var connection = new DefaultConnectionContext();
        var threads = new ConnectionThreads(connection);
        var counted = await Task.Factory.StartNew(
            () => Enumerable.Range(0, 100).Count(_ =>
            {
                var changesThread = !threads.BeforeParsingAsync(bytes).IsCompleted;
                threads.AfterParsingAsync(bytes, wasLight: true, hasWaited);
                return changesThread;
            }),
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        Assert.Equal(changes, counted);
    }
}
