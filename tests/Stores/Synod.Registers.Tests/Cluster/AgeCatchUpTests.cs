using Synod.Paxos;
using Synod.Registers.Messages;

namespace Synod.Registers.Tests.Cluster;

/// <summary>A register ends in time and never early, although no member that saw its write has kept running.</summary>
[Trait("Category", "Slow")]
public sealed class AgeCatchUpTests
{
    private const int TimeToLive = 4000;

    /// <summary>The allowance for the drift of clocks, and the time of a few rounds.</summary>
    private const int Tolerance = 120;

    private static readonly RegisterOptions Options = new() { CatchUpEvery = TimeSpan.FromMinutes(10) };

    private TestCluster _cluster = new(3, Options, spares: 3);
    private Instant _written;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Rolling_restarts_keep_the_age(bool areClocksFast)
    {
        _cluster.FastClocks.UnionWith(areClocksFast ? [1, 2, 3] : []);
        Write();
        for (var deployment = 0; deployment < 4; deployment++)
        {
            Restart(1, 2, 3);
        }
        AssertEndsInTime(1);
    }

    [Fact]
    public void The_replacement_of_all_members_keeps_the_age()
    {
        Write();
        ReplaceAll();
        AssertEndsInTime(4);
    }

    [Fact]
    public void A_catch_up_brings_the_age()
    {
        _cluster.Network.Isolate(new NodeId(3));
        Write();
        _cluster.Network.Rejoin(new NodeId(3));
        _cluster.Pass(100);
        AssertOnlyCountSuffices(3);
    }

    /// <summary>Node 3 has asked for all its keys before it gets this one.</summary>
    [Fact]
    public void A_change_that_keeps_a_missed_time_to_live_brings_the_age()
    {
        _cluster.Pass(10);
        _cluster.Network.Passes = static (_, to, _) => to != new NodeId(3);
        Write();
        _cluster.Network.Passes = static (_, _, _) => true;
        _cluster.Change(3, "key", "append b");
        _cluster.Pass(100);
        AssertOnlyCountSuffices(3);
    }

    [Fact]
    public void A_node_whose_clock_has_stopped_takes_the_age()
    {
        Write();
        _cluster.Suspend(3, 1000, isNoticed: true);
        _cluster.Pass(100);
        AssertOnlyCountSuffices(3);
    }

    [Fact]
    public void The_only_member_with_the_age_is_asked_when_it_returns()
    {
        Write();
        Stop(2, 3);
        _cluster.Restart(2);
        _cluster.Restart(3);
        _cluster.Network.Isolate(new NodeId(1));
        _cluster.Pass(300);
        _cluster.Network.Rejoin(new NodeId(1));
        _cluster.Pass(100);
        AssertOnlyCountSuffices(3);
    }

    [Fact]
    public void Lost_questions_are_repeated()
    {
        Write();
        _cluster.Network.Passes = static (from, _, _) => from != new NodeId(3);
        Restart(3);
        _cluster.Network.Passes = static (_, _, _) => true;
        _cluster.Pass(300);
        AssertOnlyCountSuffices(3);
    }

    [Fact]
    public void The_delay_of_a_slow_answer_is_not_lost()
    {
        Write();
        Stop(3);
        _cluster.StalledDisks.UnionWith([1, 2]);
        _cluster.Restart(3);
        _cluster.Pass(190);
        _cluster.StalledDisks.Clear();
        _cluster.Pass(100);
        AssertOnlyCountSuffices(3);
    }

    [Fact]
    public void All_keys_of_several_batches_keep_their_age()
    {
        var changes = Enumerable.Range(0, 2500).Select(i => _cluster.Begin(1, $"key{i}", "ttl 2000 x")).ToList();
        _cluster.Run(() => changes.TrueForAll(static change => change.HasEnded));
        _cluster.Pass(1000);
        Restart(1, 2, 3);
        _cluster.Pass(2000 - 1000 - (3 * 250) + Tolerance);
        Assert.Empty(_cluster.Scan(1, "", 1000));
    }

