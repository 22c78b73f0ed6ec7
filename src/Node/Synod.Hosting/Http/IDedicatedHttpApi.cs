using Microsoft.AspNetCore.Http;

namespace Synod.Hosting.Http;

/// <summary>
/// An HTTP API with addresses of its own, on which it serves every path. Its connections count towards the limit of the
/// <see cref="HttpHost"/>.
/// </summary>
internal interface IDedicatedHttpApi : IDisposable
{
    /// <summary>Where to listen, as in <see cref="HttpHostOptions.ListenUrls"/>.</summary>
    IReadOnlyList<string> ListenUrls { get; }

    /// <summary>Whether its TLS addresses ask for no certificate. The API must then refuse anonymous clients.</summary>
    bool WaivesCertificates { get; }

    /// <summary>Serves a request.</summary>
    Task ServeAsync(HttpContext http);
}
