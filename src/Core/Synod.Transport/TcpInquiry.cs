using System.Net;
using System.Net.Sockets;
using Synod.Contracts.Frames;
using Synod.Primitives.Network;
using Synod.Transport.Handshakes;
using Synod.Transport.Links;
using Synod.Transport.Tls;

namespace Synod.Transport;

/// <summary>Sends one <see cref="HandshakeKind.Inquiry"/> over a connection of its own.</summary>
internal static class TcpInquiry
{
    /// <summary>Returns the body of the answer.</summary>
    /// <exception cref="IOException">The node does not answer; the message has the reason.</exception>
    public static async Task<byte[]> AskAsync(
        PeerAddress address, byte[] body, TlsEndpoint? tls, PlainLinks plain, CancellationToken cancellation)
    {
        try
        {
            var answer = await CallAsync(address, body, tls, plain, cancellation).ConfigureAwait(false);
            return answer.Message.Body ?? throw new IOException(answer.Refusal().Reason);
        }
        catch (Exception e) when (e is SocketException or ArgumentException || PeerSocket.IsTlsFailure(e))
        {
            throw new IOException(e.Message, e);
        }
    }

    private static async Task<HandshakeRead> CallAsync(
        PeerAddress address, byte[] body, TlsEndpoint? tls, PlainLinks plain, CancellationToken cancellation)
    {
        var all = await address.ResolveAsync(cancellation).ConfigureAwait(false);
        var withoutTls = Array.FindAll(all, each => address.WaysTo(each, tls, plain).Plain);
        if (tls is not null)
        {
            try
            {
                return await ExchangeAsync(all, tls).ConfigureAwait(false);
            }
            catch (Exception e) when (withoutTls.Length > 0 && PeerSocket.IsTlsFailure(e))
            {
                // The links log why a member is called without TLS.
            }
        }
        return withoutTls.Length > 0
            ? await ExchangeAsync(withoutTls, null).ConfigureAwait(false)
            : throw new IOException(LinkWays.NoWay);

        async Task<HandshakeRead> ExchangeAsync(IPEndPoint[] endPoints, TlsEndpoint? certificates)
        {
            using var raw = await Connector.ConnectAsync(endPoints, cancellation).ConfigureAwait(false);
            using var socket = await PeerSocket.OpenAsync(raw, address, certificates, cancellation)
                .ConfigureAwait(false);
            await HandshakeStream.WriteAsync(socket, HandshakeCodec.WriteInquiry(body), cancellation)
                .ConfigureAwait(false);
            var answer = await HandshakeStream.ReadAsync(socket, cancellation).ConfigureAwait(false);
            answer.ThrowIfCertificateIsRefused(socket);
            return answer;
        }
    }
}
