using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Synod.Transport.Handshakes;
using Synod.Transport.Tls;

namespace Synod.Transport;

/// <summary>
/// The address of a peer: a host name or an IP address, and a port. A name is resolved again at every attempt to
/// connect.
/// </summary>
/// <param name="Host">A host name, or an IPv4 or IPv6 address without brackets.</param>
/// <param name="Port">1 to 65535.</param>
internal readonly record struct PeerAddress(string Host, int Port)
{
    /// <summary>Whether the address rules out a link without TLS.</summary>
    public bool IsTls { get; init; }

    /// <summary>
    /// Reads <c>host:port</c>, <c>1.2.3.4:port</c> or <c>[::1]:port</c>. Returns false for any other text.
    /// </summary>
    public static bool TryParse([NotNullWhen(true)] string? text, out PeerAddress address)
    {
        address = default;
        var colon = text?.LastIndexOf(':') ?? -1;
        if (text is null || colon <= 0
            || !int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            || port is 0 or > IPEndPoint.MaxPort)
        {
            return false;
        }
        var host = text[..colon];
        var isBracketed = host is ['[', .., ']'];
        host = isBracketed ? host[1..^1] : host;
        var kind = Uri.CheckHostName(host);
        // Without brackets "::1:2380" could be an address or an address with a port.
        if (kind == UriHostNameType.Unknown || (kind == UriHostNameType.IPv6) != isBracketed)
        {
            return false;
        }
        address = new PeerAddress(host, port);
        return true;
    }

    /// <summary>The current addresses of the host, in the resolver's order of preference.</summary>
    internal async ValueTask<IPEndPoint[]> ResolveAsync(CancellationToken cancellation)
    {
        if (IPAddress.TryParse(Host, out var literal))
        {
            return [new IPEndPoint(literal, Port)];
        }
        var found = await Dns.GetHostAddressesAsync(Host, cancellation).ConfigureAwait(false);
        var port = Port;
        return [.. found.Where(IsUsable).Select(address => new IPEndPoint(address, port))];
    }

    /// <summary>How this node may call one of the addresses of the host.</summary>
    internal LinkWays WaysTo(IPEndPoint resolved, TlsEndpoint? certificates, PlainLinks plain) =>
        LinkWays.At(IsTls, IPAddress.IsLoopback(resolved.Address), certificates is not null, plain);

    /// <inheritdoc/>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{(Host.Contains(':') ? $"[{Host}]" : Host)}:{Port}");

    private static bool IsUsable(IPAddress address) => address.AddressFamily switch
    {
        AddressFamily.InterNetwork => Socket.OSSupportsIPv4,
        AddressFamily.InterNetworkV6 => Socket.OSSupportsIPv6,
        _ => false,
    };
}
