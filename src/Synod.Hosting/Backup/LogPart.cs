using System.Buffers.Binary;
using System.Globalization;
using System.IO.Enumeration;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine;
using Synod.Engine.Lifecycle;
using Synod.Engine.Requests;
using Synod.Engine.Snapshots;
using Synod.KeyValue;
using Synod.KeyValue.Archives;
using Synod.Paxos;

namespace Synod.Hosting.Backup;

/// <summary>The part of a backup for a store with a log: its state machine at one slot, without the sessions.</summary>
internal static class LogPart
{
    /// <summary>Slots that the id of a backup adds, so that members from different backups refuse each other.</summary>
    private const ulong SlotsOfIdMax = 1 << 30;

    /// <summary>The newest snapshot, which can be far behind in a young cluster.</summary>
    public static long EstimateBytes(StateMachineNode node) => node.Snapshots?.Newest.WholeBytes ?? 0;

    /// <summary>The length of all files in and below a directory. Files may come and go meanwhile.</summary>
    public static long BytesBelow(string path) => !Directory.Exists(path) ? 0 : new FileSystemEnumerable<long>(
        path, static (ref entry) => entry.IsDirectory ? 0 : entry.Length,
        new EnumerationOptions { RecurseSubdirectories = true }).Sum();

    /// <summary>Writes the state after a linearizable read. Commands are applied between the slices.</summary>
    /// <returns>What the part holds.</returns>
    public static async Task<string> SaveAsync(StateMachineNode node, ArchiveWriter archive)
    {
        var (copy, content) = await QueryAsync(node, archive, linearizable: true, Open).ConfigureAwait(false);
        try
        {
            var record = new ByteWriter(ArchiveWriter.RecordBytes);
            record.Slot(copy.Label.Slot);
            record.U64(copy.Label.EffectSum);
            record.U8(copy.Label.FormatVersion);
            await archive.WriteAsync(RecordKind.Label, record.Memory).ConfigureAwait(false);
            for (var hasMore = true; hasMore;)
            {
                hasMore = await QueryAsync(node, archive, linearizable: false, _ => WriteSlice(copy, record))
                    .ConfigureAwait(false);
                await archive.WriteAsync(RecordKind.Slice, record.Memory).ConfigureAwait(false);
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
            return (opened, machine is OrderedStore keys
                ? string.Create(CultureInfo.InvariantCulture, $"revision: {keys.CurrentRevision}")
                : $"slot: {opened.Label.Slot}");
        }
    }

    /// <summary>Gives a group its first snapshot. This needs no code of its state machine.</summary>
    public static void RestoreGroup(ArchiveReader archive, StoreName group, NewDirectory directory)
    {
        var label = ReadLabel(archive, directory.SkippedRevisions);
        directory.AddGroup(
            group, label.Slot, (options, write) => FirstSnapshot.Write(options, label, new Slices(archive), write));
    }

    /// <summary>
    /// Builds the keys as a node does, because their revisions and leases must be prepared for a new cluster.
    /// </summary>
    public static void RestoreKeys(ArchiveReader archive, NewDirectory directory, ulong contentId)
    {
        var label = ReadLabel(archive, directory.SkippedRevisions);
        var builder = directory.NewKeys().BuildFromSnapshot(label.FormatVersion)
            ?? throw new BackupException("the keys in the backup need a newer version of Synod");
        for (; archive.Kind == RecordKind.Slice; archive.Next())
        {
            archive.Require(builder.Take(Slices.Split(archive, out _)) is null);
        }
        var store = builder.Finish() as OrderedStore;
        archive.Require(store?.EffectSum == label.EffectSum);
        directory.AddKeys(new RestorableState(new Slot(label.Slot.Number + (contentId % SlotsOfIdMax)), store!));
    }

    /// <summary>Slots are skipped like revisions, because a state machine can use them as fencing tokens.</summary>
    private static StateLabel ReadLabel(ArchiveReader archive, long skipped)
    {
        var reader = new ByteReader(archive.Record);
        var label = new StateLabel(new Slot(reader.Slot().Number + 1 + (ulong)skipped), reader.U64(), reader.U8());
        archive.Require(
            archive.Kind == RecordKind.Label && !reader.IsBad && label.Slot.Number < Slot.NumberMax - SlotsOfIdMax);
        archive.Next();
        return label;
    }

    private static bool WriteSlice(StateCopy copy, ByteWriter record)
    {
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
            _ => new BackupException("it has stopped on this member"),
        });
    }

    /// <summary>Hands out the slices of a backup as the cursor of their state machine did.</summary>
    private sealed class Slices(ArchiveReader archive) : ISnapshotCursor
    {
        public long Written { get; private set; }

        public static ReadOnlyMemory<byte> Split(ArchiveReader archive, out long written)
        {
            archive.Require(archive is { Kind: RecordKind.Slice, Record.Length: >= sizeof(long) });
            written = BinaryPrimitives.ReadInt64LittleEndian(archive.Record.Span[^sizeof(long)..]);
            return archive.Record[..^sizeof(long)];
        }

        public bool WriteSlice(ByteWriter into, int bytesMax)
        {
            var slice = Split(archive, out var written);
            slice.Span.CopyTo(into.Take(slice.Length));
            Written = written;
            archive.Next();
            return archive.Kind == RecordKind.Slice;
        }

        public void Close()
        {
            // The caller owns the backup.
        }
    }
}
