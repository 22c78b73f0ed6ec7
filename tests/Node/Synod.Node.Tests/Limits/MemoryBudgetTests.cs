using Synod.Contracts;
using Synod.KeyValue;
using Synod.Node.Limits;
using Synod.Paxos;
using Synod.Storage.Journals;

namespace Synod.Node.Tests.Limits;

/// <summary>How the memory of a process becomes the limits of its node.</summary>
public sealed class MemoryBudgetTests
{
    private const long MiB = 1024 * 1024;

    private static readonly KeyValueOptions s_options = new()
    {
        Self = new NodeId(1),
        ClusterId = 1,
        Identity = new DataIdentity(1),
        Members = [],
    };

    [Theory]
    [InlineData(128)]
    [InlineData(384)]
    [InlineData(1_536)]
    [InlineData(12_288)]
    [InlineData(1_048_576)]
    public void Two_stores_and_all_queues_fit_into_the_memory(long mebibytes)
    {
        var budget = new MemoryBudget(mebibytes * MiB);
        var node = budget.Limit(s_options);
        var journal = budget.Limit(new JournalOptions(), MemoryBudget.KeysCommandBytesMax);
        var queues = node.OutstandingBytesMax + node.UnappliedBytesMax + node.Replica.PendingBytesMax
            + node.Replica.LogTailBytesMax + node.Replica.WindowBytesMax + journal.WriteBytesMax;
        Assert.InRange(
            (2 * node.StoreBytesMax) + budget.AnswersBytesMax + budget.WatchBacklogsBytesMax + queues, 1,
            budget.MemoryBytes);
        node.Replica.Validate();
        Assert.True(node.Replica.CommandBytesMax < journal.BatchBytesMax);
        Assert.True(journal.GatheredBytesMax <= journal.WriteBytesMax);
    }

    [Fact]
    public void Where_memory_is_plentiful_the_parts_keep_their_own_limits()
    {
        var node = new MemoryBudget(64L * 1024 * MiB).Limit(s_options);
        Assert.Equal(s_options.OutstandingBytesMax, node.OutstandingBytesMax);
        Assert.Equal(s_options.UnappliedBytesMax, node.UnappliedBytesMax);
        Assert.Equal(
            s_options.Replica with { CommandBytesMax = MemoryBudget.KeysCommandBytesMax, LogTailBytesMax = 16 * MiB },
            node.Replica);
        Assert.Equal(8L * 1024 * MiB, node.StoreBytesMax);
    }

    [Theory]
    [InlineData(0, 300)]
    [InlineData(100, 100)]
    [InlineData(2_000, 300)]
    public void The_quota_is_what_was_asked_for_and_no_more_than_memory_allows(long asked, long quota) =>
        Assert.Equal(quota * MiB, new MemoryBudget(1000 * MiB, asked * MiB).StoreBytesMax);

    [Fact]
    public void The_longest_request_fits_into_a_command() =>
        Assert.True(MemoryBudget.RequestBytesMost + MemoryBudget.MessageOverheadBytes < MemoryBudget.CommandBytesMax);
}
