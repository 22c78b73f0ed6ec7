using Synod.Contracts;
using Synod.Objects.Storage;
using Synod.Paxos;

namespace Synod.Objects.Tests;

public sealed class LargeTransactionTests
{
    private const int Count = 200;
    private const int RecordBytes = 100_000;

    /// <summary>The commit writes some of these revisions ahead of its step.</summary>
    [Fact]
    public void A_large_vote_and_its_commit_pause_and_loads_see_no_part_of_them()
    {
        using var test = new TestDatabase();
        var (first, key, pauses) = (test.Store(0, 0, "old"), test.Begin(), 0);
        ((IPausingStateMachine)test.Database).Pauses.Begin(
            () =>
            {
                pauses++;
                Assert.Equal(("old", null, first), (test.Load(0), test.Load(1), test.Database.Progress.LastTid));
            },
            stepsBetween: 1000);
        test.Vote(key, writer => Enumerable.Range(0, Count).ToList().ForEach(
            oid => writer.Store((ulong)oid, oid == 0 ? first : 0, new byte[RecordBytes / 4])));
        Assert.InRange(pauses, Count / 10, 2 * Count);
        pauses = 0;
        test.Commit(key);
        Assert.InRange(pauses, Count / 10, 2 * Count);
        Assert.Equal(Count, test.Database.Progress.Objects);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_large_commit_writes_small_batches_and_survives_a_crash_after_each()
    {
        var (key, writer, slot) = (new TransactionKey(1, 1), new OperationWriter(), 0u);
        using var map = new RecordingMap();
        using var database = new ObjectDatabase(map);
        for (var i = 0UL; i < Count; i++)
        {
            writer.Store(i * 77 % Count, 0, RecordOf(i * 77 % Count));
        }
        foreach (var piece in writer.TakePieces(500_115))
        {
            database.Apply(new Slot(++slot), ObjectCommands.Add(key, slot - 1, piece.Span), false);
        }
        database.Apply(new Slot(++slot), ObjectCommands.Vote(key, slot - 1, [], TransactionInfo.None), false);
        map.Writes.Clear();
        database.Apply(new Slot(++slot), ObjectCommands.Commit(key, 5), false);
        Assert.All(map.Writes, write => Assert.InRange(write.Bytes, 1, 5 << 20));
        Assert.InRange(map.BytesRead, Count * RecordBytes, 3 * Count * RecordBytes);
        foreach (var (_, state) in map.Writes[..^1])
        {
            using var restarted = new ObjectDatabase(state);
            Assert.False(restarted.Tables.TryGetBefore(0, 6, out _, out _));
            restarted.Apply(new Slot(slot), ObjectCommands.Commit(key, 5), false);
            Assert.Equal(database.Progress, restarted.Progress);
            for (var oid = 0UL; oid < Count; oid++)
            {
                Assert.True(restarted.Tables.TryGetBefore(oid, 6, out var revision, out _));
                Assert.True(revision.Data!.Value.Span.SequenceEqual(RecordOf(oid)));
            }
        }
    }

    [Fact]
    public void A_flush_covers_slots_without_commands()
    {
        using var objects = new TestDatabase(onDisk: true);
        objects.Store(1, 0, "one");
        objects.Database.Flush(new Slot(50));
        objects.Restart();
        Assert.Equal(new Slot(50), objects.Database.DurableUpTo);
    }

    private static byte[] RecordOf(ulong oid) => [.. Enumerable.Repeat((byte)oid, RecordBytes)];

    private sealed class RecordingMap : IOrderedMap
    {
        private readonly MemoryMap _map = new();

        public List<(int Bytes, MemoryMap State)> Writes { get; } = [];

        public int BytesRead { get; private set; }

        public bool IsPersistent => false;

        public void Write(MapChanges changes)
        {
            _map.Write(changes);
            Writes.Add((changes.All.Sum(static change => change.Value.GetValueOrDefault().Length), _map.Copy()));
        }

        public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
        {
            var exists = _map.TryGet(key, out value);
            BytesRead += value.Length;
            return exists;
        }

        public bool TryFindFirst(ReadOnlySpan<byte> from, out MapEntry entry) => _map.TryFindFirst(from, out entry);

        public bool TryFindFirstKey(ReadOnlySpan<byte> from, out ReadOnlyMemory<byte> key) =>
            _map.TryFindFirstKey(from, out key);

        public bool TryFindLast(ReadOnlySpan<byte> upTo, out MapEntry entry) => _map.TryFindLast(upTo, out entry);

        public IMapReader Freeze() => _map.Freeze();

        public IMapReader Share() => _map.Share();

        public IOrderedMap CreateEmpty() => _map.CreateEmpty();

        public void Flush() => _map.Flush();

        public void Replace() => _map.Replace();

        public void Dispose() => _map.Dispose();
    }
}
