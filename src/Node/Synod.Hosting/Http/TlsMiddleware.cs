using System.IO.Pipelines;
using System.Net.Security;
using Microsoft.AspNetCore.Connections;
using Synod.Engine.Requests;
using Synod.Transport;
using Synod.Transport.Tls;

namespace Synod.Hosting.Http;

/// <summary>
/// Puts TLS below any client protocol. If certificates name users, the connection gets its <see cref="Caller"/> as a
/// feature.
/// </summary>
internal sealed class TlsMiddleware(TlsEndpoint tls, SslApplicationProtocol[]? protocols, ConnectionDelegate next)
{
    /// <summary>The most bytes in one TLS record.</summary>
    private const int RecordBytes = 16 * 1024;

    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);

    /// <summary>gRPC needs HTTP/2, also from a tool or a proxy that offers both versions.</summary>
    public static SslApplicationProtocol[] Http2First { get; } =
        [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11];

    /// <summary>For ports without gRPC. The windows of HTTP/2 would slow down large uploads.</summary>
    public static SslApplicationProtocol[] Http1First { get; } =
        [SslApplicationProtocol.Http11, SslApplicationProtocol.Http2];

    public async Task ServeAsync(ConnectionContext connection)
    {
        using var secured = await HandshakeAsync(connection).ConfigureAwait(false);
        if (secured is null)
        {
            await SendAlertAsync(connection.Transport.Output).ConfigureAwait(false);
            return;
        }
        connection.Features.Set(secured);
        if (tls.Settings.NamesUsers && secured.CommonName is { } user)
        {
            connection.Features.Set(new Caller(user));
        }
        var encrypted = connection.Transport;
        var decrypted = connection.Transport = new Pipes(
            PipeReader.Create(secured.Stream, new(bufferSize: RecordBytes, leaveOpen: true, useZeroByteReads: true)),
            PipeWriter.Create(secured.Stream, new(minimumBufferSize: RecordBytes, leaveOpen: true)));
        try
        {
            await next(connection).ConfigureAwait(false);
            await decrypted.Output.CompleteAsync().ConfigureAwait(false);
        }
        catch (IOException)
        {
            // The client has disconnected, or has sent a record that cannot be decrypted.
            connection.Abort();
        }
        finally
        {
            connection.Transport = encrypted;
        }
    }

    /// <summary>Flushes the alert of a failed handshake, which tells the client the reason.</summary>
    private static async Task SendAlertAsync(PipeWriter output)
    {
        using var timeout = new CancellationTokenSource(HandshakeTimeout);
        try
        {
            await output.FlushAsync(timeout.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The client has disconnected, or does not read.
        }
    }

    private async Task<TlsConnection?> HandshakeAsync(ConnectionContext connection)
    {
        using var timeout = new CancellationTokenSource(HandshakeTimeout);
        try
        {
            var transport = new TransportStream(connection.Transport);
            var secured = await tls.AcceptClientAsync(
                transport, AddressFamilies.Unmapped(connection.RemoteEndPoint), protocols, connection.Abort,
                timeout.Token).ConfigureAwait(false);
            if (secured is not null)
            {
                // Otherwise a revoked client could write and watch until the next periodic check.
                transport.Guard = () => tls.CloseIfRevoked(secured);
            }
            return secured;
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            return null; // The client disconnected, as a port probe does, or was silent for too long.
        }
    }

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
