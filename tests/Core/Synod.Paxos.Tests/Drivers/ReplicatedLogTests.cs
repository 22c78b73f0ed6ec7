using Synod.Paxos.Drivers;
using Log = Synod.Paxos.Multi;

namespace Synod.Paxos.Tests.Drivers;

public sealed class ReplicatedLogTests
{
    private static readonly string Longest = new('x', Driver.ValueBytesMax);

    [Fact]
    [Checklist("23")]
    public void A_command_that_is_chosen_twice_runs_once_also_after_a_snapshot_and_a_restart()
    {
        var cluster = new DriverCluster(snapshotAfterBytes: 1);
        var (leader, follower) = (cluster.Leader, cluster.Follower);
        Addressed? forward = null;
        cluster.Loses = each =>
        {
            forward = each.Message is Log.Forward ? each : forward;
            return false;
        };
        Assert.Equal("Done: 1", cluster.Append(follower, "a").ToString());
        for (var i = 0; i < 10; i++)
        {
            cluster.Append(leader, "b");
        }
        Array.ForEach(cluster.Members, member => cluster.Start(member));

        cluster.Leader.Inbox.Enqueue(PaxosCodec.Encode(forward!.Value with
        {
            From = cluster.Follower.Driver!.Self,
            To = cluster.Leader.Driver!.Self,
        }));
        cluster.Append(cluster.Leader, "c");
        Assert.All(cluster.Members, member => Assert.Equal("abbbbbbbbbbc", cluster.Read(member)));
    }

    [Fact]
    [Checklist("25")]
    public void A_command_that_has_left_without_an_answer_is_unknown()
    {
        var cluster = new DriverCluster();
        var leader = cluster.Leader;
        cluster.Loses = static each => each.Message is Log.Accepted;
        Assert.Equal(OutcomeKind.Unknown, cluster.Append(leader, "a").Kind);

        cluster.Loses = static _ => false;
        Assert.Equal("a", cluster.Read(leader));
    }

    [Fact]
    [Checklist("34")]
    public void A_leader_that_is_cut_off_serves_no_read()
    {
        var cluster = new DriverCluster();
        var leader = cluster.Leader;
        cluster.Append(leader, "a");
        cluster.Loses = static _ => true;
        Assert.Equal(OutcomeKind.NotDone, cluster.Await(leader.Read).Kind);
    }

    [Fact]
    public void A_late_answer_to_an_earlier_life_serves_no_read()
    {
        var cluster = new DriverCluster();
        var (leader, follower) = (cluster.Leader, cluster.Follower);
        Addressed? late = null;
        cluster.Loses = each =>
        {
            late ??= each.Message is Log.ReadIndexed ? each : null;
            return false;
        };
        cluster.Read(follower);
        follower.Driver = null;
        cluster.Append(leader, "a");
        cluster.Start(follower);

        var outcome = cluster.Await(ended =>
        {
            follower.Read(ended);
            follower.Driver!.Turn(cluster.Clock);
            follower.Inbox.Enqueue(PaxosCodec.Encode(late!));
        });
        Assert.Equal("Done: a", outcome.ToString());
    }

    [Fact]
    [Checklist("26")]
    public void A_member_returns_through_a_snapshot_although_pieces_are_lost_and_its_source_dies()
    {
        var cluster = new DriverCluster(count: 5, snapshotAfterBytes: 1);
        var (leader, absent) = (cluster.Leader, cluster.Follower);
        absent.Driver = null;
        for (var i = 0; i < 8; i++)
        {
            cluster.Append(leader, Longest);
        }
        var pieces = 0;
        cluster.Loses = each =>
        {
            if (each.Message is PieceRequest && pieces == 1)
            {
                cluster.Members[each.To.Number - 1].Driver = null;
            }
            return each.Message is SnapshotPiece && ++pieces % 3 == 0;
        };
        cluster.Start(absent);
        cluster.RunUntil(() => absent.Machine.Text.Length == 8 * Longest.Length);
        Assert.Single(cluster.Members, static member => member.Driver is null);
        Assert.Contains(cluster.Reports, static line => line.StartsWith("A snapshot", StringComparison.Ordinal));

        cluster.Start(absent);
        Assert.True(absent.Machine.Text.Length > Longest.Length, "The snapshot is in the store.");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_slow_download_ends_although_the_source_takes_further_snapshots()
    {
        var cluster = new DriverCluster(snapshotAfterBytes: 1);
        var (leader, absent) = (cluster.Leader, cluster.Follower);
        absent.Driver = null;
        for (var i = 0; i < 8; i++)
        {
            cluster.Append(leader, Longest);
        }
        var first = Slot.Zero;
        cluster.Loses = each =>
        {
            if (each.Message is SnapshotPiece piece && first == Slot.Zero)
            {
                first = piece.Id.Slot;
            }
            return false;
        };
        cluster.Start(absent);
        cluster.RunUntil(() => first > Slot.Zero);

        // The download stands still while the others replace their snapshots twice.
        var paused = absent.Driver;
        absent.Driver = null;
        for (var i = 0; i < 40; i++)
        {
            cluster.Append(leader, Longest);
        }
        absent.Driver = paused;
        cluster.RunUntil(() => absent.Machine.Text.Length >= 8 * Longest.Length);
        Assert.Contains($"A snapshot of slot {first} was installed.", cluster.Reports);
    }

    [Fact]
    public void An_exception_of_the_transport_is_not_taken_for_a_damaged_frame()
    {
        var cluster = new DriverCluster(snapshotAfterBytes: 1);
        var (leader, absent) = (cluster.Leader, cluster.Follower);
        absent.Driver = null;
        for (var i = 0; i < 8; i++)
        {
            cluster.Append(leader, Longest);
        }
        cluster.Loses = static each =>
            each.Message is SnapshotPiece { Offset: > 0 } ? throw new FormatException("a bad address") : false;
        cluster.Start(absent);
        Assert.Throws<FormatException>(() => cluster.RunUntil(() => cluster.Clock > TimeSpan.FromSeconds(5)));
    }

    [Fact]
    public void Many_requests_share_few_writes_and_leave_a_small_store()
    {
        var cluster = new DriverCluster(snapshotAfterBytes: 10_000);
        var follower = cluster.Follower;
        List<Outcome> outcomes = [];
        for (var i = 0; i < 2000; i++)
        {
            follower.Append("a", outcomes.Add);
        }
        cluster.RunUntil(() => outcomes.Count == 2000);

        Assert.Equal(2000, outcomes.Select(static outcome => outcome.Result).Distinct().Count());
        Assert.InRange(follower.Store.Writes, 1, 50);
        Assert.InRange(follower.Store.Records.Sum(static record => record.Length), 1, 30_000);
    }

    [Fact]
    public void A_command_above_the_limit_is_refused() => Assert.Throws<ArgumentOutOfRangeException>(
        () => new DriverCluster().Members[0].Append(Longest + "x", static _ => Assert.Fail("It was not taken.")));
}
