using System.Net;
using NetMQ;
using NetMQ.Sockets;
using Synod.Paxos;
using Synod.Paxos.Drivers;

// page: map-transport
internal sealed class ZeroMqTransport : IWaitingTransport, IDisposable
{
    private readonly PullSocket _inbox = new();
    private readonly Dictionary<NodeId, PushSocket> _peers = [];

    public ZeroMqTransport(NodeId self, Dictionary<NodeId, IPEndPoint> addresses)
    {
        _inbox.Options.MaxMsgSize = ITransport.FrameBytesMax;
        _inbox.Bind($"tcp://{addresses[self]}");
        foreach (var (peer, address) in addresses.Where(member => member.Key != self))
        {
            _peers[peer] = new PushSocket();
            _peers[peer].Options.DelayAttachOnConnect = true; // Queue nothing for a peer that is down.
            _peers[peer].Connect($"tcp://{address}");
        }
    }

    // A frame that finds no room is dropped. The driver repeats what matters.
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
