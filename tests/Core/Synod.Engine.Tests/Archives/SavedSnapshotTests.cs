using System.Buffers;
using System.Text;
using Synod.Engine.Apply;
using Synod.Engine.Snapshots;
using Synod.KeyValue;
using Synod.KeyValue.Archives;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Snapshots;
using Synod.Paxos;
using Synod.Storage.Bolt;

namespace Synod.Engine.Tests;

/// <summary>Saved snapshots in both formats: what comes out is what went in, and bad bytes are refused.</summary>
public sealed class SavedSnapshotTests
{
    private static readonly NodeOptions s_options = new()
    {
        Self = new NodeId(1),
        ClusterId = 99,
        Identity = default,
        Members = [new InitialMember(new NodeId(1), "m1", ["http://there"])],
    };

    [Fact]
    public void Both_formats_give_the_same_keys_leases_and_revisions_back()
    {
        var leases = 0;
        for (var seed = 0; seed < 30; seed++)
        {
            var state = Applied(seed, 300);
            var chunks = new SnapshotArchive();
            var cursor = state.OpenCursor(77, new Configuration(1, [new NodeId(1)], QuorumSystem.Majority(1)));
            while (!cursor.IsAtEnd)
            {
                chunks.Take(cursor.Next(512));
            }
            chunks.Take([0, 0, 0]); // As an earlier version padded its files.
            Assert.Null(chunks.End());
            var fromEtcd = Read(Write(state)).State;
            foreach (var saved in (RestorableState[])[chunks.State(), fromEtcd])
            {
                Assert.Equal(state.AppliedUpTo, saved.Slot);
                Assert.Equal((state.Store.CurrentRevision, state.Store.LeaseCount), (saved.Revision, saved.Leases));
                var restored = new StateInstaller(new OrderedStore());
                saved.Restore(s_options, 0, (bytes, _) => restored.Take(bytes.Span));
                restored.End();
                Assert.Null(restored.Error);
                Assert.Equal(Keys(state.Store), Keys((OrderedStore)restored.Machine!));
                leases += ((OrderedStore)restored.Machine!).LeaseCount;
            }
        }
        Assert.True(leases > 100);
    }

    /// <summary>
    /// What the old cluster recorded of a lease says nothing of renewals after the snapshot was taken.
    /// </summary>
    [Fact]
    public void Leases_of_a_restored_cluster_begin_with_their_full_time()
    {
        var state = new ReplicatedState(0, new OrderedStore());
        var leader = new Ballot(1, new NodeId(1), 1);
        Run(state, writer => writer.LeaseLeader(leader));
        Run(state, static writer => writer.LeaseGrant(new LeaseGrant { Id = 7, TtlSeconds = 60 }));
        Run(state, writer => writer.LeaseCheckpoint(leader, Slot.Zero, [new LeaseTimeLeft(7, 5_000_000)]));
        var saved = new SnapshotArchive();
        var cursor = state.OpenCursor(77, new Configuration(1, [new NodeId(1)], QuorumSystem.Majority(1)));
        while (!cursor.IsAtEnd)
        {
            saved.Take(cursor.Next(512));
        }
        Assert.Null(saved.End());
        var restored = new StateInstaller(new OrderedStore());
        saved.State().Restore(s_options, 0, (bytes, _) => restored.Take(bytes.Span));
        restored.End();
        ((OrderedStore)restored.Machine!).LeaseSchedule.Restart();
        Assert.Equal(60, ((OrderedStore)restored.Machine!).LeaseSchedule.Find(7).SecondsLeft(TimeSpan.Zero));
    }

