using System.Buffers.Binary;
using Synod.Contracts.Messages;

namespace Synod.Engine.Log;

/// <summary>The kind of a command in the log.</summary>
internal enum EnvelopeKind : byte
{
    /// <summary>Opens a node's session; the session's id is the slot in which it is chosen.</summary>
    OpenSession = 1,

    /// <summary>A state machine's command within a session.</summary>
    Command = 2,

    /// <summary>
    /// A command of the leader itself, outside of any session. It is never forwarded, and it is proposed only once.
    /// Applying it twice must do no harm.
    /// </summary>
    Leader = 3,

    /// <summary>
    /// A state machine's command that belongs to a client session as well. The client's id of the command comes first.
    /// </summary>
    ClientCommand = 4,

    /// <summary>Opens a client session, whose id the node has chosen at random.</summary>
    OpenClientSession = 5,

    /// <summary>Closes a client session.</summary>
    CloseClientSession = 6,
}

/// <summary>
/// The header of a command in the log. It contains the session, the number of the command, and the number below which
/// all commands of the session are answered. The node of the client writes it once, and it never changes.
/// </summary>
/// <param name="Kind">The kind of the command.</param>
/// <param name="Session">The session's id; the opening node's number in an OpenSession.</param>
/// <param name="Sequence">The command's number in its session, from 1; the nonce in an OpenSession.</param>
/// <param name="AnsweredBelow">Every command of the session below this number is answered.</param>
internal readonly record struct CommandEnvelope(EnvelopeKind Kind, ulong Session, ulong Sequence, ulong AnsweredBelow)
{
    /// <summary>The length of an envelope, which precedes the bytes of the command.</summary>
    public const int Length = 1 + 8 + 8 + 8;

    /// <summary>Copies the envelope and the command into new memory, which becomes the value of the decree.</summary>
    public ReadOnlyMemory<byte> Wrap(ReadOnlySpan<byte> command, ByteBlocks blocks)
    {
        var memory = blocks.Take(Length + command.Length);
        var bytes = memory.Span;
        bytes[0] = (byte)Kind;
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[1..], Session);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[9..], Sequence);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[17..], AnsweredBelow);
        command.CopyTo(bytes[Length..]);
        return memory;
    }

    /// <summary>Reads the envelope; false if there is none.</summary>
    public static bool TryRead(
        ReadOnlySpan<byte> bytes, out CommandEnvelope envelope, out ReadOnlySpan<byte> command)
    {
        envelope = default;
        command = default;
        if (bytes.Length < Length
            || bytes[0] is < (byte)EnvelopeKind.OpenSession or > (byte)EnvelopeKind.CloseClientSession)
        {
            return false;
        }
        envelope = new CommandEnvelope(
            (EnvelopeKind)bytes[0],
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[1..]),
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[9..]),
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[17..]));
        command = bytes[Length..];
        return true;
    }
}
