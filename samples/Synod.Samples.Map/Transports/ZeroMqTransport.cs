using System.Net;
using NetMQ;
using NetMQ.Sockets;
using Synod.Paxos;
using Synod.Paxos.Drivers;

// page: map-transport
internal sealed class ZeroMqTransport : IWaitingTransport, IDisposable
{
    private readonly PullSocket _inbox = new();
    private readonly Dictionary<NodeId, PushSocket> _peers;

    public ZeroMqTransport(NodeId self, Dictionary<NodeId, IPEndPoint> addresses)
    {
        _inbox.Options.MaxMsgSize = ITransport.FrameBytesMax;
        _inbox.Bind($"tcp://{addresses[self]}");
        _peers = addresses.Where(peer => peer.Key != self)
            .ToDictionary(peer => peer.Key, peer => new PushSocket($">tcp://{peer.Value}"));
    }

    // The queue of a peer that is down fills up. Further frames are dropped, and the driver repeats what matters.
    public void Send(NodeId receiver, byte[] frame) => _peers[receiver].TrySendFrame(frame);

    public byte[]? Receive() => _inbox.TryReceiveFrameBytes(out var frame) ? frame : null;

    public void WaitForFrame(TimeSpan timeout) => _inbox.Poll(PollEvents.PollIn, timeout);

    public void Dispose()
    {
        _inbox.Dispose();
        _peers.Values.ToList().ForEach(peer => peer.Dispose());
    }
}
// end of page
