using System.Net;

namespace Synod.Hosting.Http;

/// <summary>
/// A hostile site can point its own DNS name to the address of a node. The browser then treats the node as a part of
/// that site, and lets its scripts use it. Only the host name of the request shows this.
/// </summary>
internal static class DnsRebinding
{
    /// <summary>Whether a page with this host cannot belong to such a site.</summary>
    /// <param name="host">The host, without a port.</param>
    /// <param name="isTls">Whether the browser has checked a certificate for the host.</param>
    public static bool IsImpossible(string host, bool isTls) =>
        isTls || IPAddress.TryParse(host, out _)
        || string.Equals(host, "localhost", StringComparison.OrdinalIgnoreCase);
}
