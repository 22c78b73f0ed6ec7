using Synod.Engine.Lifecycle;
using Synod.Engine.Proofs;
using Synod.Node.Backup;
using Synod.Node.Proofs;

namespace Synod.Node.Stores;

/// <summary>
/// A store with its files open and its state recovered. <see cref="HostedStores"/> starts, watches and stops all
/// of them in the same way. Disposal ends the threads and closes the files.
/// </summary>
internal interface IHostedStore : IAsyncDisposable
{
    /// <summary>What this node's copy lacks. Any thread may read it.</summary>
    StoreStatus Status { get; }

    /// <summary>What shows that a part of the store has stalled. Any thread may read it.</summary>
    StoreWork Work { get; }

    /// <summary>The steps of a write in this copy. The first one that fails explains the missing proof.</summary>
    IReadOnlyList<StoreProbe> Probes { get; }

    /// <summary>Starts the threads.</summary>
    void Start();

    /// <summary>Publishes the store's metrics.</summary>
    void Measure(Meters meters)
    {
    }

    /// <summary>The member list has changed. It must not block.</summary>
    void Wake()
    {
    }

    /// <summary>Lets a store without a leader act on the verdicts, once in a heartbeat interval.</summary>
    void Follow(IProofSource proofs)
    {
    }

    /// <summary>Lets another member lead, before this node stops on request.</summary>
    Task TransferLeadershipAsync() => Task.CompletedTask;

    /// <summary>Roughly the length of the store's part of a backup, for a progress bar.</summary>
    long EstimateBytes();

    /// <summary>Writes the store's part of a backup, with all that was acknowledged before this call.</summary>
    /// <returns>What the part holds, in a few words.</returns>
    Task<string> SaveAsync(ArchiveWriter archive);

    /// <summary>Acknowledges nothing from now on. Any thread may call it, and it must not block.</summary>
    void Stop();
}

/// <summary>A store that can end while its node runs.</summary>
internal interface IRemovableStore : IHostedStore
{
    /// <summary>Stops the store, disposes it, and deletes its files.</summary>
    Task RemoveAsync();
}
