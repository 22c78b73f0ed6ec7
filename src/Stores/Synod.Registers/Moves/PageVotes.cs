using System.Runtime.InteropServices;
using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Registers.Moves;

/// <summary>The reply for one entry of a <see cref="MovePage"/>. The numbers are part of the wire format.</summary>
internal enum PageVote : byte
{
    /// <summary>A refusal, or a reply with another value. It counts like a lost one.</summary>
    None = 0,

    /// <summary>A promise or a report with the value of the entry.</summary>
    Same = 1,

    /// <summary>A promise or a report without a value.</summary>
    Empty = 2,

    Accepted = 3,
}

/// <summary>Phase 1b or 2b for a <see cref="MovePage"/>.</summary>
/// <param name="Votes">One for each entry.</param>
/// <param name="HasOtherKeys">In phase 1: whether the acceptor has further registers in the range of the page.</param>
/// <param name="Refusal">In phase 1: the highest promise that has caused a refusal.</param>
internal sealed record PageVotes(PageVote[] Votes, bool HasOtherKeys = false, Ballot Refusal = default)
{
    /// <summary>The horizon of the registers that the acceptor lacks. It comes with the packet.</summary>
    public ulong Horizon { get; init; }

    /// <summary>Reads the votes of a peer. Returns null if they are malformed.</summary>
    public static PageVotes? TryRead(ref ByteReader reader)
    {
        var votes = MemoryMarshal.Cast<byte, PageVote>(reader.Bytes().Span).ToArray();
        var read = new PageVotes(votes, reader.Flag(), reader.Ballot());
        return reader.IsBad || Array.Exists(votes, static vote => vote > PageVote.Accepted) ? null : read;
    }

    public void Write(ByteWriter writer)
    {
        writer.Bytes(MemoryMarshal.AsBytes(Votes.AsSpan()));
        writer.U8(HasOtherKeys ? (byte)1 : (byte)0);
        writer.Ballot(Refusal);
    }
}
