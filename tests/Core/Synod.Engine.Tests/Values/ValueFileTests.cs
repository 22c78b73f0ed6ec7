using System.Buffers;
using Synod.Engine.Log;
using Synod.Engine.Requests;
using Synod.Engine.Snapshots;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Reads;
using Synod.KeyValue.Values;
using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Recovery;
using Synod.Storage.Snapshots;
using Synod.Storage.Values;
using static Synod.Engine.Tests.Values.FiledNode;

namespace Synod.Engine.Tests.Values;

/// <summary>A store with values in files answers like one in memory, and needs bounded memory and disk.</summary>
[Trait("Category", "Slow")]
public sealed class ValueFileTests
{
    private static readonly byte[] All = [0];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Random_commands_and_restarts_give_the_outcomes_of_a_store_in_memory(int seed)
    {
        var (node, random, values) = (new FiledNode(), new Random(seed), new Dictionary<int, byte[]>());
        for (var step = 0; step < 1500; step++)
        {
            var key = random.Next(150);
            var known = values.GetValueOrDefault(key, []);
            switch (random.Next(100))
            {
                case < 55:
                    var value = values[key] = node.NewValue(random.Next(20) == 0 ? 30_000 : random.Next(2000));
                    node.Run(w => w.Put(new PutOperation { Key = Key(key), Value = value, WantPrevious = true }));
                    break;
                case < 65:
                    node.Run(w => w.Put(new PutOperation { Key = Key(key), KeepValue = true, WantPrevious = true }));
                    break;
                case < 80:
                    node.Run(w =>
                    {
                        w.Txn(new TxnShape(1, 1, 1));
                        w.Compare(new Comparison { Key = Key(key), Target = ComparisonTarget.Value, Value = known });
                        w.DeleteRange(new DeleteOperation { Key = Key(key), WantPrevious = true });
                        w.Range(new RangeQuery { Key = Key(key), RangeEnd = All, Limit = 3 });
                    });
                    break;
                case < 90:
                    var past = Math.Max(node.Model.CompactedRevision, node.Model.CurrentRevision - random.Next(200));
                    node.Run(w =>
                    {
                        w.Txn(new TxnShape(0, 1, 0));
                        w.Range(new RangeQuery
                        {
                            Key = Key(key),
                            RangeEnd = Key(key + 20),
                            Revision = past,
                            SortTarget = SortTarget.Value,
                        });
                    });
                    break;
                case < 93:
                    node.Run(w => w.Compact(node.Model.CurrentRevision - random.Next(100)));
                    break;
                case < 95:
                    node.Restart();
                    node.AssertEqualsModel();
                    break;
                default:
                    node.Idle(3);
                    break;
            }
        }

        node.AssertEqualsModel();
        Assert.Equal(HashOf(node.Model), HashOf(node.Store));
        Assert.True(node.Store.Size.UsedFileBytes > 2 * MemoryBytes);
    }

    [Fact]
    public void Memory_and_snapshots_hold_only_the_places_of_values()
    {
        var node = new FiledNode();
        node.Fill(0, 1000);
        node.Restart();

        node.AssertEqualsModel();
        Assert.InRange(node.Store.Size.UsedBytes, 0, 150 * ValueBytes);
        Assert.Equal(2, node.Snapshots.Count);
        Assert.All(node.Snapshots, name => Assert.InRange(node.Disk.LengthOf(name), 0, 100 * ValueBytes));
        Assert.Equal(node.Model.HistoryBytes, node.Store.HistoryBytes);
    }

    [Fact]
    public void A_small_store_gets_no_files()
    {
        var node = new FiledNode();
        node.Fill(0, (MemoryBytes / ValueBytes) - 1);
        node.Idle(3);
        Assert.Empty(node.Files);

        node.Fill(100, 5);
        node.Idle(1);
        Assert.NotEmpty(node.Files);
    }

