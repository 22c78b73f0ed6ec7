using Synod.Contracts.Messages;

namespace Synod.Node.Stores.Registers.Calls;

/// <summary>The numbers are part of the wire format and are never reused.</summary>
internal enum CallStep : byte
{
    /// <summary>A member without a vote asks who serves.</summary>
    Search = 1,

    /// <summary>A voter serves.</summary>
    Offer = 2,
    Request = 3,
    Answer = 4,
}

/// <summary>A packet between a member without a vote and a voter.</summary>
/// <param name="Step">What it is.</param>
/// <param name="Session">The voter's number for the present link.</param>
/// <param name="Ticket">Grows with each request of the member.</param>
/// <param name="Key">The key of a request.</param>
/// <param name="Data">The change or the answer.</param>
internal readonly record struct CallPacket(
    CallStep Step, ulong Session = 0, ulong Ticket = 0, ReadOnlyMemory<byte> Key = default,
    ReadOnlyMemory<byte> Data = default)
{
    private const int HeadBytesMax = 32;

    /// <summary>Returns null if the packet is malformed.</summary>
    public static CallPacket? Read(ReadOnlyMemory<byte> frame)
    {
        var reader = new ByteReader(frame);
        reader.Begin(PacketKind.RegisterCall);
        var packet = new CallPacket((CallStep)reader.U8(), reader.U64(), reader.U64(), reader.Bytes(), reader.Bytes());
        return reader.IsBad || !Enum.IsDefined(packet.Step) ? null : packet;
    }

    public ReadOnlySpan<byte> Encode()
    {
        var writer = new ByteWriter(HeadBytesMax + Key.Length + Data.Length);
        writer.Begin(PacketKind.RegisterCall);
        writer.U8((byte)Step);
        writer.U64(Session);
        writer.U64(Ticket);
        writer.Bytes(Key.Span);
        writer.Bytes(Data.Span);
        return writer.Span;
    }
}
