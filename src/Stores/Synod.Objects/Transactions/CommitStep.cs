using Synod.Contracts;
using Synod.Objects.Storage;
using Synod.Paxos;

namespace Synod.Objects.Transactions;

/// <summary>Writes committed transactions in one step.</summary>
/// <param name="map">The content before the step.</param>
/// <param name="changes">Receives the changes.</param>
/// <param name="progress">The numbers before the step.</param>
/// <param name="pauses">Counts the work.</param>
internal sealed class CommitStep(IOrderedMap map, MapChanges changes, Progress progress, CommandPauses pauses)
{
    /// <summary>Records are written ahead of the step in batches of this size.</summary>
    private const int BatchBytes = 4 << 20;

    /// <summary>The same in records. A command cannot pause within a batch.</summary>
    private const int BatchRecords = 16_384;

    private const int BytesPerStep = 4;

    /// <summary>The newest revisions of the objects that this step has written.</summary>
    private readonly Dictionary<ulong, (ulong Tid, bool HasData)> _written = [];

    /// <summary>The numbers after the transactions.</summary>
    public Progress Progress { get; private set; } = progress;

    /// <summary>Adds a transaction.</summary>
    /// <param name="tid">Its number, which is higher than all others.</param>
    /// <param name="info">What the client says about it.</param>
    /// <param name="writes">Its objects, each once.</param>
    public CommittedTransaction Add(ulong tid, TransactionInfo info, IReadOnlyList<PlannedWrite> writes)
    {
        var next = (Progress with { LastTid = tid }).With(tid);
        var records = PutRevisions(tid, writes).OrderBy(static each => each.Write.Oid).ToList();
        foreach (var (write, length, checksum) in records)
        {
            pauses.Spend(Operation.Steps);
            if (!_written.TryGetValue(write.Oid, out var before))
            {
                before = (new ObjectTables(map).NewestOf(write.Oid, out var hadData), hadData);
            }
            ObjectTables.PutNewest(changes, write.Oid, tid, write.Data is not null);
            if (write.Blob is { } blob)
            {
                ObjectTables.Put(changes, write.Oid, tid, blob);
            }
            next = (next with
            {
                LastOid = Math.Max(next.LastOid, write.Oid),
                Objects = next.Objects + (write.Data is null ? 0 : 1) - (before.HasData ? 1 : 0),
                Bytes = next.Bytes + length,
            }).With(write.Oid, before.Tid, checksum);
            _written[write.Oid] = (tid, write.Data is not null);
        }
        var committed = new CommittedTransaction(tid, info, [.. records.Select(static each => each.Write.Oid)]);
        ObjectTables.Put(changes, committed);
        Progress = next;
        return committed;
    }

    /// <summary>
    /// Readers find a revision only after the step has made it the newest one. After a crash before the step, the same
    /// command writes the same revisions again.
    /// </summary>
    private List<(PlannedWrite Write, int Length, uint Checksum)> PutRevisions(
        ulong tid, IReadOnlyList<PlannedWrite> writes)
    {
        var records = new List<(PlannedWrite, int, uint)>(writes.Count);
        var (batch, bytes) = (new MapChanges(), 0L);
        foreach (var write in writes)
        {
            pauses.Spend(Operation.Steps);
            var data = write.Data?.Invoke();
            ObjectTables.Put(batch, write.Oid, new Revision(tid, data, write.DataTid));
            records.Add((write, data.GetValueOrDefault().Length, Crc32C.Of(data.GetValueOrDefault().Span)));
            bytes += data.GetValueOrDefault().Length;
            pauses.Spend(data.GetValueOrDefault().Length / BytesPerStep);
            if (bytes >= BatchBytes || batch.All.Count == BatchRecords)
            {
                map.Write(batch);
                (batch, bytes) = (new MapChanges(), 0);
            }
        }
        foreach (var rest in batch.All)
        {
            changes.Put(rest.Key, rest.Value.GetValueOrDefault());
        }
        return records;
    }
}
