using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Synod.Hosting.Http;

/// <summary>An address of a server. Kestrel knows neither its scheme nor whether it has TLS.</summary>
internal sealed record ListenAddress(ListenOptions Listen, string Scheme, bool IsTls)
{
    /// <summary>The URL. After the start of the server, port 0 is replaced by the selected port.</summary>
    public string Url => Listen.SocketPath is { } path
        ? "unix://" + path
        : $"{Scheme}{(IsTls ? "s" : "")}://{Listen.ToString()!.Split("://", 2)[^1]}";
}