    [Fact]
    public void A_start_that_is_refused_deletes_no_values()
    {
        var node = new FiledNode();
        node.Fill(0, 1000);
        var (before, files, snapshots) = (node.Disk.Copy(), node.Files, node.Snapshots);
        snapshots.ForEach(node.Disk.Lose); // A copy of the directory is incomplete.

        Assert.Throws<JournalRefusedException>(node.Restart);

        Assert.Equal(files, node.Files);
        foreach (var name in snapshots)
        {
            var bytes = new byte[before.LengthOf(name)];
            before.Read(name, 0, bytes);
            node.Disk.OtherHandle().Submit(new DiskRequest(1, DiskOperation.ReplaceWhole, name, 0, bytes, 0));
        }

        node.Restart();
        node.AssertEqualsModel();
    }

    [Fact]
    public void A_compaction_for_the_memory_frees_memory_and_not_only_files()
    {
        const int Quota = 150_000;
        var node = new FiledNode(static o => o with { StoreBytesMax = Quota, Compaction = new() });
        while (node.Store.CompactedRevision < 0)
        {
            node.Fill(0, 1);
        }

        // It must free an eighth of the quota, and a version takes less than 100 bytes of memory.
        Assert.InRange(node.Store.CompactedRevision, Quota / 8 / 100, node.Store.CurrentRevision / 2);
    }

    [Theory]
    [InlineData(80, 0, 100)] // As in a store without files.
    [InlineData(80, 120, 250)]
    [InlineData(10, 790, 1000)]
    [InlineData(0, 0, 100)]
    public void The_quota_that_clients_see_is_as_full_as_the_fuller_one(long memory, long files, long expected) =>
        Assert.Equal(expected, new StoreSize(memory, memory, 0) { UsedFileBytes = files }.QuotaOf(100, 1000));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_value_is_read_once_for_all_its_pieces_and_damage_ends_them_before_the_last(bool isDamaged)
    {
        const int Piece = 1000;
        var node = new FiledNode();
        byte[][] values = [.. Enumerable.Range(0, 4).Select(_ => node.NewValue(30 * Piece))];
        List<uint> versions = [];
        for (var key = 0; key < values.Length; key++)
        {
            node.Put(key, values[key]);
            node.Touch();
        }

        var sink = new Numbers(versions);
        node.Store.Range(new RangeQuery { Key = Key(0), RangeEnd = Key(values.Length) }, ref sink);
        var (copies, sums) = (Array.ConvertAll(values, value => new byte[value.Length]), new uint[values.Length]);
        var before = node.Disk.BytesRead;
        if (isDamaged)
        {
            node.Disk.Rot(node.Files[0], 5);
        }

        for (var at = 0; at < 29 * Piece; at += Piece)
        {
            CopyPieces(at);
        }

        if (isDamaged)
        {
            Assert.False(Assert.Throws<DamagedValueException>(() => CopyPieces(29 * Piece)).IsTemporary);
            return;
        }

        CopyPieces(29 * Piece);
        Assert.Equal(values, copies);
        Assert.Equal(values.Sum(static value => value.Length), node.Disk.BytesRead - before);

        void CopyPieces(int at)
        {
            for (var key = 0; key < values.Length; key++)
            {
                node.Store.KeyOf(versions[key], false).CopyValue(at, copies[key].AsSpan(at, Piece), ref sums[key]);
            }
        }
    }

    [Fact]
    public void Snapshots_with_all_values_are_migrated_and_then_deleted()
    {
        var node = new FiledNode(
            static options => options with { Snapshots = options.Snapshots with { EveryDecrees = 250 } },
            hasValueFiles: false);
        node.Fill(0, 800);
        node.Idle(10);
        Assert.Empty(node.Files);
        Assert.True(node.Disk.LengthOf(node.Snapshots[^1]) > 200 * ValueBytes);

        node.Restart();
        Assert.InRange(node.Store.Size.UsedBytes, 0, 150 * ValueBytes);
        node.Idle(90);
        Assert.All(node.Snapshots, name => Assert.InRange(node.Disk.LengthOf(name), 0, 100 * ValueBytes));
        node.Restart();
        node.AssertEqualsModel();
    }

