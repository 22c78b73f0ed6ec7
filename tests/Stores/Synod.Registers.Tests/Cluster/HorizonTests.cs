using System.Text;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers.Messages;
using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

/// <summary>A majority removes deleted registers without an absent voter, which brings no value back.</summary>
[Trait("Category", "Slow")]
public sealed class HorizonTests
{
    private static readonly RegisterOptions Options = new()
    {
        RemoveAfter = TimeSpan.FromMilliseconds(20),
        ResendAfter = TimeSpan.FromMilliseconds(20),
        RequestTimeout = TimeSpan.FromSeconds(2),
        CatchUpEvery = TimeSpan.FromHours(1),
        WaitingTombstonesMax = 1,
    };

    private static readonly NodeId Third = new(3);

    private TestCluster _cluster = new(3, Options, spares: 2);

    [Fact]
    public void The_absent_voter_forms_a_majority_with_one_other_and_loses_the_deleted_values()
    {
        List<string> keys = ["key1", "key2", "key3", "key4"];
        keys.ForEach(key => _cluster.Change(3, key, "set old"));
        _cluster.Change(1, "kept", "set a");
        _cluster.Kill(3);
        keys.ForEach(key => _cluster.Change(1, key, "delete"));
        _cluster.Run(() => _cluster[1].Count + _cluster[2].Count == 2);
        _cluster.Kill(1);
        _cluster.Kill(2);
        _cluster.Restart(2);
        _cluster.Restart(3);

        Assert.Equal("new", _cluster.Change(3, keys[0], "append new"));
        Assert.Null(_cluster.Read(3, keys[1]));
        Assert.Equal("0", _cluster.Change(2, keys[2], "delete"));
        _cluster.Run(() => _cluster[3].Counters.CatchUps > 0 && _cluster[3].Count == 2);
        Assert.Equal(["kept", keys[0]], _cluster.Scan(3, ""));
    }

    [Fact]
    public void A_pass_of_the_returned_voter_replaces_its_deleted_values()
    {
        var keys = Enumerable.Range(0, 600).Select(static i => $"key{i}").ToList();
        keys.ForEach(key => _cluster.Change(3, key, "set old"));
        _cluster.Kill(3);
        keys.ForEach(key => _cluster.Change(1, key, "delete"));
        _cluster.Run(() => _cluster[1].Count + _cluster[2].Count == 0);
        _cluster.Restart(3);
        _cluster.Run(() => _cluster[3].Counters.CatchUps > 0);
        var held = keys.Select(key => _cluster[3].Table.Find(Encoding.UTF8.GetBytes(key)).AcceptedValue);
        Assert.DoesNotContain(held, static value => value?.Span.EndsWith("old"u8) == true);
    }

    /// <summary>Otherwise they would add up, if the next voter leaves with them before their wait has ended.</summary>
    [Fact]
    public void The_tombstones_that_a_returned_voter_writes_again_do_not_wait_a_second_time()
    {
        _cluster = new TestCluster(3, Options with { RemoveAfter = TimeSpan.FromSeconds(4) });
        var keys = Enumerable.Range(0, 50).Select(static i => $"key{i}").ToList();
        keys.ForEach(key => _cluster.Change(3, key, "set old"));
        keys.ForEach(key => _cluster.Change(3, key, "delete"));
        _cluster.Pass(20);
        _cluster.Kill(3);
        _cluster.Run(() => _cluster[1].Count + _cluster[2].Count == 0);

        _cluster.Restart(3);
        _cluster.Pass(1000);

        Assert.Equal([0, 0, 0], [_cluster[1].Count, _cluster[2].Count, _cluster[3].Count]);
    }

    [Fact]
    public void A_conditional_Accept_is_not_based_on_a_deleted_value()
    {
        _cluster.Change(1, "key", "set old");
        _cluster.Pass(5);
        RemoveWithout3("key");
        RejoinWithHighBallots();
        Assert.Equal("new", _cluster.Change(3, "key", "append new"));
    }

