using System.Net.Sockets;
using Synod.Contracts.Frames;
using Synod.Transport.Handshakes;
using Synod.Transport.Links;

namespace Synod.Transport;

/// <summary>Sends one <see cref="HandshakeKind.Inquiry"/> over a connection of its own.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TcpInquiry
{
    /// <summary>Returns the body of the answer.</summary>
    /// <param name="address">The peer port of a node.</param>
    /// <param name="body">The body of the Inquiry.</param>
    /// <param name="tls">The certificates, if the address asks for TLS.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="IOException">The node does not answer; the message has the reason.</exception>
    public static async Task<byte[]> AskAsync(
        PeerAddress address, byte[] body, Tls.TlsEndpoint? tls, CancellationToken cancellation)
    {
        try
        {
            using var raw = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await raw.ConnectAsync(address.Host, address.Port, cancellation).ConfigureAwait(false);
            using var socket = await PeerSocket.OpenAsync(raw, address, tls, cancellation).ConfigureAwait(false);
            await HandshakeStream.WriteAsync(socket, HandshakeCodec.WriteInquiry(body), cancellation)
                .ConfigureAwait(false);
            var answer = await HandshakeStream.ReadAsync(socket, cancellation).ConfigureAwait(false);
            return answer.Message.Body ?? throw new IOException(answer.Refusal().Reason);
        }
        catch (Exception e) when (e is SocketException or ArgumentException || PeerSocket.IsTlsFailure(e))
        {
            throw new IOException(e.Message, e);
        }
    }
}
