using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Synod.Hosting.Http;

namespace Synod.Api.S3;

/// <summary>
/// Offers one operation of S3 on the client port, because the port for S3 may ask for no certificate. The operation
/// sees its usual method and target, so its rules and audit lines are the same on both ports.
/// </summary>
/// <param name="method">The method of the operation.</param>
/// <param name="target">Gives its target.</param>
/// <param name="serve">Logs the caller in, and runs only that operation.</param>
internal sealed class AdministrationPage(string method, Func<HttpRequest, string> target, RequestDelegate serve)
    : PlainPage
{
    internal override bool IsAction => true;

    public static string TargetOfKeys(HttpRequest request) =>
        "/?access-keys&" + request.QueryString.Value?.TrimStart('?');

    public static string TargetOfBucket(HttpRequest request) =>
        "/" + Uri.EscapeDataString(request.Query["name"].ToString());

    public override Task ServeAsync(HttpContext http)
    {
        var request = http.Features.GetRequiredFeature<IHttpRequestFeature>();
        request.RawTarget = target(http.Request);
        request.Method = method;
        return serve(http);
    }
}
