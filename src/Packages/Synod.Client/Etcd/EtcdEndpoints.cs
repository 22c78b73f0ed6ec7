namespace Synod.Client.Etcd;

/// <summary>Parses endpoints in the notation of etcd's clients.</summary>
internal static class EtcdEndpoints
{
    /// <summary>Parses a comma-separated list of <c>host:port</c> or <c>http://host:port</c>.</summary>
    /// <exception cref="FormatException">An endpoint is invalid. The message names it, in one line.</exception>
    public static IReadOnlyList<Uri> Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var endpoints = new List<Uri>();
        foreach (var part in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            var address = part.Contains("://", StringComparison.Ordinal) ? part : "http://" + part;
            if (!Uri.TryCreate(address, UriKind.Absolute, out var endpoint) || endpoint.Host.Length == 0)
            {
                throw new FormatException($"'{part}' is not an endpoint; write host:port or http://host:port");
            }
            if (endpoint.Scheme != Uri.UriSchemeHttp && endpoint.Scheme != Uri.UriSchemeHttps)
            {
                throw new FormatException($"'{part}': only http and https endpoints are supported");
            }
            endpoints.Add(endpoint);
        }
        return endpoints.Count > 0 ? endpoints : throw new FormatException("no endpoint given");
    }
}
