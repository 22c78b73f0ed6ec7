using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Contracts.Typed;
using Synod.Hosting.Backup;
using Synod.Node.Backup;
using Synod.Node.Stores.Logs;
using Synod.TypedState.Replication;

namespace Synod.Api.Console.Tables;

/// <summary>Reads the typed states of a backup into memory.</summary>
internal static class BackupRows
{
    /// <exception cref="BackupException">The backup is damaged, or needs a newer version.</exception>
    public static List<StoredRows> Read(Stream file, Action<BackupProgress> progress, CancellationToken cancellation) =>
    [
        .. from each in ReadReplicas(file, static _ => new UntypedState(), progress, cancellation)
           select new StoredRows(each.Key, each.Value.Rows, each.Value),
    ];

    /// <inheritdoc cref="Read"/>
    public static OrderedDictionary<string, ContractState> ReadReplicas(
        Stream file, Func<string, ContractState> create, Action<BackupProgress> progress,
        CancellationToken cancellation)
    {
        OrderedDictionary<string, ContractState> replicas = [];
        var archive = new ArchiveReader(file, progress, cancellation);
        archive.ReadAll(store =>
        {
            if (store is { HasLog: true, Number: > 0 } && TryReadState(archive, create(store.Text)) is { } replica)
            {
                replicas[store.Text] = replica;
            }
        });
        return replicas;
    }

    /// <summary>Null for another kind of state machine. Only the beginning of its snapshot shows the kind.</summary>
    private static ContractState? TryReadState(ArchiveReader archive, IStateMachine empty)
    {
        var format = LogPart.ReadLabel(archive, skipped: 0).FormatVersion;
        var first = new ByteWriter();
        LogPart.SlicesOf(archive).WriteSlice(first, int.MaxValue);
        var probe = empty.BuildFromSnapshot(RowStore.FirstFormat)!;
        if (probe.Take(first.Memory) is not null && probe.Taken == 0)
        {
            return null;
        }
        var builder = empty.BuildFromSnapshot(format)
            ?? throw new BackupException($"its rows have format {format}, which needs a newer version of Synod");
        archive.Require(builder.Take(first.Memory) is null);
        return (ContractState)LogPart.Build(archive, builder)!;
    }
}