    [Fact]
    public void A_voter_that_has_missed_a_live_value_does_not_hide_it()
    {
        _cluster.Kill(2);
        _cluster.Change(1, "kept", "set a");
        _cluster.Kill(3);
        _cluster.Restart(2);
        _cluster.Change(1, "key", "set a");
        _cluster.Change(1, "key", "delete");
        _cluster.Run(() => _cluster[1].Count == 1);
        _cluster.Kill(1);
        _cluster.Restart(3);
        Assert.Equal("a", _cluster.Read(2, "kept"));
    }

    [Fact]
    public void A_voter_whose_disk_stalls_delays_no_removal()
    {
        _cluster.StalledDisks.Add(3);
        _cluster.Run(() =>
        {
            _cluster.Change(1, "key", "set a");
            _cluster.Change(1, "key", "delete");
            _cluster.Pass(500);
            return _cluster[1].Count + _cluster[2].Count == 0;
        }, stepsMax: 20);
    }

    [Fact]
    public void Tombstones_wait_while_there_is_space()
    {
        _cluster = new TestCluster(3, Options with { WaitingTombstonesMax = 10 });
        _cluster.Kill(3);
        _cluster.Change(1, "key", "set a");
        _cluster.Change(1, "key", "delete");
        _cluster.Pass(1000);
        Assert.Equal((1, false), (_cluster[1].Count, _cluster[1].HasStoredHorizons));

        _cluster[1].BytesMax = _cluster[1].CountedBytes * 2;
        _cluster.Run(() => _cluster[1].Count == 0, stepsMax: 1000);
    }

    [Fact]
    public void A_change_whose_answer_was_lost_is_not_applied_again_after_the_removal()
    {
        _cluster.Change(3, "key", "get"); // Its ballot mark is durable now, so one message carries both phases.
        _cluster.Network.Passes = static (_, to, _) => to != Third;
        var append = _cluster.Begin(3, "key", "append x");
        _cluster.Run(() => _cluster.Read(1, "key") == "x", stepsMax: 100);
        RemoveWithout3("key");
        _cluster.Network.Passes = static (_, _, _) => true;
        _cluster.Network.Rejoin(Third);
        _cluster.Run(() => append.HasEnded);

        Assert.Equal(RegisterFailure.Unknown, append.Failure);
        Assert.Null(_cluster.Read(3, "key"));
    }

    /// <summary>The horizons rise every 100 ms, so one pause puts a rise into the wait for the silent voter.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(33)]
    [InlineData(66)]
    public void A_change_of_a_busy_register_is_done_although_it_was_forwarded_to_a_silent_voter(int pause)
    {
        _cluster = new TestCluster(3, Options with { RemoveAfter = TimeSpan.FromMilliseconds(400) });
        _cluster.Network.Isolate(Third, silently: true);
        for (var i = 0; !_cluster[1].HasStoredHorizons || !_cluster[2].HasStoredHorizons; i++)
        {
            _cluster.Change(1, $"short{i}", "set a");
            _cluster.Change(1, $"short{i}", "delete");
            _cluster.Pass(20);
        }
        _cluster.Pass(pause);
        var keys = Enumerable.Range(0, 12).Select(static i => $"key{i}").ToList();

        foreach (var node in new[] { 2, 1, 2 })
        {
            var changes = keys.ConvertAll(key => _cluster.Begin(node, key, "append a"));
            _cluster.Run(() => changes.TrueForAll(static change => change.HasEnded));
            Assert.All(changes, static change => Assert.Null(change.Failure));
        }

        Assert.NotEqual(0, _cluster[2].Counters.Forwarded);
    }

    /// <summary>The timeout of a change begins a new round for the later ones, before any answer has come.</summary>
    [Fact]
    public void A_repeated_change_does_not_write_before_it_has_a_promise()
    {
        _cluster = new TestCluster(3, Options with { RequestTimeout = TimeSpan.FromSeconds(6) });
        _cluster.Change(3, "key", "get");
        var isHeard = false;
        _cluster.Network.Passes = (from, to, _) => to != Third && (from != Third || isHeard);
        List<TestChange> appends = [];
        foreach (var text in "abc")
        {
            appends.Add(_cluster.Begin(3, "key", $"append {text}"));
            _cluster.Pass(1900);
        }
        _cluster.Run(() => appends[0].HasEnded);
        isHeard = true;
        _cluster.Pass(100);
        isHeard = false;
        Assert.Equal("bc", _cluster.Read(1, "key"));
        _cluster.DelayTurn(3, () => // A node that runs while its links are down goes back to phase 1.
        {
            RemoveWithout3("key");
            _cluster.Network.Rejoin(Third);
        });
        Enumerable.Range(0, 100).ToList().ForEach(i => _cluster.Begin(3, $"other{i}", "get")); // For a high ballot.

        _cluster.Run(() => appends[1].HasEnded);
        isHeard = true;
        _cluster.Pass(100);

        Assert.Null(_cluster.Read(1, "key"));
        _cluster.Network.Passes = static (_, _, _) => true;
        _cluster.Run(() => appends[2].HasEnded);
        Assert.Equal(RegisterFailure.Unknown, appends[2].Failure);
        Assert.Null(_cluster.Read(3, "key"));
    }