    [Theory]
    [InlineData(1000)] // Nearly all files become unused.
    [InlineData(5)] // Each file keeps a few values, which must move.
    public void A_compaction_frees_the_disk(int keptEvery)
    {
        var node = new FiledNode();
        node.Fill(0, 600);
        foreach (var key in Enumerable.Range(0, 600).Where(key => key % keptEvery != 0))
        {
            node.Delete(key);
        }

        node.Idle(100);
        Assert.True(node.FileBytes > 550 * ValueBytes); // The history stays until it is compacted.
        node.Compact();
        for (var second = 0; second < 200; second++) // No client writes any more.
        {
            node.Life.Now += TimeSpan.FromSeconds(1);
            node.Life.Turn();
        }

        Assert.InRange(node.FileBytes, 0, (600 / keptEvery * ValueBytes) + MemoryBytes);
        node.Restart();
        node.AssertEqualsModel();
    }

    [Fact]
    public void The_older_snapshot_keeps_its_files()
    {
        var node = new FiledNode();
        node.Fill(0, 600);
        node.Run(static w => w.DeleteRange(new DeleteOperation { Key = All, RangeEnd = All }));
        node.Compact();
        var newest = node.Snapshots[^1];
        while (node.Snapshots[^1] == newest)
        {
            node.Idle(1);
        }

        node.Idle(3);
        node.Disk.Rot(node.Snapshots[^1], 20);
        node.Restart();
        node.AssertEqualsModel();
    }

    [Fact]
    public void An_open_reader_keeps_its_files()
    {
        var node = new FiledNode();
        node.Fill(0, 600);
        var (cursor, slice) = (node.Store.OpenCursor(), new Contracts.Messages.ByteWriter());
        var expected = Content(node.Model);
        node.Run(static w => w.DeleteRange(new DeleteOperation { Key = All, RangeEnd = All }));
        node.Compact();
        node.Idle(100);

        while (cursor.WriteSlice(slice, int.MaxValue))
        {
        }

        Assert.True(slice.Span.SequenceEqual(expected));
    }

    [Fact]
    public void A_start_deletes_the_files_that_no_snapshot_names()
    {
        var node = new FiledNode();
        node.Fill(0, 80);
        Assert.Empty(node.Snapshots);
        for (var start = 0; start < 5; start++)
        {
            node.Restart();
        }

        Assert.InRange(node.FileBytes, 40 * ValueBytes, 80 * ValueBytes);
        node.AssertEqualsModel();
    }

    [Fact]
    public void Values_stay_in_memory_while_the_disk_is_full()
    {
        var node = new FiledNode();
        node.Disk.IsFull = true;
        node.Fill(0, 300);
        Assert.Empty(node.Files);
        node.AssertEqualsModel();

        node.Disk.IsFull = false;
        node.Idle(5);

        Assert.InRange(node.Store.Size.UsedBytes, 0, 80 * ValueBytes);
        node.AssertEqualsModel();
    }

    [Fact]
    public void A_node_stops_before_unwritten_values_exhaust_its_memory()
    {
        var node = new FiledNode(static o => o with { Values = o.Values with { UnwrittenBytesMax = 100_000 } });
        node.Disk.IsFull = true;

        Assert.Contains(Enumerable.Range(0, 200), key => node.Put(key, node.NewValue()) is not null);
        Assert.Contains("Free disk space", node.Life.Node.Fault, StringComparison.Ordinal);
    }