    [Fact]
    public void States_of_different_contents_have_different_sums_so_that_members_notice()
    {
        var sums = Enumerable.Range(0, 20).Select(seed =>
        {
            var restored = new StateInstaller(new OrderedStore());
            Read(Write(Applied(seed, 50))).State.Restore(s_options, 0, (bytes, _) => restored.Take(bytes.Span));
            return restored.Header!.EffectSum;
        });
        Assert.Equal(20, sums.Distinct().Count());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Whatever_bytes_of_an_etcd_snapshot_are_wrong_it_is_refused_or_gives_a_whole_state()
    {
        byte[][] files = [.. Enumerable.Range(0, 10).Select(seed => Write(Applied(seed, 100)))];
        var refused = 0;
        for (var seed = 0; seed < 3000; seed++)
        {
            var random = new Random(seed);
            byte[] bytes = [.. files[seed % files.Length]];
            for (var changes = random.Next(1, 4); changes > 0; changes--)
            {
                // Behind the meta pages, whose checksum finds every change.
                bytes[random.Next(3 * 4096, bytes.Length)] = (byte)(random.Next(2) * random.Next(256));
            }
            try
            {
                var state = Read(bytes).State;
                var restored = new StateInstaller(new OrderedStore());
                state.Restore(s_options, 0, (piece, _) => restored.Take(piece.Span));
                restored.End();
                Assert.Null(restored.Error);
            }
            catch (BoltDamageException)
            {
                refused++;
            }
        }
        Assert.InRange(refused, 100, 2999);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_value_that_is_too_long_for_Synod_is_named_with_its_length()
    {
        var value = new byte[StoreImport.ValueBytesMax + 1];
        var extent = Long(new BoltWriter());
        var writer = new BoltWriter(extent);
        Long(writer);
        var error = Assert.Throws<BoltDamageException>(() => Read(writer.Take()));
        Assert.Contains($"has {value.Length} bytes", error.Message, StringComparison.Ordinal);

        BoltExtent Long(BoltWriter writer)
        {
            writer.BeginBucket("key");
            var into = writer.Add(
                new EtcdRevision(2, 0).Write(new byte[EtcdRevision.DeleteBytes]), ProtobufSpan.Measure(
                    "k"u8) + ProtobufSpan.Measure(value));
            if (!writer.IsMeasuring)
            {
                ProtobufSpan.Write(ProtobufSpan.Write(into, (1 << 3) | 2, "k"u8), (5 << 3) | 2, value);
            }
            writer.EndBucket();
            writer.BeginBucket("meta");
            writer.EndBucket();
            return writer.End();
        }
    }

    [Theory]
    [InlineData(long.MaxValue, 1, "it contains an invalid revision")]
    [InlineData(2, long.MaxValue, "the key at revision 2 contradicts earlier revisions")]
    public void Numbers_that_leave_no_room_for_further_writes_are_refused(long revision, long version, string why)
    {
        var extent = WriteAll(new BoltWriter());
        var writer = new BoltWriter(extent);
        WriteAll(writer);
        Assert.Equal(why, Assert.Throws<BoltDamageException>(() => Read(writer.Take())).Message);

        BoltExtent WriteAll(BoltWriter writer)
        {
            writer.BeginBucket("key");
            var into = writer.Add(
                new EtcdRevision(revision, 0).Write(new byte[EtcdRevision.DeleteBytes]),
                ProtobufSpan.Measure("k"u8) + (2 * ProtobufSpan.Measure(revision)) + ProtobufSpan.Measure(version));
            if (!writer.IsMeasuring)
            {
                into = ProtobufSpan.Write(into, (1 << 3) | 2, "k"u8);
                into = ProtobufSpan.Write(ProtobufSpan.Write(into, 2 << 3, revision), 3 << 3, revision);
                ProtobufSpan.Write(into, 4 << 3, version);
            }
            writer.EndBucket();
            writer.BeginBucket("meta");
            writer.EndBucket();
            return writer.End();
        }
    }

    [Fact]
    public void A_bbolt_file_of_another_product_is_named_as_such()
    {
        var extent = Other(new BoltWriter());
        var writer = new BoltWriter(extent);
        Other(writer);
        var error = Assert.Throws<BoltDamageException>(() => Read(writer.Take()));
        Assert.Contains("not from etcd", error.Message, StringComparison.Ordinal);

        static BoltExtent Other(BoltWriter writer)
        {
            writer.BeginBucket("raft");
            writer.EndBucket();
            return writer.End();
        }
    }

    private static ReplicatedState Applied(int seed, int decrees)
    {
        var driver = new StateDriver(seed);
        var state = new ReplicatedState(0, new OrderedStore());
        foreach (var lease in (long[])[-9, 3, 1L << 62])
        {
            Run(state, writer => writer.LeaseGrant(new LeaseGrant { Id = lease, TtlSeconds = 60 }));
            Run(state, writer => writer.Put(new PutOperation { Key = BitConverter.GetBytes(lease), Lease = lease }));
        }
        for (var i = 0; i < decrees; i++)
        {
            state.Apply(driver.Next(), static _ => false);
        }
        return state;
    }

    private static void Run(ReplicatedState state, Action<CommandWriter> write)
    {
        var command = new ArrayBufferWriter<byte>();
        var writer = new CommandWriter(command);
        writer.Begin();
        write(writer);
        state.Store.Apply(Slot.Zero, command.WrittenSpan, wantOutcome: false);
    }

    private static byte[] Write(ReplicatedState state)
    {
        var cursor = new EtcdSnapshotCursor(state.Store, state.AppliedUpTo);
        var bytes = new List<byte>();
        while (!cursor.IsAtEnd)
        {
            bytes.AddRange(cursor.Next(512));
        }
        Assert.Equal(0, cursor.Remaining);
        return [.. bytes];
    }

    private static EtcdSnapshotReader Read(byte[] bytes) => new(new BoltFile(
        (offset, into) => bytes.AsSpan((int)offset, into.Length).CopyTo(into), bytes.Length));

    private static string Keys(OrderedStore store)
    {
        var sink = new Sink(new StringBuilder());
        store.Range(new RangeQuery { Key = [0], RangeEnd = [0] }, ref sink);
        return sink.Text.ToString();
    }

    private readonly struct Sink(StringBuilder text) : IKeyValueSink
    {
        public StringBuilder Text => text;

        public void Take(in KeyValueView pair) => text.AppendLine(
            $"{Convert.ToHexString(pair.Key)}={Convert.ToHexString(pair.Value)} {pair.CreateRevision} {pair.ModRevision} {pair.Version} {pair.Lease}");
    }
}
