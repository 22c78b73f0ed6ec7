using Synod.Contracts.Messages;
using Synod.Objects.Storage;
using Synod.Objects.Transactions;
using Synod.Paxos;

namespace Synod.Objects.Tests;

/// <summary>Memory and RocksDB must behave in the same way.</summary>
public sealed class StorageTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public void Random_commands_have_the_same_effects_in_memory_and_on_disk_with_restarts_and_snapshots()
    {
        using var memory = new TestDatabase();
        using var disk = new TestDatabase(onDisk: true);
        var random = new Random(1);
        var open = new List<TransactionKey>();
        for (var i = 0; i < 3000; i++)
        {
            var command = Next(random, open, memory);
            Assert.Equal(memory.Apply(command), disk.Apply(command));
            Assert.Equal(memory.Database.Progress, disk.Database.Progress);
            if (i % 700 == 699)
            {
                disk.Restart();
                Assert.Equal(memory.Database.Progress.Slot, disk.Database.DurableUpTo);
            }
        }
        Assert.InRange(memory.Commits.Count, 100, 3000);
        Assert.Equal(memory.Database.OpenTransactions, disk.Database.OpenTransactions);
        Assert.Equal(Entries(memory.Database.Freeze()), Entries(disk.Database.Freeze()));
        var copy = disk.Copy();
        Assert.Equal(disk.Database.Progress, copy.Progress);
        Assert.Equal(Entries(memory.Database.Freeze()), Entries(copy.Freeze()));
        // The copy takes the place of the original with its first command.
        var next = ObjectCommands.ReserveOids(5);
        var slot = disk.Database.Progress.Slot.Next;
        copy.Apply(slot, next, wantOutcome: false);
        memory.Database.Apply(slot, next, wantOutcome: false);
        Assert.Equal(memory.Database.Progress, copy.Progress);
        copy.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_map_finds_neighbours_and_removes_prefixes(bool onDisk)
    {
        using var test = new TestDatabase(onDisk);
        for (var oid = 1UL; oid <= 5; oid++)
        {
            test.Store(oid * 10, 0, "x");
        }
        var before = test.Database.Freeze();
        Assert.True(test.Apply(ObjectCommands.Collect([(20, test.Commits[1].Tid), (30, 999_999)])));
        Assert.Equal(4, test.Database.Progress.Objects);
        Assert.Null(test.Load(20));
        Assert.Equal("x", test.Load(30));
        Assert.True(new ObjectTables(before).TryGetBefore(20, ulong.MaxValue, out _, out _));
        before.Dispose();
        Assert.True(test.Database.Tables.TryGetObjectFrom(11, out var next, out _));
        Assert.Equal(30UL, next);
        Assert.False(test.Database.Tables.TryGetObjectFrom(51, out _, out _));
    }

    private static byte[] Next(Random random, List<TransactionKey> open, TestDatabase state)
    {
        var key = open.Count > 0 ? open[random.Next(open.Count)] : state.Begin();
        switch (random.Next(10))
        {
            case < 4:
                var writer = new OperationWriter();
                for (var i = random.Next(4); i >= 0; i--)
                {
                    var oid = (ulong)random.Next(1, 30);
                    var seen = state.Database.Tables.NewestOf(oid, out _) + (random.Next(10) == 0 ? 1UL : 0);
                    switch (random.Next(8))
                    {
                        case 0:
                            writer.Check(oid, seen);
                            break;
                        case 1:
                            writer.Delete(oid, seen);
                            break;
                        case 2 when state.Commits.Count > 0:
                            writer.Undo(state.Commits[random.Next(state.Commits.Count)].Tid);
                            break;
                        default:
                            writer.Store(oid, seen, new byte[random.Next(100)]);
                            break;
                    }
                }
                key = state.Begin();
                open.Add(key);
                return ObjectCommands.Vote(key, 0, writer.Take(), TransactionInfo.None);
            case < 8:
                var voted = state.Database.OpenTransactions.Where(each => each.State == OpenState.Voted).ToList();
                if (voted.Count == 0)
                {
                    goto case 8; // Nobody else ends transactions that wait or are in conflict.
                }
                key = voted[random.Next(voted.Count)].Key;
                open.Remove(key);
                return ObjectCommands.Commit(key, state.Now += 10);
            case 8:
                open.Remove(key);
                return ObjectCommands.Abort(key);
            default:
                return random.Next(5) == 0 ? ObjectCommands.Pack(state.Now / 2) : ObjectCommands.Renew(key);
        }
    }

    private static List<string> Entries(IMapReader map)
    {
        var entries = new List<string>();
        for (byte[] next = []; map.TryFindFirst(next, out var entry); next = [.. entry.Key.Span, 0])
        {
            entries.Add($"{Convert.ToHexString(entry.Key.Span)}={Convert.ToHexString(entry.Value.Span)}");
        }
        map.Dispose();
        return entries;
    }
}
