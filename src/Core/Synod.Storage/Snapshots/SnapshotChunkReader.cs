using Synod.Storage.Disks;

namespace Synod.Storage.Snapshots;

/// <summary>Reads the chunks of a snapshot file in order.</summary>
internal sealed class SnapshotChunkReader(IDisk disk, string name)
{
    private readonly byte[] _header = new byte[SnapshotChunk.HeaderBytes];
    private long _offset;
    private uint _chain = SnapshotChunk.FirstChain;

    /// <summary>The exception for a file whose content is wrong.</summary>
    public static IOException Damaged(string why) => new(why);

    /// <exception cref="IOException">The file ends, is damaged, or cannot be read.</exception>
    public (byte Kind, byte Version, ReadOnlyMemory<byte> Payload) Next()
    {
        var chunk = new byte[disk.Read(name, _offset, _header) == _header.Length ? SnapshotChunk.LengthOf(_header) : 0];
        if (chunk.Length == 0 || disk.Read(name, _offset, chunk) < chunk.Length
            || !SnapshotChunk.IsIntact(chunk, ref _chain))
        {
            throw Damaged($"the chunk at byte {_offset} does not match its checksum");
        }

        _offset += chunk.Length;
        return (chunk[4], chunk[5], chunk.AsMemory(SnapshotChunk.HeaderBytes));
    }
}
