using Synod.Engine;
using Synod.Hosting.Serving;
using Synod.Objects;
using Synod.Objects.Packing;
using Synod.Objects.Storage;

namespace Synod.Api.Zeo.Databases;

/// <summary>
/// Packs a database: the cluster agrees on the time, and this node finds the objects that nothing refers to. Commits go on
/// meanwhile.
/// </summary>
/// <param name="node">The node of the database.</param>
/// <param name="removesUnreachable">See <see cref="ZeoDatabase.RemovesUnreachable"/>.</param>
/// <param name="others">The other databases of the cluster.</param>
internal sealed class PackJob(
    StateMachineNode node, bool removesUnreachable, IEnumerable<(string Name, StateMachineNode Node)> others)
{
    /// <summary>Commits wait for the removal of this many objects at most.</summary>
    private const int ObjectsPerCommand = 500;

    /// <summary>The same in revisions, unless one object has more.</summary>
    private const int RevisionsPerCommand = 10_000;

    private const int ScansMax = 3;
    private const int CheckRounds = 3;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    /// <summary>The database whose references have kept the pack from removing objects, or null.</summary>
    public string? Referrer { get; private set; }

    /// <summary>Packs up to a time.</summary>
    /// <exception cref="PackFailedException">The cluster has not carried out a step. Another pack continues.</exception>
    /// <exception cref="UnreadableRecordException">Old revisions are removed, but no objects.</exception>
    public async Task RunAsync(ulong upTo)
    {
        // A transaction that undoes another one needs old revisions until it is committed.
        while (!await SubmitAsync(ObjectCommands.Pack(upTo)).ConfigureAwait(false))
        {
            await Task.Delay(RetryAfter).ConfigureAwait(false);
        }
        if (!removesUnreachable)
        {
            return;
        }
        for (var scans = 1; !await TryCollectAsync().ConfigureAwait(false); scans++)
        {
            if (scans == ScansMax)
            {
                throw new PackFailedException("clients still use unreachable objects, or another pack is running");
            }
        }
    }

    /// <summary>Returns the present numbers of the database.</summary>
    public Task<Progress> ReadProgressAsync() => QueryAsync(static database => database.Progress);

    /// <summary>Removes the objects that cannot be reached, or none if a transaction uses one meanwhile.</summary>
    private async Task<bool> TryCollectAsync()
    {
        using var frozen = await QueryAsync(static database => database.Freeze()).ConfigureAwait(false);
        var progress = Progress.Read(frozen);
        // Not the client's time, which can be in the future.
        var scan = new GarbageScan(frozen, progress.PackedUpTo, Open);
        var garbage = scan.Find().Chunk(ObjectsPerCommand);
        if (!garbage.Any() || (Referrer = await FindReferrerAsync().ConfigureAwait(false)) is not null)
        {
            return true;
        }
        foreach (var objects in garbage)
        {
            if (!await SubmitAsync(ObjectCommands.Mark(progress.Slot.Number, objects)).ConfigureAwait(false))
            {
                return false;
            }
        }
        if (!await TrySealAsync(progress.Slot.Number, progress.LastTid).ConfigureAwait(false))
        {
            return false;
        }
        foreach (var objects in garbage.SelectMany(chunk => scan.Split(chunk, RevisionsPerCommand)))
        {
            await SubmitAsync(ObjectCommands.Collect(objects)).ConfigureAwait(false);
        }
        return true;
    }

    private async Task<string?> FindReferrerAsync()
    {
        var votes = new ForeignReferences(CompressedRecord.Open);
        foreach (var (name, other) in others)
        {
            // One query, because a transaction is either among the votes or among the revisions.
            using var frozen = await QueryAsync(
                other, linearizable: true, database => votes.AreInVotes(database) ? null : database.Freeze())
                .ConfigureAwait(false);
            if (frozen is null || new ForeignReferences(record => Open(other, record)).AreInRevisions(frozen))
            {
                return name;
            }
        }
        return null;
    }

    /// <summary>Checks most new transactions here, because commits wait while the log checks the rest.</summary>
    private async Task<bool> TrySealAsync(ulong scan, ulong checkedUpTo)
    {
        for (var round = 0; round < CheckRounds; round++)
        {
            using var frozen = await QueryAsync(static database => database.Freeze()).ConfigureAwait(false);
            if (new GarbageMarks(frozen, Open).AreUsedSince(scan, checkedUpTo))
            {
                return false;
            }
            checkedUpTo = Progress.Read(frozen).LastTid;
        }
        return await SubmitAsync(ObjectCommands.Seal(scan, checkedUpTo)).ConfigureAwait(false);
    }

    private ReadOnlyMemory<byte> Open(ReadOnlyMemory<byte> record) => Open(node, record);

    /// <summary>A long scan ends with its node. Otherwise it would keep the database from opening again.</summary>
    private static ReadOnlyMemory<byte> Open(StateMachineNode owner, ReadOnlyMemory<byte> record) => owner.Fault is null
        ? CompressedRecord.Open(record)
        : throw new PackFailedException("the database has stopped on this node");

    private async Task<bool> SubmitAsync(byte[] command) =>
        ((CommandDone)ValueOf(await node.ExecuteAsync(command).ConfigureAwait(false))).IsDone;

    private Task<T> QueryAsync<T>(Func<ObjectDatabase, T> read) => QueryAsync(node, linearizable: false, read);

    private static async Task<T> QueryAsync<T>(
        StateMachineNode owner, bool linearizable, Func<ObjectDatabase, T> read) =>
        ValueOf(await owner.QueryAsync(linearizable, state => read((ObjectDatabase)state)).ConfigureAwait(false));

    private static T ValueOf<T>(NodeAnswer<T> answer) =>
        answer.Failure is { } failure ? throw new PackFailedException($"{failure}") : answer.Value;
}

/// <summary>The cluster has not carried out a step of a pack.</summary>
internal sealed class PackFailedException(string reason) : Exception($"The database could not be packed: {reason}.");
