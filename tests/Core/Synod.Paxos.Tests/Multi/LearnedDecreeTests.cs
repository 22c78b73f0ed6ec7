using Synod.Paxos.Multi;

namespace Synod.Paxos.Tests.Multi;

/// <summary>A decree that a peer sends as chosen replaces what this replica has accepted in the slot.</summary>
public sealed class LearnedDecreeTests
{
    private static readonly Instant Now = new(1_000_000_000);
    private static readonly Sender Two = new(new NodeId(2), 1, 1);
    private static readonly Ballot Old = new(3, Two.Node, 1);

    private readonly ReplicaOutput _output = new();

    [Fact]
    public void A_learned_decree_is_still_reported_as_chosen_after_a_restart()
    {
        var (before, after, written) = (NewReplica(), NewReplica(), new ReplicaOutput());
        before.Step(Now, Two, new Accept(Old, new Slot(2), Command("lost"), Slot.Zero), written);
        before.Step(Now, Two, new Learn(new Slot(2), Command("won")), written);
        foreach (var (index, record) in written.Records.Index())
        {
            after.Recover(record, (ulong)index + 1, _output);
        }
        _output.ContinueAfter(written.LastRecord);

        after.Step(Now, Two, new Prepare(Old with { Round = 4 }, new Slot(1)), _output);

        var reported = Assert.Single(Assert.Single(_output.Promises).Entries);
        Assert.Equal((Command("won"), true), (reported.Decree, reported.Chosen));
    }

    /// <summary>After a restart, a longer statement would prove the replaced decree of slot 2 as chosen.</summary>
    [Fact]
    public void A_stored_statement_covers_no_more_than_its_leader_has_stated()
    {
        var replica = NewReplica();
        replica.Step(Now, Two, new Accept(Old, new Slot(1), Command("first"), Slot.Zero), _output);
        replica.Step(Now, Two, new Accept(Old, new Slot(2), Command("lost"), Slot.Zero), _output);
        replica.Step(Now, Two, new Learn(new Slot(2), Command("won")), _output);

        replica.Step(Now, Two, new Chosen(Old, new Slot(1)), _output);

        Assert.Equal(new Slot(2), replica.ChosenUpTo);
        Assert.Equal([new Chosen(Old, new Slot(1))], _output.ChosenStatements);
    }

    [Fact]
    public void A_decree_without_room_is_dropped_and_contradicts_nothing()
    {
        var replica = NewReplica(
            new ReplicaOptions { CommandBytesMax = 100, WindowBytesMax = 100, AcceptAheadBytesMax = 200 });

        for (var slot = 2UL; slot < 10; slot++)
        {
            replica.Step(Now, Two, new Learn(new Slot(slot), Command(new string('x', 90))), _output);
        }

        Assert.InRange(_output.Records.Count, 1, 2);
        Assert.DoesNotContain(_output.Events, static e => e.Kind == ReplicaEventKind.DecreeContradicted);
    }

    [Fact]
    public void A_request_whose_range_is_empty_reads_nothing_from_the_journal()
    {
        var replica = NewReplica();
        replica.InstallSnapshot(Now, new Slot(9), _output);

        replica.Step(Now, Two, new CatchUp(new Slot(5), new Slot(4)), _output);
        replica.Step(Now, Two, new CatchUp(new Slot(6), new Slot(7)), _output);

        Assert.Equal([new JournalRead(Two.Node, new Slot(6), new Slot(7))], _output.JournalReads);
    }

    private static Replica NewReplica(ReplicaOptions? options = null) =>
        new(new NodeId(1), Configuration.OfMajority(3), options ?? new ReplicaOptions());

    private static Decree Command(string text) => new(DecreeKind.Command, Value.FromText(text));
}
