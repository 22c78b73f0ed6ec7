using Synod.Contracts.Messages;
using Synod.Engine.Lifecycle;
using Synod.Engine.Requests;
using Synod.Engine.Values;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Requests;
using Synod.KeyValue.Watches;
using Synod.Paxos;
using Synod.Storage.Values;
using static Synod.Engine.Tests.Values.FiledCluster;
using static Synod.Engine.Tests.Values.FiledNode;

namespace Synod.Engine.Tests.Values;

/// <summary>A member fetches a damaged value from a peer, while it serves and votes.</summary>
[Trait("Category", "Slow")]
public sealed class ValueRepairTests
{
    private const int Marker = 1000;

    private static readonly TimeSpan Moment = TimeSpan.FromSeconds(3);

    [Fact]
    public void A_read_of_a_damaged_value_fails_until_a_peer_has_sent_it()
    {
        var cluster = new FiledCluster { LosesValues = true };
        cluster.Rot(1, key: 0);
        cluster.Kill(2); // Each write needs the vote of the damaged member.

        Assert.Equal(Failure.ValueDamaged, cluster.Get(1, 0).Failure);
        Assert.Equal(ValueOf(1), cluster.Get(1, 1).Value);
        cluster.Pass(Moment);
        cluster.Put(1, Marker, [1]);

        cluster.LosesValues = false;
        Assert.Equal(ValueOf(0), cluster.GetRepaired(1, 0));
    }

    [Fact]
    public void The_check_of_files_repairs_damage_on_all_members_and_idle_members_store_the_values_again()
    {
        var cluster = new FiledCluster();
        int[][] keys = [[0, 1], [1, 2], [2, 0]]; // Each value has one sound copy.
        var files = keys.Select((own, node) => own.Select(key => cluster.Rot(node, key)).ToList()).ToList();

        cluster.RunUntil(
            "the damaged files are deleted",
            () => !files.Where((names, node) => names.Intersect(cluster[node].ValueDisk.List()).Any()).Any());

        cluster.LosesValues = true;
        cluster.Start(0);
        cluster.AssertEqualStores();
        Assert.Equal(ValueOf(0), cluster.Get(0, 0).Value);
    }

    [Fact]
    public void Further_values_come_from_the_peer_that_has_answered()
    {
        const int Damaged = 10;
        var cluster = new FiledCluster { LosesValues = true };
        var keys = Enumerable.Range(0, Damaged).ToList();
        keys.ForEach(key => cluster.Rot(1, key));
        keys.ForEach(key => Assert.Equal(Failure.ValueDamaged, cluster.Get(1, key).Failure));
        var before = cluster.ValuePackets;

        cluster.LosesValues = false;
        keys.ForEach(key => Assert.Equal(ValueOf(key), cluster.GetRepaired(1, key)));

        Assert.InRange(cluster.ValuePackets - before, 2 * Damaged, (2 * Damaged) + 2);
    }

