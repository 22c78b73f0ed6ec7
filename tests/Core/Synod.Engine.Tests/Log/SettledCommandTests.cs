using Synod.Engine.Log;
using Synod.Paxos;

namespace Synod.Engine.Tests;

/// <summary>After a snapshot of a peer, a node fails the settled commands and keeps waiting for the others.</summary>
public sealed class SettledCommandTests
{
    [Theory]
    [InlineData(99, true)]
    [InlineData(100, false)]
    [InlineData(101, false)]
    [InlineData(170, true)]
    [InlineData(171, false)]
    [InlineData(170 + SessionTable.Window, false)]
    public void A_command_is_settled_exactly_if_it_has_run_or_can_never_run(ulong sequence, bool isSettled)
    {
        var table = new SessionTable();
        var session = table.Open(new NodeId(1), 77, new Slot(5), default);
        table.Judge(new CommandEnvelope(EnvelopeKind.Command, session, Sequence: 170, AnsweredBelow: 100));

        Assert.Equal(isSettled, table.IsSettled(session, sequence));
        Assert.True(table.IsSettled(session + 1, sequence));
    }

    /// <summary>The two commands have the same place in the ring.</summary>
    [Fact]
    public void The_first_command_in_the_window_does_not_settle_the_first_one_beyond_it()
    {
        var table = new SessionTable();
        var session = table.Open(new NodeId(1), 77, new Slot(5), default);
        table.Judge(new CommandEnvelope(EnvelopeKind.Command, session, Sequence: 100, AnsweredBelow: 100));

        Assert.True(table.IsSettled(session, 100));
        Assert.False(table.IsSettled(session, 100 + SessionTable.Window));
    }
}
