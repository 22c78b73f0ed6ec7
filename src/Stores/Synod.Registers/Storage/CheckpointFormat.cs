using Synod.Contracts;
using Synod.Contracts.Messages;

namespace Synod.Registers.Storage;

/// <summary>The kind of a chunk in a checkpoint file.</summary>
internal enum CheckpointChunk : byte
{
    /// <summary>The first chunk; see <see cref="CheckpointHeader"/>.</summary>
    Header = 1,

    /// <summary>States of registers, as <see cref="StateRecordCodec"/> writes them.</summary>
    States = 2,

    /// <summary>The last chunk. It is empty. A truncated file lacks it.</summary>
    End = 3,
}

/// <summary>The beginning of a checkpoint.</summary>
/// <param name="Identity">The data directory to which the checkpoint belongs.</param>
/// <param name="Record">
/// The last record before the checkpoint began. Later records may or may not be in it, and must be replayed.
/// </param>
internal readonly record struct CheckpointHeader(DataIdentity Identity, ulong Record)
{
    /// <summary>The version of the format of all chunks. Version 1 had no running times.</summary>
    public const byte Version = 2;

    public void Write(ByteWriter writer)
    {
        writer.U64((ulong)(Identity.Bits >> 64));
        writer.U64((ulong)Identity.Bits);
        writer.U64(Record);
    }

    /// <summary>Reads what <see cref="Write"/> wrote. False if the bytes are anything else.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> bytes, out CheckpointHeader header)
    {
        var reader = new ByteReader(bytes);
        header = new CheckpointHeader(new DataIdentity(new UInt128(reader.U64(), reader.U64())), reader.U64());
        return !reader.IsBad && reader.IsAtEnd;
    }
}
