using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Node.Backup;
using Synod.Node.Directories;
using Synod.Registers;
using Synod.Registers.Storage;
using Synod.Storage.Disks;

namespace Synod.Node.Stores.Registers;

/// <summary>Where a set of registers lies in the data directory. They share the identity of the node.</summary>
/// <param name="Store">The store that they belong to.</param>
/// <param name="Name">The name of their directory and their threads.</param>
internal sealed record RegisterPlace(StoreName Store, string Name)
{
    /// <summary>
    /// The file that shows that their journal exists. If the journal is missing beside it, the node must be refilled.
    /// With a suffix, <c>rm -r registers*</c> would remove both.
    /// </summary>
    public string Marker => $"begun-{Name}";

    /// <inheritdoc cref="StoreKind.Entries"/>
    public IEnumerable<string> Entries => [Name, FormerMarker, Marker];

    /// <summary>Another name of the marker, which existing data directories can have.</summary>
    private string FormerMarker => $"{Name}-begun";

    /// <summary>Whether the registers have run in a data directory.</summary>
    public bool IsIn(IFileSystem files, string root) => IsAmong(files.FilesIn(root));

    /// <summary>The same, by the names of its files.</summary>
    public bool IsAmong(IEnumerable<string> files) => files.Intersect([Marker, FormerMarker]).Any();

    /// <summary>Opens the journal of a node that does not run.</summary>
    public static RegisterFiles Open(OfflineFiles offline, IDataFiles files, DataIdentity identity, bool mustExist) =>
        new(offline.JournalOf(identity, mustExist), files.OpenDisk, offline.Wait);

    /// <summary>Prepares these registers for a cluster of one; see <see cref="RegisterFiles.MoveVersions"/>.</summary>
    public void Recover(Recovery recovery, IChangeFunction? function)
    {
        if (IsIn(recovery.Offline.Machine.Files, recovery.Directory.Files.Path))
        {
            using var below = recovery.Directory.OpenBelow(Name);
            var files = Open(recovery.Offline, below, recovery.Directory.Record.Identity, mustExist: true);
            var count = SkippedRounds.For(recovery.Bump, recovery.Epoch, files.HighestRound);
            files.Finish(files.MoveVersions(count, function));
        }
    }

    /// <summary>Gives a new directory these registers.</summary>
    public void AddTo(NewDirectory directory, Action<RegisterFiles> fill)
    {
        using var files = directory.OpenBelow(Name);
        fill(Open(directory.Offline, files, directory.Record.Identity, mustExist: false));
        directory.Offline.Write(directory.Files, Marker, []);
    }
}
