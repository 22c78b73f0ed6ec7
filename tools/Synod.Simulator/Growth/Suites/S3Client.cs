using System.Text;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Mono.Cecil;
using Synod.Api.S3.Operations;
using Synod.Api.S3.Protocol;
using Synod.Engine.Lifecycle;
using Synod.Engine.Requests;
using Synod.KeyValue.Access;

namespace Synod.Simulator.Growth.Suites;

/// <summary>Gives requests such as <c>GET /bucket?acl</c> to the router of the S3 API.</summary>
internal sealed class S3Client(MeteredCluster cluster)
{
    private static readonly ConcurrencyLimiter Unlimited = new(new() { PermitLimit = int.MaxValue });

    public async Task<(string Body, IHeaderDictionary Headers)> SendAsync(
        string request, string body = "", params (string Name, string Value)[] headers)
    {
        using var content = new MemoryStream(Encoding.UTF8.GetBytes(body));
        using var answer = new MemoryStream();
        var (method, target) = RequestTarget.Split(request, ' ');
        var http = new DefaultHttpContext
        {
            Request = { Method = method, Body = content, ContentLength = content.Length },
            Response = { Body = answer },
        };
        Array.ForEach(headers, header => http.Request.Headers[header.Name] = header.Value);
        http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget = target;
        using var call = new S3Call(
            http, cluster.Entry.Find(StoreName.Objects)!.Blobs!, new(), Unlimited, new(), cluster.Time,
            NullLogger.Instance);
        call.Rights = AccessState.Initial.RightsOf(Caller.Anonymous);
        await Router.RunAsync(call);
        return (Encoding.UTF8.GetString(answer.ToArray()), http.Response.Headers);
    }

    /// <summary>The router is a switch and has no list. So this method tries each word in the router's code.</summary>
    public async Task<IEnumerable<string>> FindOperationsAsync()
    {
        using var module = ModuleDefinition.ReadModule(CountingProduct.PathOf(typeof(Router).Assembly.GetName()));
        var words = module.GetType(typeof(Router).FullName).Methods
            .SelectMany(static method => method.Body.Instructions).Select(static each => each.Operand).OfType<string>()
            .Where(static word => word.Length > 0 && word.All(static c => char.IsAsciiLetter(c) || c == '-'))
            .Except(["prefix"]) // It is a parameter of listings.
            .ToList();
        string[] paths = ["/bucket", "/bucket/key"];
        var requests =
            from method in words.Where(static word => word.All(char.IsUpper))
            from path in paths
            from query in words.Where(static word => char.IsLower(word[0])).Select(static w => $"?{w}").Append("")
            select $"{method} {path}{query}";
        var found = new List<string>();
        foreach (var request in requests)
        {
            if (await IsImplementedAsync(request))
            {
                found.Add(request);
            }
        }
        return found;
    }

    private async Task<bool> IsImplementedAsync(string request)
    {
        try
        {
            await SendAsync(request);
            return true;
        }
        catch (Exception e) when (S3Exception.From(e) is { } error)
        {
            return error.Status != StatusCodes.Status501NotImplemented;
        }
    }
}
