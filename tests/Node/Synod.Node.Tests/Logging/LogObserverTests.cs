using Microsoft.Extensions.Logging;
using Synod.KeyValue.Alarms;
using Synod.Node.Logging;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Node.Tests.Logging;

/// <summary>What a node's replica reports, as lines of the log.</summary>
public sealed class LogObserverTests
{
    /// <summary>A faulty peer can send thousands of such messages a second.</summary>
    [Theory]
    [InlineData(ReplicaEventKind.InvalidMessageDropped)]
    [InlineData(ReplicaEventKind.DecreeContradicted)]
    public void Dropped_messages_of_a_peer_are_counted_and_logged_once_for_each_connection(ReplicaEventKind kind)
    {
        var log = new WarningCounter();
        var observer = new LogObserver(log, [], static _ => { });
        var dropped = new ReplicaEvent(kind, Ballot.None, new NodeId(2));
        for (var i = 0; i < 100; i++)
        {
            observer.Replica(dropped);
        }
        observer.Replica(dropped with { Node = new NodeId(3) });
        Assert.Equal((101, 2), (observer.StrangeMessages, log.Warnings));
        observer.Link(new NodeId(2), up: true, reason: null);
        observer.Replica(dropped);
        Assert.Equal((102, 3), (observer.StrangeMessages, log.Warnings));
    }

    [Fact]
    public void A_leader_that_is_found_again_is_no_change_of_the_leader()
    {
        var observer = new LogObserver(new WarningCounter(), [], static _ => { });
        var first = new Ballot(1, new NodeId(2), 1);
        foreach (var ballot in new[] { first, first, first, first with { Round = 2 } })
        {
            observer.Replica(new ReplicaEvent(ReplicaEventKind.FollowingLeader, ballot, ballot.Node));
            observer.Replica(new ReplicaEvent(ReplicaEventKind.LeaderLost, Ballot.None, NodeId.None));
        }
        Assert.Equal(2, observer.LeaderChanges);
    }

    [Fact]
    public void A_full_store_is_one_warning_with_the_remedy_however_many_members_say_so()
    {
        var log = new WarningCounter();
        var observer = new LogObserver(log, [], static _ => { });
        for (var members = 1; members <= 3; members++)
        {
            observer.Alarms([.. Enumerable.Range(1, members).Select(id => new Alarm((ulong)id, AlarmKind.NoSpace))]);
        }
        Assert.Equal(1, log.Warnings);
        Assert.Contains(
            "NOSPACE. Delete keys, or restart the members with a larger --quota-backend-bytes", log.Last,
            StringComparison.Ordinal);
        observer.Alarms([]);
        Assert.Contains("all alarms are cleared", log.Last, StringComparison.Ordinal);
        observer.Alarms([new Alarm(1, AlarmKind.NoSpace)]);
        Assert.Equal(2, log.Warnings);
    }

    private sealed class WarningCounter : ILogger
    {
        public int Warnings { get; private set; }

        public string Last { get; private set; } = "";

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            Warnings += logLevel == LogLevel.Warning ? 1 : 0;
            Last = formatter(state, exception);
        }
    }
}