    [Fact]
    public void A_restart_costs_at_most_twice_as_much_at_ten_times_the_size()
    {
        Assert.InRange(BytesAt(3000), 1, 2 * BytesAt(300));

        long BytesAt(int keys)
        {
            _cluster = new TestCluster(3, Options).Filled(keys, "ttl 100000 a");
            return _cluster.BytesOf(() => Restart(3));
        }
    }

    /// <summary>Runs grow with their age, so each answer has other borders and raises some counts.</summary>
    [Fact]
    public void A_link_that_stays_slow_carries_all_ages_only_twice()
    {
        for (var i = 0; i < 3000; i++)
        {
            _cluster.Begin(1, $"key{i}", "ttl 10000000 a");
            _cluster.Step();
            _cluster.Skip(i * i % 37);
        }
        _cluster.Pass(50);
        Stop(2, 3);
        _cluster.Skip(600_000);
        HashSet<ulong> tickets = [];
        _cluster.Network.Delay = static () => 500;
        _cluster.Network.Passes = (_, _, packet) =>
        {
            if (KindOf(packet) == MessageKind.Ages)
            {
                tickets.Add(BitConverter.ToUInt64(packet.Span[(RegisterPacketHeader.Length + 1)..]));
            }
            return true;
        };

        _cluster.Restart(3);
        _cluster.Pass(6000);

        Assert.Equal(2, tickets.Count);
    }

    [Fact]
    public void A_peer_gets_more_time_to_sort_more_ages()
    {
        Assert.True(PatienceAt(3000) > PatienceAt(1));

        TimeSpan PatienceAt(int keys)
        {
            _cluster = new TestCluster(3, Options).Filled(keys, "ttl 100000 a");
            List<Instant> answers = [];
            _cluster.Network.Passes = (from, _, packet) =>
            {
                answers.AddRange(from.Number == 1 && HasAge(packet) ? [_cluster.Now] : []);
                return !HasAge(packet);
            };
            Restart(3);
            _cluster.Run(() => answers.Count == 3);
            return answers[2] - answers[1];
        }
    }

    /// <summary>The register is older than each disk.</summary>
    [Fact]
    public void An_age_from_a_peer_survives_a_stop_of_all_nodes()
    {
        Write();
        ReplaceAll();
        Array.ForEach([4, 5, 6], _cluster.Kill);
        Array.ForEach([4, 5, 6], _cluster.Restart);
        AssertEndsInTime(4, later: 100);
    }

    [Fact]
    public void A_restored_register_keeps_its_remaining_time()
    {
        _cluster = new TestCluster(3, Options, restore: static files =>
        {
            files.Add("key"u8, new RegisterView("a"u8.ToArray(), 1, 0, TimeSpan.FromMilliseconds(TimeToLive)));
            files.Finish(10);
        });
        _written = _cluster.Now;
        _cluster.Pass(1000);
        Restart(1, 2, 3);
        Array.ForEach([1, 2, 3], _cluster.Kill);
        Array.ForEach([1, 2, 3], _cluster.Restart);
        AssertEndsInTime(1, later: 100);
    }

    [Fact]
    public void The_age_of_an_earlier_write_does_not_count()
    {
        Write();
        var held = new List<(NodeId From, byte[] Packet)>();
        _cluster.Network.Passes = (from, to, packet) =>
        {
            var isHeld = to == new NodeId(3) && HasAge(packet);
            held.AddRange(isHeld ? [(from, packet.ToArray())] : []);
            return !isHeld;
        };
        Restart(3);
        _written = _cluster.Now;
        _cluster.Change(3, "key", $"ttl {TimeToLive} b");
        Assert.NotEmpty(held);
        held.ForEach(late => _cluster.Network.Forge(late.From, new NodeId(3), late.Packet));
        AssertEndsInTime(3);
    }

    [Fact]
    public void A_lower_count_of_a_peer_changes_nothing()
    {
        Write();
        Array.ForEach([1, 2], node => _cluster.Suspend(node, 1000, isNoticed: false));
        _cluster.Network.Passes = static (from, _, packet) => from != new NodeId(3) || !HasAge(packet);
        _cluster.ChangeMembers(1, 2, 3); // Every node asks for all its keys.
        _cluster.CompleteChange();
        AssertEndsInTime(3);
    }

