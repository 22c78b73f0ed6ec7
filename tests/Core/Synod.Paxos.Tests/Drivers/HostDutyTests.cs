using Synod.Paxos.Drivers;
using Log = Synod.Paxos.Multi;
using Register = Synod.Paxos.Registers;

namespace Synod.Paxos.Tests.Drivers;

/// <summary>A host that skips a duty gets an exception, or an outcome that names the cause.</summary>
public sealed class HostDutyTests
{
    private static readonly NodeId First = new(1);
    private static readonly Configuration Three = Configuration.OfMajority(3);

    private readonly DriverCluster _cluster = new();

    [Fact]
    [Checklist("12")]
    public void A_member_that_has_lost_its_store_does_not_start()
    {
        _cluster.Members[0].Store.Records.Clear();
        AssertRefused("must stay down", () => _cluster.Start(_cluster.Members[0]));
    }

    [Fact]
    public void A_store_is_formatted_only_once() =>
        AssertRefused("already belongs", () => Driver.Format(_cluster.Members[0].Store, "test", First, Three));

    [Fact]
    public void Only_a_member_is_formatted() =>
        Assert.Throws<ArgumentException>(() => Driver.Format(new MemoryStore(), "test", new NodeId(4), Three));

    [Fact]
    public void A_store_that_keeps_nothing_is_refused() => AssertRefused(
        "does not return", () => Driver.Format(new MemoryStore { DropsAppends = true }, "a", First, Three));

    [Fact]
    [Checklist("28")]
    public void A_store_that_has_lost_chosen_decrees_is_refused()
    {
        var leader = _cluster.Leader;
        _cluster.Append(leader, "a");
        _cluster.Append(leader, "b");
        leader.Store.Records.RemoveAll(static frame =>
            PaxosCodec.Decode(frame) is Log.StateRecord { Kind: Log.StateRecordKind.Accepted });
        Assert.Contains("lost records", Assert.Throws<FormatException>(() => _cluster.Start(leader)).Message);
    }

    [Fact]
    public void A_callback_that_tries_again_after_the_stop_keeps_no_other_request_open()
    {
        var leader = _cluster.Leader;
        List<Outcome> outcomes = [];
        leader.Store.Failure = new IOException("disk full");
        leader.Append("a", _ => leader.Append("a", outcomes.Add));
        var ofCallback = new InvalidOperationException("a mistake in a callback");
        leader.Append("b", _ => throw ofCallback);
        leader.Append("c", outcomes.Add);
        var thrown = Assert.Throws<AggregateException>(() => leader.Driver!.Turn(_cluster.Clock));
        Assert.Equal([leader.Store.Failure, ofCallback], thrown.InnerExceptions);
        Assert.Single(outcomes);
    }

    [Fact]
    public void The_store_of_a_log_is_not_opened_as_a_register()
    {
        var leader = _cluster.Leader;
        AssertRefused("kind of driver", () => _ = new ReplicatedRegister(leader.Store, leader));
    }

    [Fact]
    public void A_clock_that_goes_back_is_refused()
    {
        var driver = _cluster.Leader.Driver!;
        AssertRefused("gone back", () => driver.Turn(_cluster.Clock - TimeSpan.FromTicks(1)));
    }

    [Fact]
    public void A_clock_that_stands_still_is_refused() => AssertRefused("stands still", () =>
    {
        for (var turn = 0; turn < 2000; turn++)
        {
            _cluster.Members[0].Driver!.Turn(TimeSpan.Zero);
        }
    });

    [Fact]
    public void Requests_without_turns_are_refused() => AssertRefused("Call Turn", () =>
    {
        for (var request = 0; request <= Driver.RequestsMax; request++)
        {
            _cluster.Members[0].Append("a", static _ => Assert.Fail("Only a turn ends a request."));
        }
    });

    [Fact]
    public void A_turn_within_a_turn_is_refused()
    {
        var member = _cluster.Members[0];
        member.Append("a", _ => member.Driver!.Turn(_cluster.Clock));
        AssertRefused("already running", () => _cluster.RunUntil(static () => false));
    }

    [Fact]
    public void A_machine_that_cannot_restore_is_found_before_its_commands_are_discarded()
    {
        var cluster = new DriverCluster(count: 1, snapshotAfterBytes: 2000);
        var member = cluster.Members[0];
        cluster.Start(member, new TextMachine { RestoresNothing = true });
        cluster.Append(member, "a");
        AssertRefused(
            "Restore must", () => Enumerable.Range(0, 100).ToList().ForEach(_ => cluster.Append(member, "b")));

        cluster.Start(member);
        Assert.StartsWith("abbb", cluster.Read(member), StringComparison.Ordinal);
    }

