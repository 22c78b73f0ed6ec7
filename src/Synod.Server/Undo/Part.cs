using Synod.Engine.Lifecycle;
using Synod.Node.Backup;
using Synod.Server.Undo.Files;

namespace Synod.Server.Undo;

/// <summary>
/// The data that an undo concerns in one store. It translates between the store's formats and entries, and decides
/// nothing. It reaches the cluster only through the public API of the store.
/// </summary>
/// <param name="store">The name of the store in JSON.</param>
/// <param name="title">The part in a few words.</param>
/// <param name="target">The addresses of the store.</param>
internal abstract class Part(string store, string title, Target target) : IAsyncDisposable
{
    public string Store => store;

    public string Title => title;

    public Target Target => target;

    /// <summary>The entries of the source.</summary>
    public SortedEntries Saved { get; } = new();

    /// <summary>What the operator must know beside the plan, or null.</summary>
    public string? Note { get; protected set; }

    /// <summary>Fills <see cref="Saved"/> if the store is its own. The archive is at its first record.</summary>
    public virtual void Read(StoreName store, ArchiveReader archive)
    {
    }

    /// <summary>Runs when the whole backup is verified. The stream stays open until the end of the undo.</summary>
    public virtual void Complete(Stream backup)
    {
    }

    /// <summary>Adds the entries that the cluster has now.</summary>
    public abstract Task ListAsync(SortedEntries present);

    /// <summary>Writes each step if its name is still as it was listed. The outcomes have the same order.</summary>
    public abstract Task<Outcome[]> WriteAsync(List<Step> steps);

    /// <summary>A name as the users of the store know it.</summary>
    public virtual string Show(byte[] name) => UndoReport.TextOf(name);

    public virtual ValueTask DisposeAsync()
    {
        Saved.Dispose();
        return ValueTask.CompletedTask;
    }
}
