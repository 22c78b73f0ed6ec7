namespace Synod.Paxos.Drivers;

/// <summary>
/// Carries frames between the members. It may lose, delay, repeat and reorder them. The driver believes the sender that
/// a frame names, so the network must be private or authenticated.
/// </summary>
public interface ITransport
{
    /// <summary>The length of the longest frame. It fits into a UDP datagram.</summary>
    const int FrameBytesMax = 65_000;

    /// <summary>Sends a frame without waiting. If the receiver is down or slow, drop it and do not throw.</summary>
    /// <param name="receiver">Another member.</param>
    /// <param name="frame">The bytes. The transport may keep the array.</param>
    void Send(NodeId receiver, byte[] frame);

    /// <summary>Takes one whole frame that has arrived, without waiting.</summary>
    /// <returns>Null if there is none.</returns>
    byte[]? Receive();
}