    /// <summary>Both passes can find a register missing that has existed between them.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_read_of_missing_registers_locks_them_only_if_a_horizon_has_risen_meanwhile(bool rises)
    {
        _cluster.Pass(100);
        _cluster.Network.Passes = static (from, to, _) => from != Third && to != Third;
        var versions = new Versions("key", "other");
        _cluster[3].Submit(versions);
        _cluster.Pass(5);
        if (rises)
        {
            _cluster.Change(1, "key", "set a");
            RemoveWithout3("key");
            _cluster.Network.Rejoin(Third);
        }
        _cluster.Network.Passes = static (_, _, _) => true;
        _cluster.Run(() => versions.HasEnded);
        Assert.Equal(rises, _cluster[3].Counters.Rounds > 0);
    }

    [Fact]
    public void A_change_of_the_absent_voter_sees_that_its_watched_register_was_written()
    {
        var watched = WatchAndMissARemoval();
        RejoinWithHighBallots();
        Assert.False(watched.IsUnchanged(ulong.Parse(_cluster.Change(3, "key", "version")!, null)));
    }

    [Fact]
    public void A_read_of_several_registers_sees_that_too()
    {
        var (watched, versions) = (WatchAndMissARemoval(), new Versions("key", "other"));
        RejoinWithHighBallots();
        _cluster[3].Submit(versions);
        _cluster.Run(() => versions.HasEnded);
        Assert.False(watched.IsUnchanged(versions.First));
    }

    [Fact]
    public void A_watch_does_not_raise_a_version_above_that_of_a_running_transaction()
    {
        var watched = WatchAndMissARemoval();
        var holder = new LockHolder();
        _cluster[1].Submit(holder);
        _cluster.Run(() => holder.NextVersion > 0);
        _cluster.Network.Rejoin(Third);
        var change = _cluster.Begin(3, "key", "version");
        _cluster.Pass(30);
        var read = new Watch();
        _cluster[2].Submit(read);
        _cluster.Run(() => read.State is not null);
        Assert.InRange(read.State!.Value.Version, 0UL, holder.NextVersion - 1);

        holder.MayEnd = true;
        _cluster.Run(() => change.HasEnded);
        Assert.False(watched.IsUnchanged(ulong.Parse(_cluster.Change(3, "key", "version")!, null)));
    }

    [Fact]
    public void A_deleted_value_stays_dead_when_the_members_with_a_horizon_are_replaced()
    {
        // The new members get no horizon of their own.
        _cluster.OwnOptions[4] = Options with { WaitingTombstonesMax = int.MaxValue };
        _cluster.OwnOptions[5] = _cluster.OwnOptions[4];
        _cluster.Change(3, "key", "set old");
        _cluster.Pass(5);
        _cluster.Kill(3);
        _cluster.Change(1, "key", "delete");
        _cluster.Run(() => _cluster[1].Count + _cluster[2].Count == 0);
        _cluster.Pass(100);
        ChangeWithout3(1, 2, 3, 4, 5);
        ChangeWithout3(3, 4, 5);
        _cluster.Kill(1);
        _cluster.Kill(2);
        _cluster.Kill(4);
        _cluster.Restart(3);
        _cluster.CompleteChange();
        Assert.Null(_cluster.Read(3, "key"));
    }

