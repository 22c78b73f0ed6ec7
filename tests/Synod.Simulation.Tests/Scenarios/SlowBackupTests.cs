using Synod.Engine.Lifecycle;
using Synod.Engine.Requests;
using Synod.Hosting.Backup;
using Synod.KeyValue.Requests;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Operators;
using Synod.Storage.Snapshots;

namespace Synod.Simulation.Tests;

#pragma warning disable CA2007 // The scripts run in simulated time.

/// <summary>A whole node takes writes while its backup is read at 64 kB/s.</summary>
public sealed class SlowBackupTests
{
    private const int ValueBytes = 100_000;
    private const int QuotaBytes = 4 << 20;

    [Theory]
    [InlineData(100, "read too slowly")]
    [InlineData(2500, "complete")]
    public void A_backup_gives_way_to_writes_unless_it_is_faster(int pauseMilliseconds, string expected) =>
        Run(async (world, process) =>
        {
            var keys = process.Find(StoreName.Keys)!;
            for (var bytes = 0; bytes < QuotaBytes; bytes += ValueBytes)
            {
                await WriteAsync();
            }

            var backup = BackUpAsync(process);
            while (!backup.IsCompleted)
            {
                await WriteAsync();
                await world.Routines.DelayAsync(pauseMilliseconds);
            }

            Assert.Contains(expected, await backup);

            async Task WriteAsync()
            {
                Assert.True(await PlainWrites.WriteAsync(keys, "key", new byte[ValueBytes]));
                Assert.InRange(process.Keys.Service.Figures.BytesUsed, 0, QuotaBytes + (2 * ValueBytes));
            }
        });

    /// <summary>The open cursor is like that of the node's own snapshot on a slow disk.</summary>
    [Theory]
    [InlineData("backup")]
    [InlineData("snapshot")]
    public void A_reader_does_not_give_way_for_versions_that_only_another_one_keeps(string reader) =>
        Run(async (world, process) =>
        {
            var keys = process.Find(StoreName.Keys)!;
            Assert.NotNull(await NodeClients.AwaitAsync(
                process, StoreCalls.QueryAsync(keys.Log!, static state => state.OpenSnapshot())));
            for (var bytes = 0; await PlainWrites.WriteAsync(keys, "key", new byte[ValueBytes]); bytes += ValueBytes)
            {
                Assert.InRange(bytes, 0, 2 * QuotaBytes);
            }
            await world.Routines.DelayAsync(3000);

            if (reader == "backup")
            {
                Assert.Equal("complete", await BackUpAsync(process, Stream.Null));
                return;
            }
            var snapshot = new FastSnapshot();
            process.Keys.Service.Submit(snapshot);
            Assert.Equal("complete", await NodeClients.AwaitAsync(process, snapshot.Ended.Task));
        });

    /// <summary>A state machine keeps what later commands replace, and the node cannot measure that.</summary>
    [Fact]
    public void The_copy_of_a_state_without_a_quota_ends_after_a_sixteenth_of_the_memory_was_written() =>
        Run(static async (world, process) =>
        {
            var (tree, command) = (process.Find(NodeWorld.Tree)!, new byte[1 << 20]);
            var reader = new PausedReader(process);
            var backup = BackUpAsync(process, reader);
            await reader.Paused.Task;

            for (var bytes = 0; bytes <= world.Options.MemoryBytes / 16; bytes += command.Length)
            {
                Assert.NotNull(await PlainWrites.CommandAsync(tree, command));
            }
            reader.IsReleased = true;

            Assert.Contains("zookeeper cannot be read: the backup was read too slowly", await backup);
        });

    private static Task<string?> BackUpAsync(NodeProcess process, Stream? destination = null) =>
        process.CallAsync<string>(async node =>
        {
            try
            {
                await node.BackupAsync(destination ?? new SlowReader(node.Context.Machine), default);
                return "complete";
            }
            catch (BackupException e)
            {
                return e.Message;
            }
        });

    private static void Run(Func<NodeWorld, NodeProcess, Task> script)
    {
        var options =
            new NodeWorldOptions { Founders = 1, QuotaBytes = QuotaBytes, MemoryBytes = 256 << 20, HasTree = true };
        var world = new NodeWorld(1, options: options);
        var tools = new OperatorTools(world, new Chance(1));
        world.Run(async () =>
        {
            await tools.FoundAsync();
            await script(world, tools.Members[0].Process!);
        });
        Assert.Empty(world.Violations);
    }

    private sealed class FastSnapshot : SnapshotStream
    {
        public TaskCompletionSource<string?> Ended { get; } = new();

        public override bool HasRoom => true;

        public override bool IsAbandoned => false;

        public override void Begin(long revision) => Assert.True(revision > 1);

        public override void Take(ReadOnlyMemory<byte> bytes, long remaining)
        {
            if (remaining == 0)
            {
                Ended.SetResult("complete");
            }
        }

        public override void Fail(Failure failure) => Ended.SetResult($"{failure}");
    }

    /// <summary>Pauses at the label of the second store, whose copy is then open.</summary>
    private sealed class PausedReader(NodeProcess process) : MemoryStream
    {
        private const int LabelBytes = 17;

        private int _labels;

        public TaskCompletionSource Paused { get; } = new();

        public bool IsReleased { get; set; }

        public override async ValueTask WriteAsync(
            ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (buffer.Length == SnapshotChunk.HeaderBytes + LabelBytes && ++_labels == 2)
            {
                Paused.SetResult();
                while (!IsReleased)
                {
                    await process.Life.Context.Machine.DelayAsync(TimeSpan.FromMilliseconds(10), cancellationToken);
                }
            }
        }
    }
}
