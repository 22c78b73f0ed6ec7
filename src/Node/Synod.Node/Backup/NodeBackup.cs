using Synod.Engine.Lifecycle;
using Synod.Hosting.Backup;
using Synod.Node.Logging;
using Synod.Node.Stores;

namespace Synod.Node.Backup;

/// <summary>Writes all stores of a running node into one backup, or fails. It never leaves a store out.</summary>
internal sealed class NodeBackup(StoreContext context, HostedStores stores, NodeHealth health)
{
    private readonly string _member = context.Settings.Name;
    private int _isRunning;

    public bool CanBegin => Volatile.Read(ref _isRunning) == 0 && RefusalIn(health.State) is null;

    /// <summary>Writes a backup with every write that was acknowledged before this call.</summary>
    /// <exception cref="BackupException">The node is not ready, or a store cannot be read.</exception>
    /// <exception cref="IOException">The destination has failed or stalls.</exception>
    public async Task<BackupSummary> WriteAsync(Stream destination, CancellationToken cancellation)
    {
        // Only a ready node knows all stores of its cluster.
        var state = await health.CheckAsync();
        if (RefusalIn(state) is { } refusal)
        {
            throw new BackupException(refusal);
        }
        if (Interlocked.Exchange(ref _isRunning, 1) == 1)
        {
            throw new BackupException($"{_member} is writing another backup. Wait for it, or ask another member");
        }
        try
        {
            var names = state.Stores.Select(static status => status.Store).ToList();
            var (files, directory) = (context.Machine.Files, context.Directory.Files.Path);
            var archive = new ArchiveWriter(context.Machine, destination, cancellation)
            {
                FreeDiskBytes = files.IsInMemory ? long.MaxValue : files.SpaceOf(directory).FreeBytes,
            };
            return await WriteAsync(archive, names);
        }
        finally
        {
            Volatile.Write(ref _isRunning, 0);
        }
    }

    private string? RefusalIn(NodeState state)
    {
        if (state.Phase != NodePhase.Ready)
        {
            return $"a backup needs a member that is ready, but {_member} is {state}";
        }
        var keys = context.Keys.Node;
        if (NodeState.StaysLearner(keys.Membership, keys.Status.Self) && state.Stores.Any(static s => !s.Store.HasLog))
        {
            return $"{_member} is a learner, so it has no registers or S3 objects. Ask a voter";
        }
        return null;
    }

    private async Task<BackupSummary> WriteAsync(ArchiveWriter archive, List<StoreName> names)
    {
        var header = new ArchiveHeader(
            context.Machine.NextRandom(),
            DateTimeOffset.FromUnixTimeSeconds(context.Machine.Time.GetUtcNow().ToUnixTimeSeconds()), _member,
            stores.All.Sum(static store => store.EstimateBytes()), names);
        await archive.WriteAsync(RecordKind.Header, header.ToBytes());
        List<SavedStore> saved = [];
        foreach (var name in names)
        {
            var began = archive.Bytes;
            var content = await SaveAsync(archive, name);
            await archive.WriteAsync(RecordKind.StoreEnd, content);
            saved.Add(new SavedStore(name.Text, content, archive.Bytes - began));
        }
        if (archive.Lost.Warning is { } warning)
        {
            context.Setup.Log.BackupLacksContent(warning);
        }
        return new BackupSummary(header.Began, header.Member, saved) { Warning = archive.Lost.Warning };
    }

    private async Task<string> SaveAsync(ArchiveWriter archive, StoreName name)
    {
        try
        {
            return await stores.Find(name)!.SaveAsync(archive);
        }
        catch (Exception e) when (e is BackupException or StoreBusyException)
        {
            var reason = $"the store {name} cannot be read: {e.Message}";
            context.Setup.Log.BackupFailed(reason);
            await archive.WriteAsync(RecordKind.Failure, reason);
            throw new BackupException(reason, e);
        }
    }
}
