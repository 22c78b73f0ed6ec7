using System.CommandLine.Parsing;
using System.Net;
using System.Net.Sockets;

namespace Synod.Server.CommandLine;

/// <summary>Reads the addresses of <c>--endpoints</c> for protocols without HTTP.</summary>
internal static class EndpointText
{
    private const string UnixPrefix = "unix://";

    /// <summary>The default of an option for endpoints. The help prints it, so it is masked.</summary>
    public static string OfVariable(string name, string otherwise) =>
        UrlSecrets.MaskEndpoints(Environment.GetEnvironmentVariable(name) ?? otherwise);

    /// <summary>Like <see cref="OfVariable"/>, with the <see cref="Profile"/>.</summary>
    public static string DefaultOf(ArgumentResult result, string variable, string otherwise)
    {
        if (result.Parent is null)
        {
            return OfVariable(variable, otherwise); // The help asks, without a command line.
        }
        try
        {
            return UrlSecrets.MaskEndpoints(Profile.Find(result, variable) ?? otherwise);
        }
        catch (UserErrorException e)
        {
            result.AddError(e.Message);
            return otherwise;
        }
    }

    /// <summary>Whether an address has the scheme with an s at its end.</summary>
    public static bool IsTls(string endpoint, string scheme) =>
        endpoint.StartsWith(scheme + "s://", StringComparison.Ordinal);

    /// <summary>Reads an address: <c>host:port</c>, with or without a scheme, or <c>unix:///path</c>.</summary>
    /// <param name="endpoint">The text.</param>
    /// <param name="scheme">The scheme that the text may have.</param>
    /// <param name="portDefault">The port if the text has none.</param>
    /// <exception cref="UserErrorException">The text is no address.</exception>
    public static EndPoint Parse(string endpoint, string scheme, int portDefault)
    {
        if (endpoint.StartsWith(UnixPrefix, StringComparison.Ordinal))
        {
            return new UnixDomainSocketEndPoint(endpoint[UnixPrefix.Length..]);
        }
        var prefix = scheme + (IsTls(endpoint, scheme) ? "s://" : "://");
        var text = endpoint.StartsWith(prefix, StringComparison.Ordinal) ? endpoint : prefix + endpoint;
        var isValid = Uri.TryCreate(text, UriKind.Absolute, out var address)
            && address.Host.Length > 0 && address.PathAndQuery.Length <= 1;
        if (!isValid)
        {
            throw new UserErrorException(
                $"--endpoints: \"{endpoint}\" is not an address; write host:port", SynodCommandLine.ExitCodeUsage);
        }
        return new DnsEndPoint(address!.Host, address.Port > 0 ? address.Port : portDefault);
    }
}
