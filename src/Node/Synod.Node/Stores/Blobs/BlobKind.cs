using Synod.Blobs;
using Synod.Engine.Lifecycle;
using Synod.Node.Backup;
using Synod.Node.Stores.Registers;
using Synod.Storage.Disks;

namespace Synod.Node.Stores.Blobs;

/// <summary>The files of the object store: the registers of its metadata, and the chunks.</summary>
internal sealed class BlobKind : StoreKind
{
    /// <summary>The chunks stay when the identity is replaced, because their names prove their content.</summary>
    public const string ChunksName = "chunks";

    public static RegisterPlace Metadata { get; } = new(StoreName.Objects, "s3-registers");

    public override IEnumerable<string> Entries => Metadata.Entries;

    public override bool Includes(StoreName store) => store == Metadata.Store;

    public override bool HasLastingContent(IFileSystem files, string root) => ChunkOwner.IsUsed(files, root);

    public override IEnumerable<StoreName> FindIn(IFileSystem files, string root) =>
        Metadata.IsIn(files, root) ? [Metadata.Store] : [];

    public override bool CanLose(RecordKind record) =>
        record is BlobPart.Chunk or RegisterRecords.Several or RegisterRecords.Sums;

    public override void Restore(StoreName store, ArchiveReader archive, NewDirectory directory) =>
        BlobPart.Restore(archive, directory);

    public override Task RecoverAsync(Recovery recovery, IReadOnlyList<(StorePlan Plan, IDataFiles Files)> code)
    {
        Metadata.Recover(recovery, function: null);
        return Task.CompletedTask;
    }
}

internal sealed class BlobPlan(BlobOptions options) : StorePlan(BlobKind.Metadata.Store)
{
    public BlobOptions Options => options;

    public override async Task<IHostedStore> OpenAsync(StoreContext context, CancellationToken cancellation) =>
        await BlobHost.OpenAsync(options, context, cancellation);
}