    [Fact]
    public void A_transport_that_delivers_nothing_is_named_in_the_outcome()
    {
        _cluster.Loses = static _ => true;
        var outcome = _cluster.Append(_cluster.Members[0], "a");
        Assert.Equal("NotDone: The request has timed out. No frames arrive from n2, n3.", outcome.ToString());
        AssertRefused("check Kind", () => _ = outcome.Result);

        _cluster.Loses = static _ => false;
        Assert.Equal("", _cluster.Read(_cluster.Members[0]));
    }

    [Fact]
    [Checklist("10")]
    public void A_failed_write_stops_the_member_and_ends_its_requests()
    {
        var leader = _cluster.Leader;
        List<Outcome> outcomes = [];
        leader.Store.Failure = new IOException("disk full");
        leader.Append("a", outcomes.Add);
        Assert.Throws<IOException>(() => leader.Driver!.Turn(_cluster.Clock));
        Assert.Equal("Unknown: The member has stopped: disk full", Assert.Single(outcomes).ToString());

        leader.Store.Failure = null;
        AssertRefused("has stopped", () => leader.Driver!.Turn(_cluster.Clock));
        AssertRefused("has stopped", () => leader.Append("b", outcomes.Add));
    }

    [Fact]
    [Checklist("44")]
    public void Frames_for_another_cluster_or_member_are_dropped_and_reported()
    {
        _cluster.Members[0].Driver!.Turn(TimeSpan.Zero);
        var heartbeat = PaxosCodec.Decode<Addressed>(_cluster.Members[1].Inbox.Peek());
        Addressed[] wrong =
        [
            heartbeat with { Cluster = 1 },
            heartbeat with { To = new NodeId(3) },
            heartbeat with { From = new NodeId(4) },
            heartbeat with { Message = new Register.Prepare(default) },
            heartbeat with { Message = new Log.Forward(Value.FromText("no command")) },
            heartbeat with { Message = new SnapshotPiece(new SnapshotId(new Slot(9), 1, 0), 0, Value.FromText("x")) },
        ];
        foreach (var frame in wrong.Select(static each => PaxosCodec.Encode(each)).Append([]).Append(new byte[70_000]))
        {
            _cluster.Members[1].Inbox.Enqueue(frame);
        }

        Assert.Equal(OutcomeKind.Done, _cluster.Append(_cluster.Members[1], "a").Kind);
        Assert.Equal(8, _cluster.Reports.Count(static line => line.StartsWith("A frame", StringComparison.Ordinal)));
    }

    [Fact]
    [Checklist("23")]
    public void A_new_driver_on_the_machine_of_the_stopped_one_applies_no_command_twice()
    {
        var leader = _cluster.Leader;
        _cluster.Append(leader, "a");
        _cluster.Start(leader, leader.Machine);
        Assert.Equal("a", _cluster.Read(leader));
    }

    [Fact]
    public void The_buffer_of_a_command_can_be_reused_at_once()
    {
        var leader = _cluster.Leader;
        var buffer = "a"u8.ToArray();
        _cluster.Await(ended =>
        {
            ((ReplicatedLog)leader.Driver!).Propose(new Value(buffer), ended);
            buffer[0] = (byte)'b';
        });
        Assert.Equal("a", _cluster.Read(leader));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Checklist("25")]
    public void A_request_that_meets_the_stop_is_either_refused_or_gets_an_outcome()
    {
        for (var round = 0; round < 50; round++)
        {
            var member = new DriverCluster(count: 1, isRegister: true).Members[0];
            member.Store.Failure = new IOException("disk full");
            var (taken, ended) = (0, 0);
            var requests = new Thread(() =>
            {
                while (Record.Exception(() => member.Read(_ => ended++)) is null)
                {
                    Interlocked.Increment(ref taken);
                }
            });
            requests.Start();
            SpinWait.SpinUntil(() => Volatile.Read(ref taken) > 0);
            Assert.Throws<IOException>(() => member.Driver!.Turn(TimeSpan.Zero));
            requests.Join();
            Assert.Equal(taken, ended);
        }
    }

    [Fact]
    public void The_store_of_a_register_is_not_opened_as_a_log_and_stays_usable()
    {
        var cluster = new DriverCluster(isRegister: true);
        var member = cluster.Members[0];
        cluster.Append(member, "a");
        AssertRefused("kind of driver", () => _ = new ReplicatedLog(member.Store, member, member.Machine));

        cluster.Start(member);
        Assert.Equal("a", cluster.Read(member));
    }

    private static void AssertRefused(string reason, Action action) =>
        Assert.Contains(reason, Assert.Throws<InvalidOperationException>(action).Message, StringComparison.Ordinal);
}
