using System.Buffers.Binary;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine;
using Synod.Engine.Requests;
using Synod.Engine.Snapshots;
using Synod.Hosting.Backup;
using Synod.Node.Backup;
using Synod.Paxos;

namespace Synod.Node.Stores.Logs;

/// <summary>The part of a backup for a store with a log: its state machine at one slot, without the sessions.</summary>
internal static class LogPart
{
    /// <summary>Slots that the id of a backup adds, so that members from different backups refuse each other.</summary>
    public const ulong SlotsOfIdMax = 1 << 30;

    /// <summary>Slot, effect sum and format of a state machine.</summary>
    public const RecordKind Label = (RecordKind)5;

    /// <summary>A slice of a state machine, and the number of its records so far.</summary>
    public const RecordKind Slice = (RecordKind)6;

    /// <summary>The part of the memory for what the commands replace while a state in memory is read.</summary>
    private const int MemoryDivisor = 16;

    /// <summary>The newest snapshot, which can be far behind in a young cluster.</summary>
    public static long EstimateBytes(StateMachineNode node) => node.Snapshots?.Newest.WholeBytes ?? 0;

    /// <summary>Writes the state after a linearizable read. Commands are applied between the slices.</summary>
    /// <param name="node">The node of the store.</param>
    /// <param name="archive">The backup.</param>
    /// <param name="describe">Says what the state holds.</param>
    /// <param name="hasQuota">Whether the service of the state knows when its readers must give way.</param>
    /// <returns>What the part holds: the description of the saved state, or its slot.</returns>
    public static async Task<string> SaveAsync(
        StateMachineNode node, ArchiveWriter archive, Func<IStateMachine, string>? describe = null,
        bool hasQuota = false)
    {
        var (copy, content) = await QueryAsync(node, archive, linearizable: true, Open);
        try
        {
            var record = new ByteWriter(ArchiveWriter.RecordBytes);
            record.Slot(copy.Label.Slot);
            record.U64(copy.Label.EffectSum);
            record.U8(copy.Label.FormatVersion);
            await archive.WriteAsync(Label, record.Memory);
            for (var hasMore = true; hasMore;)
            {
                hasMore = await QueryAsync(node, archive, linearizable: false, _ => WriteSlice(copy, record));
                await archive.WriteAsync(Slice, record.Memory);
            }
            return content;
        }
        finally
        {
            copy.Abandon();
            node.Submit(new Query<bool>(linearizable: false, static _ => true)); // It gives the apply actor a turn.
        }

        (StateCopy, string) Open(IStateMachine machine)
        {
            var opened = node.State.TryOpenCopy() ?? throw new StoreBusyException("it has not caught up");
            if (!hasQuota)
            {
                opened.CommandBytesLeft = node.State.Stored is null && machine.DurableUpTo == Slot.Zero
                    ? archive.Machine.MemoryBytes / MemoryDivisor
                    : archive.FreeDiskBytes / 2;
            }
            return (opened, describe?.Invoke(machine) ?? $"slot: {opened.Label.Slot}");
        }
    }

    /// <summary>Hands out the slices that follow the label.</summary>
    public static ISnapshotCursor SlicesOf(ArchiveReader archive) => new Slices(archive);

    /// <summary>Builds the state from the slices that follow the label.</summary>
    public static IStateMachine? Build(ArchiveReader archive, ISnapshotBuilder builder)
    {
        for (; archive.Kind == Slice; archive.Next())
        {
            archive.Require(builder.Take(Slices.Split(archive, out _)) is null);
        }
        return builder.Finish();
    }

    /// <summary>Slots are skipped like revisions, because a state machine can use them as fencing tokens.</summary>
    public static StateLabel ReadLabel(ArchiveReader archive, long skipped)
    {
        var reader = new ByteReader(archive.Record);
        var label = new StateLabel(new Slot(reader.Slot().Number + 1 + (ulong)skipped), reader.U64(), reader.U8());
        archive.Require(
            archive.Kind == Label && !reader.IsBad && label.Slot.Number < Slot.NumberMax - SlotsOfIdMax);
        archive.Next();
        return label;
    }

    private static bool WriteSlice(StateCopy copy, ByteWriter record)
    {
        if (copy.GaveWay)
        {
            const string Reason = BackupException.TooSlowText + ", and writes need the space of its old versions. "
                + "Write it to a fast disk near the member, or repeat it when there are fewer writes";
            throw new BackupException(Reason) { WasTooSlow = true };
        }
        if (copy.IsClosed)
        {
            throw new BackupException("this member fell behind, and its state was replaced. Try again");
        }
        record.Clear();
        var hasMore = copy.WriteSlice(record, ArchiveWriter.RecordBytes);
        record.I64(copy.Written);
        return hasMore;
    }

    private static Task<T> QueryAsync<T>(
        StateMachineNode node, ArchiveWriter archive, bool linearizable, Func<IStateMachine, T> read) =>
        archive.RetryAsync(
            () =>
            {
                var query = new Query<T>(linearizable, read);
                node.Submit(query);
                return query.Ended.Task;
            },
            static e => e is StoreBusyException);

    private sealed class Query<T>(bool linearizable, Func<IStateMachine, T> read) : QueryRequest(linearizable)
    {
        public TaskCompletionSource<T> Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override void Run(IStateMachine state)
        {
            try
            {
                Ended.SetResult(read(state));
            }
            catch (Exception e) when (e is BackupException or StoreBusyException)
            {
                Ended.SetException(e);
            }
        }

        public override void Fail(Failure failure) => Ended.SetException(failure switch
        {
            Failure.NoLeader => new StoreBusyException("it has no leader"),
            Failure.TooManyRequests => new StoreBusyException("too many requests wait"),
            Failure.AnswerFailed =>
                new BackupException("its state machine has thrown an exception, which the log shows"),
            // Not as busy, because the cursor of a copy cannot repeat a slice.
            Failure.ValueDamaged =>
                new BackupException("a value is damaged on this member, which fetches it from another. Try again"),
            Failure.ValueLost => new BackupException(
                "a value is lost. Upgrade all members, or replace its key and compact the history"),
            _ => new BackupException("it has stopped on this member"),
        });
    }

    /// <summary>Hands out the slices of a backup as the cursor of their state machine did.</summary>
    private sealed class Slices(ArchiveReader archive) : ISnapshotCursor
    {
        public long Written { get; private set; }

        public static ReadOnlyMemory<byte> Split(ArchiveReader archive, out long written)
        {
            archive.Require(archive is { Kind: Slice, Record.Length: >= sizeof(long) });
            written = BinaryPrimitives.ReadInt64LittleEndian(archive.Record.Span[^sizeof(long)..]);
            return archive.Record[..^sizeof(long)];
        }

        public bool WriteSlice(ByteWriter into, int bytesMax)
        {
            var slice = Split(archive, out var written);
            slice.Span.CopyTo(into.Take(slice.Length));
            Written = written;
            archive.Next();
            return archive.Kind == Slice;
        }

        public void Close()
        {
            // The caller owns the backup.
        }
    }
}
