using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Contracts.Typed;
using Synod.Hosting.Backup;
using Synod.Node.Backup;
using Synod.Node.Stores.Logs;

namespace Synod.Api.Console.Tables;

/// <summary>Reads the typed states of a backup into memory, without the application.</summary>
internal static class BackupRows
{
    /// <exception cref="BackupException">The backup is damaged, or needs a newer version.</exception>
    public static List<StoredRows> Read(Stream backup, Action<BackupProgress> progress, CancellationToken cancellation)
    {
        List<StoredRows> states = [];
        var archive = new ArchiveReader(backup, progress, cancellation);
        archive.ReadAll(store =>
        {
            if (store is { HasLog: true, Number: > 0 } && TryReadState(archive) is { } rows)
            {
                states.Add(new StoredRows(store.Text, rows, []));
            }
        });
        return states;
    }

    /// <summary>Null for another kind of state machine. Only the beginning of its snapshot shows the kind.</summary>
    private static Rows? TryReadState(ArchiveReader archive)
    {
        var format = LogPart.ReadLabel(archive, skipped: 0).FormatVersion;
        var first = new ByteWriter();
        LogPart.SlicesOf(archive).WriteSlice(first, int.MaxValue);
        IStateMachine empty = new UntypedState();
        var probe = empty.BuildFromSnapshot(RowStore.FirstFormat)!;
        if (probe.Take(first.Memory) is not null && probe.Taken == 0)
        {
            return null;
        }
        var builder = empty.BuildFromSnapshot(format)
            ?? throw new BackupException($"its rows have format {format}, which needs a newer version of Synod");
        archive.Require(builder.Take(first.Memory) is null);
        return ((TypedStateMachine)LogPart.Build(archive, builder)!).Rows;
    }
}
