using Synod.Contracts.Messages;

namespace Synod.ZooKeeper.Protocol;

/// <summary>The first frame of a client.</summary>
/// <param name="ZxidSeen">The highest zxid that the client has seen.</param>
/// <param name="Timeout">The timeout of the session in milliseconds.</param>
/// <param name="Session">The session to resume; 0 for a new one.</param>
/// <param name="Password">The password of the session.</param>
/// <param name="HasReadOnlyFlag">Old clients omit the flag, and expect none in the answer.</param>
internal sealed record Handshake(long ZxidSeen, int Timeout, long Session, byte[] Password, bool HasReadOnlyFlag)
{
    /// <summary>Leaves room for clients that send a longer password than they can have got.</summary>
    public const int BytesMax = 1024;

    public static Handshake? Read(ReadOnlySpan<byte> body)
    {
        var reader = new JuteReader(body);
        reader.Int(); // The version of the protocol, which ZooKeeper ignores too.
        var read = new Handshake(
            reader.Long(), reader.Int(), reader.Long(), reader.Buffer().ToArray(), !reader.Rest.IsEmpty);
        return reader.IsBad ? null : read;
    }

    /// <summary>Writes the answer. The session 0 means "expired".</summary>
    public void WriteAnswer(ByteWriter into, long session)
    {
        var start = into.Length;
        into.Int(0);
        into.Int(0);
        into.Int(session == 0 ? 0 : Timeout);
        into.Long(session);
        into.Buffer(session == 0 ? new byte[Frames.PasswordBytes] : Password);
        if (HasReadOnlyFlag)
        {
            into.Bool(false);
        }
        into.PatchInt(start, into.Length - start - Frames.LengthBytes);
    }
}
