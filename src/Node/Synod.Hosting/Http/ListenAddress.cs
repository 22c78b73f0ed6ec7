using System.Net;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Synod.Transport;

namespace Synod.Hosting.Http;

/// <summary>An address of a server. Kestrel knows neither its scheme nor whether it has TLS.</summary>
internal sealed record ListenAddress(ListenOptions Listen, string Scheme, bool IsTls)
{
    /// <summary>A wildcard is shown as it was given, although its socket can have the other family.</summary>
    private readonly IPAddress? _wildcard =
        Listen.IPEndPoint?.Address is { } given && AddressFamilies.IsWildcard(given) ? given : null;

    /// <summary>The URL. After the start of the server, port 0 is replaced by the selected port.</summary>
    public string Url => Listen.SocketPath is { } path
        ? "unix://" + path
        : $"{Scheme}{(IsTls ? "s" : "")}://{HostAndPort}";

    private string HostAndPort => _wildcard is null
        ? Listen.ToString()!.Split("://", 2)[^1]
        : new IPEndPoint(_wildcard, Listen.IPEndPoint!.Port).ToString();
}