    [Fact]
    public void A_value_without_a_sound_copy_delays_no_other_and_can_be_overwritten()
    {
        var cluster = new FiledCluster();
        Array.ForEach([0, 1, 2], node => cluster.Rot(node, key: 0));
        cluster.Rot(1, key: 1);

        Assert.Equal(Failure.ValueDamaged, cluster.Get(1, 1).Failure);
        Assert.Equal(Failure.ValueDamaged, cluster.Get(1, 0).Failure);
        Assert.Equal(ValueOf(1), cluster.GetRepaired(1, 1));
        Assert.Equal(Failure.ValueDamaged, cluster.Get(1, 0).Failure);
        cluster.Put(1, 0, [1]);
        Assert.Equal([1], cluster.Get(1, 0).Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_command_that_needs_a_damaged_value_waits_and_is_applied_once(bool keepsValue)
    {
        var cluster = new FiledCluster { LosesValues = true };
        cluster.Rot(1, key: 0);
        var write = Needing(0, keepsValue);
        cluster[1].Node.Submit(write);

        cluster.Pass(Moment);
        Assert.Equal([1], cluster.Get(0, Marker).Value);
        Assert.Equal((null, null), cluster.Get(1, Marker));
        Assert.Equal(0, write.Ended.Count);

        cluster.LosesValues = false;
        cluster.RunUntil("the command ends", () => write.Ended.Count > 0);
        Assert.Null(write.Ended.Failure);
        cluster.AssertEqualStores();
    }

    [Fact]
    public void An_interrupted_command_of_a_client_session_keeps_its_outcome_for_a_retry()
    {
        var cluster = new FiledCluster();
        var opening = new SessionOpening();
        cluster[1].Node.Submit(opening);
        cluster.RunUntil("the session is open", () => opening.Session != 0);
        cluster.Rot(1, key: 0);

        for (var attempt = 0; attempt < 2; attempt++)
        {
            var write = new RecordedWrite(Needing(0).Command.ToArray()) { Client = new(opening.Session, 1) };
            Assert.Null(cluster.Run(1, write));
        }

        Assert.Equal(Keys + 2, cluster[1].Node.State.Store.CurrentRevision);
        cluster.AssertEqualStores();
    }

    [Theory]
    [InlineData("put")]
    [InlineData("delete")]
    [InlineData("range")]
    [InlineData("sorted range")]
    public void A_command_whose_answer_needs_a_damaged_value_has_its_whole_effect(string operation)
    {
        var cluster = new FiledCluster();
        cluster.Rot(1, key: 0);

        var failure = cluster.Run(1, Command(writer =>
        {
            writer.Txn(new TxnShape(0, 2, 0));
            if (operation == "put")
            {
                writer.Put(new PutOperation { Key = Key(0), Value = [1], WantPrevious = true });
            }
            else if (operation == "delete")
            {
                writer.DeleteRange(new DeleteOperation { Key = Key(0), WantPrevious = true });
            }
            else
            {
                var target = operation == "range" ? SortTarget.Key : SortTarget.Value;
                writer.Range(new RangeQuery
                {
                    Key = Key(0),
                    RangeEnd = Key(3),
                    SortTarget = target,
                    SortOrder = SortOrder.Ascending,
                });
            }

            writer.Put(new PutOperation { Key = Key(Marker), Value = [1] });
        }));

        Assert.Equal(Failure.AnswerFailed, failure);
        Assert.Equal([1], cluster.Get(1, Marker).Value);
        cluster.AssertEqualStores();
    }

    [Fact]
    public void A_start_whose_journal_needs_a_damaged_value_votes_and_shows_no_older_state()
    {
        var cluster = new FiledCluster { LosesValues = true };
        Assert.Null(cluster.Run(1, Needing(0)));
        cluster.Put(1, Marker + 1, [2]);
        cluster.Put(1, Marker + 2, [3]);
        cluster.Rot(1, key: 0);
        cluster.Kill(2);

        cluster.Start(1);
        cluster.Pass(Moment);
        Assert.Equal(Failure.ValueDamaged, cluster.Get(1, Marker).Failure);
        cluster.Put(0, Marker + 3, [4]);

        cluster.LosesValues = false;
        Assert.Equal([2], cluster.GetRepaired(1, Marker + 1));
        cluster.AssertEqualStores();
    }

    [Theory]
    [InlineData(65536, false)]
    [InlineData(65536, true)]
    [InlineData(8, false)] // The member has stopped taking decrees.
    public void A_snapshot_replaces_a_value_that_the_peers_have_compacted(int unappliedMax, bool leads)
    {
        var cluster = new FiledCluster(options => options with { UnappliedSlotsMax = unappliedMax });
        var (damaged, healthy) = ((cluster.Leader + (leads ? 0 : 1)) % 3, (cluster.Leader + 2) % 3);
        cluster.LosesValues = true;
        cluster.Rot(damaged, key: 0);
        Assert.Null(cluster.Run(healthy, Needing(0)));
        for (var round = 0; round < 20; round++)
        {
            cluster.Put(healthy, 0, [2]);
        }

        var revision = cluster[healthy].Node.State.Store.CurrentRevision;
        Assert.Null(cluster.Run(healthy, Command(writer => writer.Compact(revision))));
        cluster.Pass(Moment);

        cluster.LosesValues = false;
        cluster.RunUntil("the member goes on", () => cluster[damaged].Node.State.Store.CurrentRevision == revision);
        cluster.AssertEqualStores();
        Assert.Equal(1, cluster[damaged].Node.Snapshots!.Received);
        cluster.Start(damaged);
        cluster.AssertEqualStores();
    }

    [Fact]
    public void Another_member_leads_while_the_leader_waits_for_a_value()
    {
        var cluster = new FiledCluster { LosesValues = true };
        var damaged = cluster.Leader;
        cluster.Rot(damaged, key: 0);

        Assert.Null(cluster.Run((damaged + 1) % 3, Needing(0)));

        cluster.RunUntil("another member leads", () => cluster.Leader >= 0 && cluster.Leader != damaged);
        cluster.Kill(3 - damaged - cluster.Leader);
        cluster.Put(cluster.Leader, Marker + 1, [1]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_watch_ends_before_a_damaged_value_and_a_new_one_gets_it(bool isPrevious)
    {
        var cluster = new FiledCluster();
        cluster.Rot(1, key: 0);
        var from = isPrevious ? cluster[1].Node.State.Store.CurrentRevision + 1 : 1;
        var (cut, other) = (Watch(), Watch());
        var sibling = new ValueWatcher(cut.Stream, from);
        cluster[1].KeyValue.Watches!.Add(sibling, cluster[1].Node.State.Store);

        cluster.Put(1, 0, [1]);
        cluster[1].KeyValue.Watches!.AskProgress(cut.Stream, cluster[1].Node.State.Store);
        cluster.Pass(Moment);

        Assert.All([cut, sibling, other], static w => Assert.Equal((WatchEnding.Stopped, 0), (w.Ended, w.Sent)));
        Assert.Empty(((RecordingStream)cut.Stream).ProgressHeard);
        var next = Watch();
        cluster.RunUntil("the events come", () => next.Sent > 0);
        Assert.Equal(ValueOf(0), next.Values[0]);

        ValueWatcher Watch()
        {
            var watcher = new ValueWatcher(new RecordingStream(), from);
            cluster[1].KeyValue.Watches!.Add(watcher, cluster[1].Node.State.Store);
            return watcher;
        }
    }

    [Fact]
    public void A_download_of_a_snapshot_fails_at_a_damaged_value_and_the_next_one_succeeds()
    {
        var cluster = new FiledCluster();
        cluster.Rot(1, key: 0);

        Assert.Equal(Failure.ValueDamaged, Download());
        cluster.Pass(Moment);
        Assert.Null(Download());

        Failure? Download()
        {
            var reader = new SnapshotReader();
            cluster[1].KeyValue.Submit(reader);
            cluster.RunUntil("the download ends", () => reader.Ended.Count > 0);
            return reader.Ended.Failure;
        }
    }

    [Fact]
    public void A_member_that_is_behind_gets_the_snapshot_of_a_peer_with_a_damaged_value()
    {
        var cluster = new FiledCluster();
        cluster.Kill(2);
        cluster.Pass(Moment);
        for (var key = Marker; key < Marker + Keys; key++)
        {
            cluster.Put(0, key, ValueOf(key));
        }

        cluster.Rot(0, Marker);
        cluster.Rot(1, Marker + 1);
        cluster.Start(2);

        cluster.RunUntil("a snapshot is installed", () => cluster[2].Node.State.Store.KeyCount == 2 * Keys);
        Assert.Equal(1, cluster[2].Node.Snapshots!.Received);
        Assert.Equal(ValueOf(Marker), cluster.Get(2, Marker).Value);
        Assert.Equal(ValueOf(Marker + 1), cluster.Get(2, Marker + 1).Value);
    }

    [Fact]
    public void A_member_that_is_behind_costs_no_stream_of_snapshots_while_a_value_has_no_sound_copy()
    {
        var cluster = new FiledCluster();
        cluster.Kill(2);
        cluster.Pass(Moment);
        for (var key = Marker; key < Marker + Keys; key++)
        {
            cluster.Put(0, key, ValueOf(key));
        }

        Array.ForEach([0, 1], node => cluster.Rot(node, Marker));
        cluster.Start(2);
        WriteFor(seconds: 15);
        var taken = Taken();
        WriteFor(seconds: 15);

        Assert.InRange(Taken() - taken, 0, 2);
        Assert.All([0, 1], node => Assert.NotEqual(Slot.Zero, cluster[node].Node.Snapshots!.Newest.Slot));
        cluster.Put(0, Marker, [1]);
        cluster.Put(0, Marker, [2]); // A compaction keeps the previous value of its own revision.
        var revision = cluster[0].Node.State.Store.CurrentRevision;
        Assert.Null(cluster.Run(0, Command(writer => writer.Compact(revision))));
        cluster.AssertEqualStores();

        long Taken() => cluster[0].Node.Snapshots!.Taken + cluster[1].Node.Snapshots!.Taken;

        void WriteFor(int seconds)
        {
            for (var write = 0; write < 2 * seconds; write++)
            {
                cluster.Put(0, Keys, [1]);
                cluster.Pass(TimeSpan.FromMilliseconds(500));
            }
        }
    }

    /// <summary>A snapshot names only the files that are older than itself, and reads the others.</summary>
    [Fact]
    public void A_snapshot_that_meets_damage_is_followed_by_one_from_which_the_member_starts()
    {
        var cluster = new FiledCluster { LosesValues = true };
        var (disk, files) = (cluster[1].ValueDisk, cluster[1].Node.Snapshots!);
        var (seen, taken) = (disk.List().ToHashSet(), files.Taken);

        for (var key = 0; key < Keys; key++)
        {
            cluster[0].Node.Submit(
                Command(writer => writer.Put(new PutOperation { Key = Key(key), Value = ValueOf(Marker + key) })));
            cluster.Pass(TimeSpan.FromMilliseconds(key % 2));
            foreach (var name in disk.List().Where(seen.Add))
            {
                if (name.StartsWith("values-0", StringComparison.Ordinal) && !Path.HasExtension(name))
                {
                    for (var at = 0; at < disk.LengthOf(name); at += ValueBytes)
                    {
                        disk.Rot(name, at);
                    }
                }
            }
        }

        cluster.Pass(Moment);
        Assert.True(files.Taken > taken);
        cluster.LosesValues = false;
        cluster.Start(1);
        Assert.All(Enumerable.Range(0, Keys), key => Assert.Equal(ValueOf(Marker + key), cluster.GetRepaired(1, key)));
    }

    [Fact]
    public void A_member_is_not_ready_while_it_waits_for_a_value()
    {
        var cluster = new FiledCluster { LosesValues = true };
        var copy = new LogCopy(StoreName.Keys, cluster[1].Node);
        cluster.RunUntil("the member is ready", () => copy.Check().Condition == StoreCondition.Ready);
        cluster.Rot(1, key: 0);

        Assert.Null(cluster.Run(0, Needing(0)));
        cluster.Pass(Moment);

        Assert.Equal(StoreCondition.Unavailable, copy.Check().Condition);
        cluster.LosesValues = false;
        cluster.RunUntil("the member is ready again", () => copy.Check().Condition == StoreCondition.Ready);
    }

    [Fact]
    public void A_watch_ends_while_its_member_waits_for_a_value()
    {
        var cluster = new FiledCluster { LosesValues = true };
        var store = cluster[1].Node.State.Store;
        var watcher = new ValueWatcher(new RecordingStream(), store.CurrentRevision + 1);
        cluster[1].KeyValue.Watches!.Add(watcher, store);
        cluster.Rot(1, key: 1);

        Assert.Null(cluster.Run(0, Needing(1)));
        cluster.Pass(Moment);

        Assert.Equal(WatchEnding.Stopped, watcher.Ended);
    }

    [Fact]
    public void A_value_comes_in_pieces_and_wrong_bytes_are_not_taken()
    {
        var bytes = ValueOf(0);
        var value = new DamagedValue(new ValueName(Key(0), 2, bytes.Length, Crc32C.Of(bytes)), default, "");

        Assert.Null(value.Add(new byte[600]));
        Assert.Null(value.Add(bytes.AsSpan(value.Received)));
        Assert.Equal(0, value.Received);
        Assert.Null(value.Add(bytes.AsSpan(0, 600)));
        Assert.Equal(bytes, value.Add(bytes.AsSpan(value.Received)));
    }

    [Theory]
    [InlineData(10, 4, 6, true)]
    [InlineData(10, 4, 7, false)]
    [InlineData(10, 10, 0, false)]
    [InlineData(10, -1, 0, false)]
    [InlineData(-1, 0, 0, false)]
    public void A_piece_must_lie_within_its_value(int length, int offset, int pieceBytes, bool isSound)
    {
        var writer = new ByteWriter();
        new ValuePacket(new ValueName(Key(0), 2, length, 0), offset, new byte[pieceBytes], Slot.Zero).Write(writer, 1);

        Assert.Equal(isSound, ValuePacket.TryRead(writer.Memory, 1, out _));
    }

    /// <summary>A transaction that puts the marker, and whose effect depends on the value of a key.</summary>
    private static RecordedWrite Needing(int key, bool keepsValue = false) => Command(writer =>
    {
        writer.Txn(keepsValue ? new TxnShape(0, 2, 0) : new TxnShape(1, 1, 0));
        if (!keepsValue)
        {
            writer.Compare(new Comparison { Key = Key(key), Target = ComparisonTarget.Value, Value = ValueOf(key) });
        }

        writer.Put(new PutOperation { Key = Key(Marker), Value = [1] });
        if (keepsValue)
        {
            writer.Put(new PutOperation { Key = Key(key), KeepValue = true });
        }
    });

    private sealed class SessionOpening : OpenClientSessionRequest
    {
        public ulong Session { get; private set; }

        public override void Opened(ulong session) => Session = session;

        public override void Fail(Failure failure) => Assert.Fail($"{failure}");
    }

    private sealed class SnapshotReader : SnapshotStream
    {
        public Endings Ended { get; } = new();

        public override bool HasRoom => true;

        public override bool IsAbandoned => false;

        public override void Begin(long revision) => Assert.Equal(0, Ended.Count);

        public override void Take(ReadOnlyMemory<byte> bytes, long remaining)
        {
            if (remaining == 0)
            {
                Ended.Add(null);
            }
        }

        public override void Fail(Failure failure) => Ended.Add(failure);
    }
}
