using System.Net;
using System.Net.Sockets;
using Synod.Paxos;
using Synod.Paxos.Drivers;

internal sealed class UdpTransport : IWaitingTransport, IDisposable
{
    private readonly Dictionary<NodeId, IPEndPoint> _addresses;
    private readonly UdpClient _socket;

    public UdpTransport(NodeId self, Dictionary<NodeId, IPEndPoint> addresses)
    {
        _addresses = addresses;
        _socket = new UdpClient(addresses[self]);
        _socket.Client.SendBufferSize = 4 * ITransport.FrameBytesMax; // The default of macOS is below one frame.
        _socket.Client.ReceiveBufferSize = 32 * ITransport.FrameBytesMax;
    }

    public void Send(NodeId receiver, byte[] frame)
    {
        try
        {
            _socket.Send(frame, _addresses[receiver]);
        }
        catch (SocketException e)
        {
            Console.Error.WriteLine($"A frame to {receiver} is lost: {e.Message}");
        }
    }

    public byte[]? Receive()
    {
        try
        {
            IPEndPoint? sender = null;
            return _socket.Client.Poll(TimeSpan.Zero, SelectMode.SelectRead) ? _socket.Receive(ref sender) : null;
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionReset)
        {
            return null; // Windows reports here that a peer is down. The driver finds that out itself.
        }
    }

    public void WaitForFrame(TimeSpan timeout) => _socket.Client.Poll(timeout, SelectMode.SelectRead);

    public void Dispose() => _socket.Dispose();
}
