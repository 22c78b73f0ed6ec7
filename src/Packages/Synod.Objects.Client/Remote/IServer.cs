using System.Globalization;
using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Synod.Primitives.Network;

namespace Synod.Objects.Client.Remote;

/// <summary>A server to which connections can be opened.</summary>
internal interface IServer
{
    /// <summary>Opens a connection.</summary>
    /// <exception cref="IOException">The server cannot be reached.</exception>
    /// <exception cref="SocketException">The server cannot be reached.</exception>
    Task<Link> ConnectAsync(CancellationToken cancellationToken);
}

/// <summary>A connection as two streams of bytes.</summary>
/// <param name="Input">What the server sends.</param>
/// <param name="Output">What the server gets.</param>
/// <param name="Owner">Closes the connection at once; null if the end of the streams does it.</param>
internal sealed record Link(PipeReader Input, PipeWriter Output, IDisposable? Owner);

/// <summary>A server on the network.</summary>
/// <param name="Host">Its name or address.</param>
/// <param name="Port">Its port.</param>
internal sealed record TcpServer(string Host, int Port) : IServer
{
    private const string Scheme = "zeo://";

    /// <summary>See <see cref="ObjectStoreOptions.Tls"/>.</summary>
    public Func<SslClientAuthenticationOptions>? Tls { get; init; }

    /// <summary>Reads a list such as <c>zeo://10.0.0.1:8100,10.0.0.2:8100</c>.</summary>
    /// <exception cref="FormatException">An address is malformed.</exception>
    public static IReadOnlyList<TcpServer> Parse(string servers, Func<SslClientAuthenticationOptions>? tls = null) =>
        [.. servers.Split(',', StringSplitOptions.TrimEntries).Select(text => ParseOne(text) with { Tls = tls })];

    /// <inheritdoc/>
    public async Task<Link> ConnectAsync(CancellationToken cancellationToken)
    {
        var socket = await Connector.ConnectAsync(new DnsEndPoint(Host, Port), cancellationToken).ConfigureAwait(false);
        try
        {
            Stream stream = new NetworkStream(socket, ownsSocket: true);
            stream = Tls is null ? stream : await SecureAsync(stream, Tls(), cancellationToken).ConfigureAwait(false);
            return new Link(PipeReader.Create(stream), PipeWriter.Create(stream), stream);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Host}:{Port}");

    private async Task<Stream> SecureAsync(
        Stream plain, SslClientAuthenticationOptions options, CancellationToken cancellationToken)
    {
        var secured = new SslStream(plain);
        options.TargetHost ??= Host;
        try
        {
            await secured.AuthenticateAsClientAsync(options, cancellationToken).ConfigureAwait(false);
            return secured;
        }
        catch (AuthenticationException e)
        {
            await secured.DisposeAsync().ConfigureAwait(false);
            throw new IOException(e.GetBaseException().Message, e);
        }
    }

    private static TcpServer ParseOne(string text)
    {
        var address = text.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase) ? text : Scheme + text;
        return Uri.TryCreate(address, UriKind.Absolute, out var uri) && uri is { Host.Length: > 0, Port: > 0 }
            && uri.AbsolutePath is "" or "/"
            ? new TcpServer(uri.IdnHost, uri.Port)
            : throw new FormatException($"\"{text}\" is no address of a server. Use zeo://HOST:PORT.");
    }
}