    /// <summary>Otherwise a restart could lower the count while a message still carries it.</summary>
    [Fact]
    public void A_count_leaves_only_after_it_is_durable()
    {
        Write();
        _cluster.StalledDisks.Add(1);
        var hasAnswered = false;
        _cluster.Network.Passes = (from, _, packet) =>
        {
            hasAnswered |= from == new NodeId(1) && HasAge(packet);
            return true;
        };
        Restart(3);
        Assert.False(hasAnswered);
        _cluster.StalledDisks.Clear();
        _cluster.Run(() => hasAnswered, stepsMax: 100);
    }

    [Fact]
    public void A_count_that_was_raised_on_a_full_disk_leaves_only_after_it_is_stored()
    {
        _cluster.Change(1, "key", "ttl 1000000 a");
        _cluster.FillDisk(1);
        while (_cluster[1].DiskTrouble?.Contains("segment", StringComparison.Ordinal) != true)
        {
            _cluster.Change(2, $"filler {_cluster.Now.Nanoseconds}", "big 10000");
            _cluster.Pass(2);
        }
        _cluster.Suspend(1, 1000, isNoticed: true);
        _cluster.Pass(100);
        var hasAnswered = false;
        _cluster.Network.Passes = (from, _, packet) =>
        {
            hasAnswered |= from == new NodeId(1) && HasAge(packet);
            return true;
        };
        Restart(3);
        Assert.False(hasAnswered);
        _cluster.FreeDisk(1);
        _cluster.Run(() => hasAnswered, stepsMax: 10_000);
    }

    [Fact]
    public void A_new_time_to_live_causes_no_question()
    {
        _cluster.Pass(10);
        var kinds = new List<MessageKind>();
        _cluster.Network.Passes = (_, _, packet) =>
        {
            kinds.Add(KindOf(packet));
            return true;
        };
        Write();
        Assert.Contains(MessageKind.Accepted, kinds);
        Assert.DoesNotContain(MessageKind.Age, kinds);
    }

    private static MessageKind KindOf(ReadOnlyMemory<byte> packet) =>
        (MessageKind)packet.Span[RegisterPacketHeader.Length];

    private static bool HasAge(ReadOnlyMemory<byte> packet) => KindOf(packet) is MessageKind.Age or MessageKind.Ages;

    private void Write()
    {
        _written = _cluster.Now;
        _cluster.Change(1, "key", $"ttl {TimeToLive} a");
        _cluster.Pass(500);
    }

    private void Stop(params int[] nodes)
    {
        Array.ForEach(nodes, _cluster.Kill);
        _cluster.Pass(200);
    }

    private void Restart(params int[] nodes)
    {
        foreach (var node in nodes)
        {
            Stop(node);
            _cluster.Restart(node);
            _cluster.Pass(50);
        }
    }

    private void ReplaceAll()
    {
        for (var leaver = 1; leaver <= 3; leaver++)
        {
            _cluster.ChangeMembers(leaver + 1, leaver + 2, leaver + 3);
            _cluster.CompleteChange();
            _cluster.Kill(leaver);
        }
        _cluster.Pass(50);
    }

    /// <summary>The other nodes lose a part of their counts, and get no age from this one.</summary>
    private void AssertOnlyCountSuffices(int node)
    {
        _cluster.Network.Passes = static (_, _, packet) => !HasAge(packet);
        Array.ForEach([.. Enumerable.Range(1, 3).Except([node])], other => _cluster.Suspend(other, 500, false));
        AssertEndsInTime(node);
    }

    /// <summary>The read asks for no age, so it cannot set the time to live again.</summary>
    private void AssertEndsInTime(int node, int later = 0)
    {
        Assert.True(_cluster.Now - _written < TimeSpan.FromMilliseconds(TimeToLive), "the test has taken too long");
        _cluster.Run(() => !Exists(node), stepsMax: TimeToLive);
        Assert.InRange((_cluster.Now - _written).TotalMilliseconds, TimeToLive, TimeToLive + Tolerance + later);
        Assert.Empty(_cluster.Network.Refusals);
    }

    private bool Exists(int node)
    {
        var read = new TestRead("key", readsTimeToLive: false);
        _cluster[node].Submit(read);
        _cluster.Run(() => read.HasEnded);
        Assert.Null(read.Failure);
        return read.Text is not null;
    }
}
