namespace Synod.Contracts;

/// <summary>The traffic with one peer since the start.</summary>
/// <param name="BytesSent">Bytes sent to the peer.</param>
/// <param name="BytesReceived">Bytes received from the peer.</param>
/// <param name="FramesDropped">Frames that were dropped because the link was down or its queue was full.</param>
internal readonly record struct PeerTraffic(long BytesSent, long BytesReceived, long FramesDropped);
