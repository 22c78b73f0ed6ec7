using Synod.Contracts.Messages;
using Synod.Registers.Deletion;
using Synod.Registers.Membership;

namespace Synod.Registers.Storage;

/// <summary>
/// The data that each journal segment repeats at its beginning, because the original records may have been deleted.
/// </summary>
/// <param name="Mark">The ballot mark: this node has used or promised no higher round in phase 1.</param>
/// <param name="Floor">A register that the table does not contain counts as promised up to this round.</param>
/// <param name="TrimmedUpTo">Records up to this number may be missing, because two checkpoints contain them.</param>
/// <param name="RunningTime">The running time of the node, in milliseconds; see <see cref="Expiry.ExpiryClock"/>.</param>
/// <param name="Membership">What the node must remember about changes of its members.</param>
/// <param name="Horizons">They replace tombstones that were removed without an absent voter.</param>
internal readonly record struct RegisterCarry(
    ulong Mark, ulong Floor, ulong TrimmedUpTo, ulong RunningTime = 0, MembershipState Membership = default,
    HorizonState Horizons = default)
{
    /// <summary>
    /// Version 1 has no running time, and version 2 nothing about members. Version 3 has the same fields as version 4,
    /// but its builds do not keep the promises that the mark covers.
    /// </summary>
    private const byte Version = 4;

    /// <summary>The version with horizons. It begins with data format 6.</summary>
    private const byte HorizonVersion = 5;

    public void Write(ByteWriter writer)
    {
        writer.U8(Horizons == default ? Version : HorizonVersion);
        writer.U64(Mark);
        writer.U64(Floor);
        writer.U64(TrimmedUpTo);
        writer.U64(RunningTime);
        writer.U64(Membership.Adopted);
        writer.U64(Membership.RefusedUpTo);
        writer.U64(Membership.Rewritten);
        if (Horizons != default)
        {
            Horizons.Write(writer);
        }
    }

    /// <summary>Reads what <see cref="Write"/> wrote. False if the bytes are anything else.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> bytes, out RegisterCarry carry)
    {
        var reader = new ByteReader(bytes);
        var version = reader.U8();
        carry = new RegisterCarry(
            reader.U64(), reader.U64(), reader.U64(), version == 1 ? 0 : reader.U64(),
            version < 3 ? default : new MembershipState(reader.U64(), reader.U64(), reader.U64()),
            version < HorizonVersion ? default : HorizonState.Read(ref reader));
        return !reader.IsBad && reader.IsAtEnd && version is >= 1 and <= HorizonVersion;
    }
}
