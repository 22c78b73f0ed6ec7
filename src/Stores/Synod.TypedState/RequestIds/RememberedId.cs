using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Synod.Contracts;
using Synod.Contracts.Messages;

namespace Synod.TypedState.RequestIds;

/// <summary>The first 128 bits of a SHA-256. Outsiders can choose request ids, so a checksum would not do.</summary>
internal readonly record struct Digest(ulong High, ulong Low)
{
    public static Digest Of(string text) => Of(Encoding.UTF8.GetBytes(text));

    public static Digest Of(ReadOnlySpan<byte> bytes)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(bytes, hash);
        return new(
            BinaryPrimitives.ReadUInt64LittleEndian(hash),
            BinaryPrimitives.ReadUInt64LittleEndian(hash[sizeof(ulong)..]));
    }

    public static Digest Read(ref ByteReader reader) => new(reader.U64(), reader.U64());

    public void Write(ByteWriter into)
    {
        into.U64(High);
        into.U64(Low);
    }
}

/// <summary>What a state knows about a request id, also when it has dropped the answer.</summary>
/// <param name="Id">The digest of the id.</param>
/// <param name="Command">The digest of the command's values, or the checksum in an answer from before format 9.</param>
/// <param name="IsRefused">Whether the command has thrown an exception.</param>
/// <param name="Tick">The <see cref="IdClock"/> at its commit; 0 until then.</param>
internal readonly record struct RememberedId(Digest Id, ulong Command, bool IsRefused, int Tick = 0)
{
    public ulong Sum => SplitMix64.Mix(
        Id.High + SplitMix64.Mix(Id.Low + SplitMix64.Mix(Command + SplitMix64.Mix(TickAndRefusal))));

    /// <summary>The lowest bit is <see cref="IsRefused"/>.</summary>
    public uint TickAndRefusal => ((uint)Tick << 1) | (IsRefused ? 1u : 0u);

    public static RememberedId Of(Digest id, ulong command, uint tickAndRefusal) =>
        new(id, command, (tickAndRefusal & 1) != 0, (int)(tickAndRefusal >> 1));

    public static RememberedId Read(ref ByteReader reader) => Of(Digest.Read(ref reader), reader.U64(), reader.U32());

    public void Write(ByteWriter into)
    {
        Id.Write(into);
        into.U64(Command);
        into.U32(TickAndRefusal);
    }
}
