using System.Buffers.Binary;
using System.Text;

namespace Synod.Protocol.ZeroMq;

/// <summary>The commands of ZMTP. Each is one frame that begins with the length of the name and the name.</summary>
internal static class ProtocolCommands
{
    private const string SocketType = "Socket-Type";

    /// <summary>PING has a time to live of two bytes before the context that PONG returns.</summary>
    private const int TimeToLiveBytes = 2;

    private static ReadOnlySpan<byte> ReadyName => "\u0005READY"u8;

    private static ReadOnlySpan<byte> HelloName => "\u0005HELLO"u8;

    private static ReadOnlySpan<byte> InitiateName => "\u0008INITIATE"u8;

    private static ReadOnlySpan<byte> ErrorName => "\u0005ERROR"u8;

    private static ReadOnlySpan<byte> PingName => "\u0004PING"u8;

    private static ReadOnlySpan<byte> SubscribeName => "\u0009SUBSCRIBE"u8;

    private static ReadOnlySpan<byte> CancelName => "\u0006CANCEL"u8;

    /// <summary>The command that ends the handshake, with the type of the sender's socket.</summary>
    public static byte[] Ready(string socketType) => WithSocketType(ReadyName, socketType);

    /// <summary>The same command for a client of the mechanism PLAIN.</summary>
    public static byte[] Initiate(string socketType) => WithSocketType(InitiateName, socketType);

    /// <summary>The login of the mechanism PLAIN.</summary>
    /// <exception cref="OverflowException">A text has more than 255 bytes.</exception>
    public static byte[] Hello(string name, string password) =>
        Command([.. HelloName, .. ShortText(name), .. ShortText(password)]);

    /// <summary>Whether a message refuses the connection.</summary>
    public static bool IsError(Message message) =>
        message.IsCommand && message.Count > 0 && message[0].Span.StartsWith(ErrorName);

    /// <summary>The command that accepts the password of the mechanism PLAIN.</summary>
    public static byte[] Welcome() => Command("\u0007WELCOME"u8);

    /// <summary>The name and the password in HELLO; null if the message is not a valid HELLO.</summary>
    public static (string Name, string Password)? CredentialsOf(Message message)
    {
        if (!message.IsCommand || message.Count == 0 || !message[0].Span.StartsWith(HelloName))
        {
            return null;
        }
        return message[0].Span[HelloName.Length..] is [var nameBytes, .. var rest] && nameBytes < rest.Length
            && rest[nameBytes..] is [var passwordBytes, .. var password] && passwordBytes == password.Length
            ? (Encoding.UTF8.GetString(rest[..nameBytes]), Encoding.UTF8.GetString(password))
            : null;
    }

    /// <summary>The command that refuses the peer, with a reason of at most 255 characters.</summary>
    public static byte[] Error(string reason) =>
        Command([.. ErrorName, (byte)reason.Length, .. Encoding.ASCII.GetBytes(reason)]);

    /// <summary>The answer to a message, if it is a heartbeat of the protocol; otherwise null.</summary>
    public static byte[]? PongFor(Message message)
    {
        if (!message.IsCommand || message.Count == 0 || !message[0].Span.StartsWith(PingName))
        {
            return null;
        }
        var rest = message[0].Span[PingName.Length..];
        return Command([.. "\u0004PONG"u8, .. rest.Length > TimeToLiveBytes ? rest[TimeToLiveBytes..] : default]);
    }

    /// <summary>
    /// Reads a subscription or its end. Version 3.1 has commands for them; before, they were messages that began with 1
    /// or 0.
    /// </summary>
    public static bool TryReadSubscription(Message message, out ReadOnlyMemory<byte> topic, out bool isEnd)
    {
        topic = default;
        isEnd = false;
        if (message.Count != 1 || message.Problem is not null || message[0].IsEmpty)
        {
            return false;
        }
        var frame = message[0];
        if (!message.IsCommand)
        {
            isEnd = frame.Span[0] == 0;
            topic = frame[1..];
            return frame.Span[0] <= 1;
        }
        isEnd = frame.Span.StartsWith(CancelName);
        if (!isEnd && !frame.Span.StartsWith(SubscribeName))
        {
            return false;
        }
        topic = frame[(isEnd ? CancelName.Length : SubscribeName.Length)..];
        return true;
    }

    /// <summary>The type of the socket that sent READY or INITIATE; null for other messages.</summary>
    public static string? SocketTypeOf(Message message)
    {
        if (!message.IsCommand || message.Count == 0
            || !(message[0].Span.StartsWith(ReadyName) || message[0].Span.StartsWith(InitiateName)))
        {
            return null;
        }
        var properties = message[0].Span[(1 + message[0].Span[0])..];
        while (properties.Length > 0 && properties.Length >= 1 + properties[0] + sizeof(uint))
        {
            var name = Encoding.ASCII.GetString(properties.Slice(1, properties[0]));
            properties = properties[(1 + properties[0])..];
            var length = BinaryPrimitives.ReadUInt32BigEndian(properties);
            properties = properties[sizeof(uint)..];
            if (length > properties.Length)
            {
                break;
            }
            if (name.Equals(SocketType, StringComparison.OrdinalIgnoreCase))
            {
                return Encoding.ASCII.GetString(properties[..(int)length]);
            }
            properties = properties[(int)length..];
        }
        return null;
    }

    private static byte[] WithSocketType(ReadOnlySpan<byte> name, string socketType) =>
        Command([.. name, .. ShortText(SocketType), 0, 0, 0, .. ShortText(socketType)]);

    private static byte[] ShortText(string text) =>
        [checked((byte)Encoding.UTF8.GetByteCount(text)), .. Encoding.UTF8.GetBytes(text)];

    private static byte[] Command(ReadOnlySpan<byte> body)
    {
        var writer = new MessageWriter();
        writer.Frame(body);
        return writer.End(isCommand: true).ToArray();
    }
}
