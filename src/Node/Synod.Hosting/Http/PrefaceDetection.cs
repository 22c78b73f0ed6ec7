using System.Buffers;
using System.IO.Pipelines;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Synod.Hosting.Http;

/// <summary>
/// Serves HTTP/1.1 and HTTP/2 on one port without TLS. Kestrel selects the protocol that TLS negotiated. Without TLS it
/// selects HTTP/1.1. This middleware reads the first bytes; if they are the HTTP/2 preface, it reports "h2" as TLS
/// would. It depends on internal behaviour of Kestrel. Tests with curl (both versions), etcdctl and grpcio detect a
/// change.
/// </summary>
internal static class PrefaceDetection
{
    /// <summary>A connection is closed if its protocol is still unknown after this time.</summary>
    private static readonly TimeSpan PrefaceWithin = TimeSpan.FromMinutes(2);

    /// <summary>The start of every HTTP/2 connection; no HTTP/1 request can begin with it (RFC 9113, §3.4).</summary>
    private static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8;

    /// <summary>The connection middleware.</summary>
    /// <param name="http1">Serves a connection without the preface.</param>
    /// <param name="http2">Serves a connection with the preface, which is still unread.</param>
    /// <param name="isHttp2OnDemand">Whether such a connection can have an <see cref="OnDemandTransport"/>.</param>
    public static ConnectionDelegate Middleware(
        ConnectionDelegate http1, ConnectionDelegate http2, bool isHttp2OnDemand = false) => async connection =>
    {
        if (await IsHttp2Async(connection, isHttp2OnDemand).ConfigureAwait(false) is not { } isHttp2)
        {
            return; // The client disconnected, or was silent for too long.
        }
        if (isHttp2)
        {
            connection.Features.Set<ITlsApplicationProtocolFeature>(NegotiatedHttp2.Instance);
            connection.Features.Set<ITlsConnectionFeature>(NegotiatedHttp2.Instance);
        }
        await (isHttp2 ? http2 : http1)(connection).ConfigureAwait(false);
    };

    /// <summary>True for the preface, false for anything else, null while only its beginning has arrived.</summary>
    internal static bool? Judge(in ReadOnlySequence<byte> buffer, bool isCompleted)
    {
        Span<byte> head = stackalloc byte[Preface.Length];
        var length = (int)Math.Min(head.Length, buffer.Length);
        buffer.Slice(0, length).CopyTo(head);
        if (!Preface.StartsWith(head[..length]))
        {
            return false;
        }
        if (length == Preface.Length)
        {
            return true;
        }
        return isCompleted ? false : null;
    }

    private static async Task<bool?> IsHttp2Async(ConnectionContext connection, bool isHttp2OnDemand)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed);
        timeout.CancelAfter(PrefaceWithin);
        if (isHttp2OnDemand && connection is ClientConnection { HasTransport: false } client)
        {
            var first = new byte[Preface.Length];
            if (await client.PeekAsync(first, timeout.Token).ConfigureAwait(false) == 0)
            {
                return null;
            }
            // A peek cannot wait for more bytes, so a preface in several packets gets Kestrel's transport.
            if (Preface.SequenceEqual(first))
            {
                client.UseOnDemandTransport();
                return true;
            }
        }
        var input = connection.Transport.Input;
        bool? isHttp2 = null;
        while (isHttp2 is null)
        {
            ReadResult read;
            try
            {
                read = await input.ReadAsync(timeout.Token).ConfigureAwait(false);
            }
            catch (Exception e) when (e is OperationCanceledException or IOException)
            {
                return null;
            }
            isHttp2 = Judge(read.Buffer, read.IsCompleted);
            // Undecided: wait for more bytes. Decided: leave all bytes unread for the protocol that follows.
            input.AdvanceTo(read.Buffer.Start, isHttp2 is null ? read.Buffer.End : read.Buffer.Start);
        }
        return isHttp2;
    }

    private sealed class NegotiatedHttp2 : ITlsApplicationProtocolFeature, ITlsConnectionFeature
    {
        public static readonly NegotiatedHttp2 Instance = new();

        public ReadOnlyMemory<byte> ApplicationProtocol { get; } = "h2"u8.ToArray();

        public X509Certificate2? ClientCertificate
        {
            get => null;
            set => throw new NotSupportedException("There is no TLS on this connection.");
        }

        public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) =>
            Task.FromResult<X509Certificate2?>(null);
    }
}