    [Fact]
    public void A_deleted_value_is_not_read_while_its_holders_become_the_majority()
    {
        _cluster = new TestCluster(5, Options with { RescanPerSecondMax = 100 });
        Enumerable.Range(0, 300).ToList().ForEach(i => _cluster.Change(1, $"a{i}", "set a")); // The rescan is slow.
        _cluster.Change(4, "key", "set old");
        _cluster.Pass(5);
        _cluster.Kill(4);
        _cluster.Kill(5);
        _cluster.Change(1, "key", "delete");
        _cluster.Run(() => _cluster[1].Count + _cluster[2].Count + _cluster[3].Count == 900);
        _cluster.ChangeMembers(3, 4, 5);
        _cluster.Pass(10);
        Assert.Empty(_cluster.Scan(4, "key"));
        Assert.Null(_cluster.Read(4, "key"));
    }

    /// <summary>Otherwise a late Accept could choose a value that the horizon of its peer declares dead.</summary>
    [Fact]
    public void A_peer_of_a_pass_refuses_the_rounds_below_its_horizon()
    {
        const ulong Horizon = 1000;
        _cluster = new TestCluster(3, Options with { CatchUpEvery = null });
        var packet = new ByteWriter();
        new RegisterPacketHeader(_cluster.Configuration.Number, 1).Write(packet);
        packet.U8((byte)MessageKind.PrepareAll);
        packet.U64(0);
        packet.U64(Horizon);
        packet.U8(0);
        _cluster.Network.Forge(new NodeId(1), new NodeId(2), packet.Span);
        _cluster.Kill(1);
        _cluster.Change(3, "key", "set a");
        Assert.True(_cluster[2].Table.Find("key"u8).AcceptedBallot.Round > Horizon);
    }

    private WatchedState WatchAndMissARemoval()
    {
        var watch = new Watch();
        _cluster[3].Submit(watch);
        _cluster.Run(() => watch.State is not null);
        _cluster.Network.Isolate(Third);
        _cluster.Change(1, "key", "set a");
        RemoveWithout3("key");
        return watch.State!.Value;
    }

    /// <summary>The floors of the others would refuse a low ballot, and their refusal would tell the horizon.</summary>
    private void RejoinWithHighBallots()
    {
        Enumerable.Range(0, 100).ToList().ForEach(i => _cluster.Begin(3, $"other{i}", "get"));
        _cluster.Pass(3000);
        _cluster.Network.Delay = static () => 3; // The next request begins before a packet tells the horizon.
        _cluster.Network.Rejoin(Third);
    }

    private void ChangeWithout3(params int[] members)
    {
        _cluster.ChangeMembers(members);
        _cluster.Kill(3);
        _cluster.CompleteChange();
    }

    private void RemoveWithout3(string key)
    {
        _cluster.Network.Isolate(Third);
        Assert.Equal("1", _cluster.Change(1, key, "delete"));
        _cluster.Run(() => _cluster[1].Count + _cluster[2].Count == 0, stepsMax: 1000);
    }

    private sealed class Watch() : WatchRequest("key"u8.ToArray())
    {
        public WatchedState? State { get; private set; }

        public override void Done(in RegisterView state) => State = WatchedState.Of(state);

        public override void Fail(RegisterFailure failure) => Assert.Fail($"{failure}");
    }

    private sealed class LockHolder() : ComputeRequest(["key"u8.ToArray(), "other"u8.ToArray()])
    {
        public ulong NextVersion { get; private set; }

        public bool MayEnd { get; set; }

        public override IReadOnlyList<ChangeResult>? Compute(IReadOnlyList<RegisterView> states) => null;

        public override void Done() => Assert.True(MayEnd);

        public override void Fail(RegisterFailure failure) => Assert.Fail($"{failure}");

        internal override bool IsComputing(IReadOnlyList<RegisterView> states)
        {
            NextVersion = states[0].NextVersion;
            return !MayEnd;
        }
    }

    private sealed class Versions(params string[] keys)
        : ComputeRequest([.. keys.Select(static key => (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(key))])
    {
        public ulong First { get; private set; }

        public bool HasEnded { get; private set; }

        public override bool IsReadOnly => true;

        public override IReadOnlyList<ChangeResult>? Compute(IReadOnlyList<RegisterView> states)
        {
            First = states[0].Version;
            return null;
        }

        public override void Done() => HasEnded = true;

        public override void Fail(RegisterFailure failure) => Assert.Fail($"{failure}");
    }
}
