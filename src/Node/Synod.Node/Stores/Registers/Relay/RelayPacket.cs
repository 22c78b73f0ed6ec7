using System.Text;
using Synod.Contracts.Messages;

namespace Synod.Node.Stores.Registers.Relay;

/// <summary>The numbers are part of the wire format and are never reused.</summary>
internal enum RelayItemKind : byte
{
    Status = 1,
    Message = 2,
    Answer = 3,

    /// <summary>The sender does not hear the voter with this number, and asks for its tracked messages.</summary>
    Unheard = 4,

    /// <summary>A tracked message of such a voter. It gets no answer.</summary>
    Forwarded = 5,
}

/// <summary>One part of a <see cref="RelayPacket"/>.</summary>
/// <param name="Kind">What it is.</param>
/// <param name="Ticket">Connects a message with its answers.</param>
/// <param name="Number">The number of a tracked message, or 0. In a status: that of the sender's last one.</param>
/// <param name="Bytes">The message or the answer.</param>
internal readonly record struct RelayItem(RelayItemKind Kind, ulong Ticket, ulong Number, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>In a forwarded message: the run of its first sender.</summary>
    public ulong Origin { get; init; }

    public bool IsServing { get; init; }

    public string Note { get; init; } = "";

    /// <summary>In a status: the last tracked message of each other process that the sender knows of.</summary>
    public IReadOnlyList<(ulong Run, ulong Number)> Witnessed { get; init; } = [];
}

/// <summary>A packet has the random number of the sender's process, which is called its run, and then items.</summary>
internal static class RelayPacket
{
    public static void Begin(ByteWriter packet, ulong run)
    {
        packet.Begin(PacketKind.Relay);
        packet.U64(run);
    }

    public static void Write(ByteWriter packet, in RelayItem item)
    {
        packet.U8((byte)item.Kind);
        packet.U64(item.Number);
        if (item.Kind == RelayItemKind.Forwarded)
        {
            packet.U64(item.Origin);
        }
        if (item.Kind != RelayItemKind.Status)
        {
            packet.U64(item.Ticket);
            packet.Bytes(item.Bytes.Span);
            return;
        }
        packet.U8(item.IsServing ? (byte)1 : (byte)0);
        packet.Bytes(Encoding.UTF8.GetBytes(item.Note));
        packet.U8((byte)item.Witnessed.Count);
        foreach (var (run, number) in item.Witnessed)
        {
            packet.U64(run);
            packet.U64(number);
        }
    }

    /// <summary>Returns null if the packet is malformed.</summary>
    public static List<RelayItem>? Read(ReadOnlyMemory<byte> packet, out ulong run)
    {
        var reader = new ByteReader(packet);
        reader.Begin(PacketKind.Relay);
        run = reader.U64();
        var items = new List<RelayItem>();
        while (!reader.IsAtEnd)
        {
            var (kind, number) = ((RelayItemKind)reader.U8(), reader.U64());
            items.Add(ReadItem(kind, number, ref reader));
            if (!Enum.IsDefined(kind) || items[^1].Bytes.Length > RelayLimits.MessageBytesMax)
            {
                return null;
            }
        }
        return reader.IsBad ? null : items;
    }

    private static RelayItem ReadItem(RelayItemKind kind, ulong number, ref ByteReader reader)
    {
        if (kind == RelayItemKind.Status)
        {
            return ReadStatus(number, ref reader);
        }
        var origin = 0UL;
        if (kind == RelayItemKind.Forwarded)
        {
            origin = reader.U64();
        }
        return new RelayItem(kind, reader.U64(), number, reader.Bytes()) { Origin = origin };
    }

    private static RelayItem ReadStatus(ulong number, ref ByteReader reader)
    {
        var isServing = reader.Flag();
        var note = reader.Bytes() is { Length: <= RelayLimits.NoteBytesMax } bytes ? bytes : reader.Bad();
        var witnessed = new (ulong, ulong)[reader.U8()];
        for (var i = 0; i < witnessed.Length; i++)
        {
            witnessed[i] = (reader.U64(), reader.U64());
        }
        return new RelayItem(RelayItemKind.Status, 0, number, default)
        {
            IsServing = isServing,
            Note = Encoding.UTF8.GetString(note.Span),
            Witnessed = witnessed,
        };
    }
}