    [Fact]
    public void History_exceeds_the_memory_and_only_the_total_quota_compacts_it_or_refuses_writes()
    {
        var node = new FiledNode(
            static o => o with { StoreBytesMax = 200_000, TotalBytesMax = 1_000_000, Compaction = new() });
        for (var write = 0; write < 700; write++)
        {
            node.Fill(0, 1);
        }

        Assert.Equal(-1, node.Store.CompactedRevision);
        var written = Enumerable.Range(1, 2000).TakeWhile(key => node.Put(key, node.NewValue()) is null).Count();

        Assert.InRange(written, 800, 1000);
        Assert.Equal(Failure.NoSpace, node.Put(0, node.NewValue()));
    }

    [Fact]
    public void A_peer_gets_a_snapshot_that_a_store_without_files_reads()
    {
        var node = new FiledNode();
        node.Fill(0, 300);
        node.Compact();
        node.Fill(200, 300);
        var file = node.Life.Node.Snapshots!.Newest;

        var built = Receive(node.Disk, file, node.Store);

        Assert.Equal(HashOf(node.Model, built.CurrentRevision), HashOf(built));
        Assert.True(file.Bytes < file.WholeBytes / 4);
    }

    [Fact]
    public void A_value_that_is_longer_than_a_chunk_reaches_a_peer()
    {
        var (disk, slot, options) = (new MemoryDisk(), new Slot(7), new ValueOptions { MemoryBytes = 1000 });
        var store = OrderedStore.WithFiles(options, new ValueFiles(disk.OtherHandle(), TimeSpan.MaxValue));
        var command = new ArrayBufferWriter<byte>();
        new CommandWriter(command).Begin();
        new CommandWriter(command).Put(
            new PutOperation { Key = All, Value = new byte[SnapshotChunk.PayloadBytesMax + 12_345] });
        store.Apply(slot, command.WrittenSpan, wantOutcome: false);
        store.TurnFiles(default);
        var header = new SnapshotHeader(1, 0, 1, [new NodeId(1)], slot, store.EffectSum);
        var cursor = new StateCursor(header, new SessionTable(), StateCursor.Open(store, isLocal: true), 2);
        var bytes = new List<byte>();
        cursor.WriteAll(1000, (piece, _) => bytes.AddRange(piece.Span));
        disk.Submit(new DiskRequest(1, DiskOperation.ReplaceWhole, SnapshotName.Of(slot), 0, bytes.ToArray(), 0));

        var built = Receive(disk, new SnapshotFile(slot, bytes.Count) { OmittedBytes = cursor.OmittedBytes }, store);

        Assert.InRange(bytes.Count, 0, 1000);
        Assert.Equal(HashOf(store), HashOf(built));
    }

    [Fact]
    public void A_snapshot_from_a_peer_cannot_name_the_files_of_this_node()
    {
        var node = new FiledNode();
        node.Fill(0, 300);
        var bytes = new byte[node.Disk.LengthOf(node.Snapshots[^1])];
        node.Disk.Read(node.Snapshots[^1], 0, bytes);
        var installer = new StateInstaller(node.Store);

        installer.Take(bytes);

        Assert.Contains("kind 6", installer.Error, StringComparison.Ordinal);
    }

    private static OrderedStore Receive(IDisk disk, SnapshotFile file, OrderedStore source)
    {
        var completion = new SnapshotCompletion(disk, file, source.Files!);
        var (installer, length) = (new StateInstaller(new OrderedStore()), 0L);

        while (!installer.IsComplete && installer.Error is null)
        {
            var chunk = completion.NextChunk();
            installer.Take(chunk);
            length += chunk.Length;
        }

        Assert.Null(installer.Error);
        Assert.Equal(file.WholeBytes, length);
        return (OrderedStore)installer.Machine!;
    }

    private static uint HashOf(OrderedStore store, long revision = 0)
    {
        var hash = new HistoryHash(revision);
        while (!hash.IsWhole)
        {
            store.Hash(hash, 100);
            Assert.Equal(StoreError.None, hash.Error);
        }

        return hash.Sum;
    }

    private readonly struct Numbers(List<uint> versions) : IKeyValueSink
    {
        public void Take(in KeyValueView keyValue) => versions.Add(keyValue.Number);
    }
}
