using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Synod.Node.Settings;

/// <summary>
/// An address: <c>http://host:port</c>, <c>https://host:port</c>, or a socket file for local clients. Peers can also use
/// <c>zmq+tcp://host:port</c> and <c>zmq+ipc://path</c>, which select ZeroMQ.
/// </summary>
/// <param name="Host">An IP address or a host name; empty for a socket file.</param>
/// <param name="Port">The port; 0 for a socket file.</param>
internal sealed record NodeUrl(string Host, int Port)
{
    private const string Example = "http://127.0.0.1:2379";
    private const string HttpScheme = "http://";
    private const string HttpsScheme = "https://";
    private const string SocketFileScheme = "unix://";
    private const string ZeroMqScheme = "zmq+tcp://";
    private const string ZeroMqFileScheme = "zmq+ipc://";

    /// <summary>Whether peers use ZeroMQ at this address.</summary>
    public bool IsZeroMq { get; private init; }

    /// <summary>Whether connections to this address use TLS.</summary>
    public bool IsTls { get; init; }

    /// <summary>The path of the socket file, or null.</summary>
    public string? SocketFile { get; private init; }

    /// <summary>The address as ZeroMQ writes it.</summary>
    internal string ZeroMqEndpoint => (this with { IsZeroMq = true }).ToString()["zmq+".Length..]
        .Replace("//localhost:", "//127.0.0.1:", StringComparison.Ordinal);

    /// <summary>
    /// Whether a node can listen on it: the host is an IP address or <c>localhost</c>, or the path is short enough.
    /// </summary>
    public bool IsBindable =>
        SocketFile is not null ? IsSocketPath(SocketFile) : Host == "localhost" || IPAddress.TryParse(Host, out _);

    /// <summary>
    /// Whether the host means all addresses of this machine. A node can listen on it, but others cannot connect to it.
    /// </summary>
    public bool IsWildcard =>
        IPAddress.TryParse(Host, out var address)
            && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any));

    /// <summary>Reads the URL of a socket file: <c>unix://</c> and a path, which may be relative.</summary>
    public static bool TryParseSocketFile(string text, [NotNullWhen(true)] out NodeUrl? url)
    {
        var isSocketFile = text.StartsWith(SocketFileScheme, StringComparison.Ordinal)
            && text.Length > SocketFileScheme.Length;
        url = isSocketFile ? new NodeUrl("", 0) { SocketFile = text[SocketFileScheme.Length..] } : null;
        return isSocketFile;
    }

    /// <summary>Reads the URL of a peer, which can have a scheme for ZeroMQ.</summary>
    /// <param name="text">The text.</param>
    /// <param name="url">The URL.</param>
    /// <param name="problem">The error. The caller writes the name of the option before it.</param>
    public static bool TryParsePeer(
        string text, [NotNullWhen(true)] out NodeUrl? url, [NotNullWhen(false)] out string? problem)
    {
        ArgumentNullException.ThrowIfNull(text);
        problem = null;
        if (text.StartsWith(ZeroMqFileScheme, StringComparison.Ordinal) && text.Length > ZeroMqFileScheme.Length)
        {
            url = new NodeUrl("", 0) { SocketFile = text[ZeroMqFileScheme.Length..], IsZeroMq = true };
            return true;
        }
        if (!text.StartsWith(ZeroMqScheme, StringComparison.Ordinal))
        {
            return TryParse(text, out url, out problem);
        }
        var isUrl = TryParse(HttpScheme + text[ZeroMqScheme.Length..], out url, out problem);
        url = url is null ? null : url with { IsZeroMq = true };
        problem = problem?.Replace(HttpScheme, ZeroMqScheme, StringComparison.Ordinal);
        return isUrl;
    }

    /// <summary>Reads one URL.</summary>
    /// <param name="text">The text.</param>
    /// <param name="url">The URL.</param>
    /// <param name="problem">The error. The caller writes the name of the option before it.</param>
    public static bool TryParse(
        string text, [NotNullWhen(true)] out NodeUrl? url, [NotNullWhen(false)] out string? problem)
    {
        url = null;
        problem = Problem(text, out var uri);
        if (problem is not null)
        {
            return false;
        }
        url = new NodeUrl(uri!.IdnHost.Trim('[', ']').ToLowerInvariant(), uri.Port)
        {
            IsTls = uri.Scheme == Uri.UriSchemeHttps,
        };
        return true;
    }

    /// <summary>The operating system limits the path of a socket to about 100 bytes.</summary>
    private static bool IsSocketPath(string path)
    {
        try
        {
            _ = new UnixDomainSocketEndPoint(Path.GetFullPath(path));
            return true;
        }
        catch (ArgumentException)
        {
            return false;
        }
    }

    /// <inheritdoc/>
    public override string ToString()
    {
        if (SocketFile is not null)
        {
            return (IsZeroMq ? ZeroMqFileScheme : SocketFileScheme) + SocketFile;
        }
        var scheme = IsZeroMq ? ZeroMqScheme : IsTls ? HttpsScheme : HttpScheme;
        var host = Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]" : Host;
        return string.Create(CultureInfo.InvariantCulture, $"{scheme}{host}:{Port}");
    }

    private static string? Problem(string text, out Uri? uri)
    {
        if (!Uri.TryCreate(text, UriKind.Absolute, out uri) || uri.Host.Length == 0)
        {
            return $"\"{text}\" is not a URL such as {Example}";
        }
        if (uri.Scheme != Uri.UriSchemeHttp && uri.Scheme != Uri.UriSchemeHttps)
        {
            return $"\"{text}\" has the scheme {uri.Scheme}; only http: and https: are supported";
        }
        if (uri.PathAndQuery is not "/" || uri.Fragment.Length > 0 || uri.UserInfo.Length > 0 || text.EndsWith('/'))
        {
            return $"\"{text}\" has more than a host and a port; write it like {Example}";
        }
        return uri.Port <= 0 || !HasPort(text)
            ? $"\"{text}\" has no port; write it like {Example}"
            : null;
    }

    // Uri adds port 80 if there is none. Like etcd, Synod requires an explicit port.
    private static bool HasPort(string text)
    {
        var colon = text.LastIndexOf(':');
        return colon > text.IndexOf(':', StringComparison.Ordinal) && colon > text.LastIndexOf(']') && colon < text.Length - 1;
    }
}
