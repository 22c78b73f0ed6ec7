using System.Text;
using Synod.Node.Machines;
using Synod.Storage.Snapshots;

namespace Synod.Node.Backup;

/// <summary>Writes the records of a backup, one at a time. Each write waits for the destination.</summary>
internal sealed class ArchiveWriter(Machine machine, Stream destination, CancellationToken cancellation)
{
    /// <summary>The length at which a store ends a record. Its last item may exceed it.</summary>
    public const int RecordBytes = 256 << 10;

    private const int ChunkBytesMax = 4 << 20;

    /// <summary>A store keeps old versions for an open backup, so a reader must not stall without end.</summary>
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Covers an election, and a moment of overload.</summary>
    private static readonly TimeSpan RetryFor = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    private uint _chain = SnapshotChunk.FirstChain;

    /// <summary>The bytes written so far.</summary>
    public long Bytes { get; private set; }

    public CancellationToken Cancellation => cancellation;

    public Machine Machine => machine;

    /// <summary>The free space beside the data directory when the backup began.</summary>
    public long FreeDiskBytes { get; init; } = long.MaxValue;

    /// <summary>The objects that the summary names.</summary>
    public LostContent Lost { get; } = new();

    public Task WriteAsync(RecordKind kind, string text) => WriteAsync(kind, Encoding.UTF8.GetBytes(text));

    /// <exception cref="IOException">The destination has failed or stalls.</exception>
    public async Task WriteAsync(RecordKind kind, ReadOnlyMemory<byte> record)
    {
        for (; record.Length > ChunkBytesMax; record = record[ChunkBytesMax..])
        {
            await WriteChunkAsync(RecordKind.More, record[..ChunkBytesMax]);
        }
        await WriteChunkAsync(kind, record);
    }

    /// <summary>Reads from a store, and repeats the read for a while if it fails.</summary>
    public async Task<T> RetryAsync<T>(Func<Task<T>> read, Func<Exception, bool> canPass)
    {
        for (var began = machine.Now; ;)
        {
            cancellation.ThrowIfCancellationRequested();
            try
            {
                return await read();
            }
            catch (Exception e) when (canPass(e) && machine.Now - began < RetryFor)
            {
                await machine.DelayAsync(RetryAfter, cancellation);
            }
        }
    }

    private async Task WriteChunkAsync(RecordKind kind, ReadOnlyMemory<byte> payload)
    {
        var chunk = SnapshotChunk.Seal((byte)kind, ArchiveHeader.FormatVersion, payload.Span, ref _chain);
        using var stall = new Deadline(machine, WriteTimeout, cancellation);
        try
        {
            await destination.WriteAsync(chunk, stall.Token);
        }
        catch (OperationCanceledException e) when (!cancellation.IsCancellationRequested)
        {
            throw new IOException($"the destination has taken no data for {WriteTimeout.TotalSeconds} s", e);
        }
        Bytes += chunk.Length;
    }
}
