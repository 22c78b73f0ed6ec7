using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Values;
using Synod.Paxos;
using Synod.Storage.Recovery;
using Synod.Storage.Values;
using static Synod.Engine.Tests.Values.FiledNode;

namespace Synod.Engine.Tests.Values;

/// <summary>A damaged file of values gives no wrong answer. A single node repairs or reports it.</summary>
public sealed class DamagedValueTests
{
    [Fact]
    public void An_old_value_with_wrong_bytes_gets_no_answer_and_stops_nothing()
    {
        var node = new FiledNode();
        node.Fill(0, 1000);
        Damage(node, node.Files[0], "rot");

        var failure = node.Run(
            static w => w.Put(new PutOperation { Key = Key(0), Value = [1], WantPrevious = true }));

        Assert.Equal(Failure.AnswerFailed, failure);
        var files = node.Life.Node.State.Store.Files!;
        node.Life.RunUntil("the value is given up", () => files.Damaged is [{ IsLost: true }]);
        Assert.Null(node.Life.Node.Fault);
        node.Restart();
        Assert.Equal(1000, node.Life.Node.State.Store.KeyCount);
    }

    [Fact]
    public void A_write_in_the_log_that_needs_a_lost_value_is_reported_once_with_the_remedy()
    {
        var node = new FiledNode();
        node.Fill(0, 1000);
        List<string> lines = [];
        node.Store.Files!.Report = lines.Add;
        Damage(node, node.Files[0], "rot");

        // The write passes no check, as if the damage had come after its proposal.
        var command = CommandWriter.Create(static w => w.Put(new PutOperation { Key = Key(0), KeepValue = true }));
        node.Life.Node.Submit(new StalledWrite(command));

        node.Life.RunUntil("the remedy is named", () => lines.Exists(NamesRemedy));
        node.Life.Now += TimeSpan.FromSeconds(2);
        var turns = 0;
        node.Life.RunUntil("some turns have passed", () => ++turns > 20);
        Assert.Contains("k00000", Assert.Single(lines, NamesRemedy), StringComparison.Ordinal);

        static bool NamesRemedy(string line) => line.Contains("restore a backup", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cut")]
    [InlineData("gone")]
    public void A_damaged_value_gets_no_answer_and_the_next_start_reports_damage(string damage)
    {
        var node = new FiledNode();
        node.Fill(0, 1000);
        Damage(node, node.Files[0], damage);

        var failure = node.Run(
            static w => w.Put(new PutOperation { Key = Key(0), Value = [1], WantPrevious = true }));

        Assert.Equal(Failure.AnswerFailed, failure);
        node.Life.RunUntil("the node stops", () => node.Life.Node.Fault is not null);
        Assert.IsType<StateStorageException>(node.Life.Node.FaultCause);
        Assert.True(Assert.Throws<JournalRefusedException>(node.Restart).IsDamage);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("rot")]
    [InlineData("cut")]
    [InlineData("gone")]
    public void The_scrub_finds_a_damaged_value_and_the_journal_restores_a_recent_one(string damage)
    {
        var node = new FiledNode();
        node.Fill(0, 1000);
        var key = 1000;
        for (var newest = node.Snapshots[^1]; node.Snapshots[^1] == newest; key++)
        {
            node.Fill(key, 1);
        }

        Damage(node, node.Files[^15], damage); // Only the newest snapshot names it.
        node.Life.Now += TimeSpan.FromMinutes(1);
        node.Life.RunUntil("the node stops", () => node.Life.Node.Fault is not null);

        node.Restart();
        node.AssertEqualsModel();
    }

    [Fact]
    public void Damage_in_an_unused_part_of_a_file_moves_the_other_values()
    {
        var node = new FiledNode();
        node.Fill(0, 600);
        node.Delete(0);
        node.Compact();
        var damaged = node.Files[0];
        node.Disk.Rot(damaged, 5);

        node.Idle(250);

        Assert.DoesNotContain(damaged, node.Files);
        node.Restart();
        node.AssertEqualsModel();
    }

    private static void Damage(FiledNode node, string file, string how)
    {
        Action damage = how switch
        {
            "rot" => () => node.Disk.Rot(file, 5),
            "cut" => () => node.Disk.Cut(file, 5),
            _ => () => node.Disk.Lose(file),
        };
        damage();
    }

    private sealed class StalledWrite(byte[] command) : CommandRequest(command)
    {
        public override void Applied(Outcome outcome, IStateMachine state) => Assert.Fail("The write has run.");

        public override void Fail(Failure failure) => Assert.Fail($"The write has ended with {failure}.");
    }
}
