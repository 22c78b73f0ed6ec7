using System.Globalization;
using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Blobs;
using Synod.Blobs.Chunks;
using Synod.Blobs.Maintenance;
using Synod.Blobs.Metadata;
using Synod.Blobs.Placement;
using Synod.Hosting.Backup;
using Synod.Node.Backup;
using Synod.Node.Stores.Blobs.Files;
using Synod.Node.Stores.Registers;
using Synod.Registers;

namespace Synod.Node.Stores.Blobs;

/// <summary>The part of a backup for the object store: the registers of its metadata, and the chunks.</summary>
internal sealed class BlobPart(ArchiveWriter archive) : IBlobSink
{
    /// <summary>Each chunk has its own syncs, which can overlap.</summary>
    private const int WritesInFlightMax = 8;

    /// <summary>A chunk of an object.</summary>
    public const RecordKind Chunk = (RecordKind)9;

    private readonly RegisterRecords _records = new(archive, writesSums: true);

    /// <returns>What the part holds.</returns>
    public async Task<string> SaveAsync(BlobNode node, RegisterNode metadata)
    {
        var export = new BlobExport(node, this) { ReportLoss = archive.Lost.Add };
        try
        {
            await export.RunAsync();
        }
        catch (BlobException e)
        {
            throw new BackupException(e.Message, e);
        }
        await _records.FinishAsync(metadata);
        foreach (var name in archive.Lost.Names)
        {
            await archive.WriteAsync(RecordKind.Loss, name);
        }
        return string.Create(CultureInfo.InvariantCulture, $"buckets: {export.Buckets}, objects: {export.Versions}");
    }

    public static void Restore(ArchiveReader archive, NewDirectory directory) =>
        BlobKind.Metadata.AddTo(directory, files =>
        {
            using var locked = directory.OpenBelow(BlobKind.ChunksName);
            using var chunks = new ChunkFiles(
                directory.Machine, locked.Path, static () => 0, NullLogger.Instance,
                static (_, e) => ExceptionDispatchInfo.Throw(e));
            Queue<Task<ChunkStatus>> writes = [];
            var table = RestoredShare.Begin(directory, locked);
            HashSet<ChunkId>? sound = archive.SkipsDamage ? [] : null;
            var damaged = new DamagedMetadata(archive);
            for (; archive.StatedKind is RegisterRecords.Several or Chunk; archive.Next())
            {
                if (archive.StatedKind == RegisterRecords.Several)
                {
                    damaged.Note();
                }
                if (archive.Kind == RegisterRecords.Several)
                {
                    RegisterRecords.Read(archive, Add);
                }
                else if (archive.Kind == Chunk)
                {
                    Keep(ChunkId.Of(archive.Record.Span));
                }
            }
            Await(writes, 0, locked.Path);
            var round = RegisterRecords.ReadRound(archive, directory.Bump, directory.OwnEpoch);
            archive.Next();
            damaged.Salvage(Add);
            files.Finish(round);

            void Keep(ChunkId id)
            {
                sound?.Add(id);
                if (table?[ChunkTable.PartitionOf(id)].Contains(directory.Record.Node) != false)
                {
                    writes.Enqueue(chunks.KeepAsync(id, archive.Record.ToArray()));
                    Await(writes, WritesInFlightMax, locked.Path);
                }
            }

            // A list of chunks follows its chunks in the backup.
            void Add(SavedRegister register)
            {
                if (sound is not null && BlobExport.OwnerOfList(register.Key.Span) is { } owner
                    && !sound.IsSupersetOf(RecordCodec.ReadList(register.Payload)))
                {
                    archive.Lost.Add(owner);
                }
                files.Add(register.Key.Span, register.State);
            }
        });

    Task IBlobSink.AddRegisterAsync(ReadOnlyMemory<byte> key, RegisterView state) => _records.AddAsync(key, state);

    Task IBlobSink.AddChunkAsync(ReadOnlyMemory<byte> content) => archive.WriteAsync(Chunk, content);

    Task<T> IBlobSink.ReadAsync<T>(Func<Task<T>> read) =>
        archive.RetryAsync(read, static e => e is BlobException { Failure: not BlobFailure.Missing });

    private static void Await(Queue<Task<ChunkStatus>> writes, int leftMax, string path)
    {
        while (writes.Count > leftMax)
        {
            if (writes.Dequeue().GetAwaiter().GetResult() is not ChunkStatus.Done and var status)
            {
                throw new IOException(
                    $"{path} cannot be written: the disk {(status == ChunkStatus.NoSpace ? "is full" : "has failed")}");
            }
        }
    }
}
