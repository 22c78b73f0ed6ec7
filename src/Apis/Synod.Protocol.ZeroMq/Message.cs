namespace Synod.Protocol.ZeroMq;

/// <summary>One message of a client with all of its frames.</summary>
/// <param name="bytes">The bytes of all frames.</param>
/// <param name="ends">The end of each frame in these bytes.</param>
internal sealed class Message(byte[] bytes, int[] ends)
{
    /// <summary>The number of frames.</summary>
    public int Count => ends.Length;

    /// <summary>The bytes of all frames together.</summary>
    public int Length => bytes.Length;

    /// <summary>Whether it is a command of the protocol, such as READY, and not a message of the client program.</summary>
    public bool IsCommand { get; init; }

    /// <summary>Why the rest of the message was discarded; null if it is complete.</summary>
    public string? Problem { get; init; }

    /// <summary>Whether the same message can succeed later.</summary>
    public bool IsProblemTemporary { get; init; }

    /// <summary>A frame.</summary>
    public ReadOnlyMemory<byte> this[int index]
    {
        get
        {
            var start = index == 0 ? 0 : ends[index - 1];
            return bytes.AsMemory(start, ends[index] - start);
        }
    }
}
