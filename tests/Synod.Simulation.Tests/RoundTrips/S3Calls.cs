using System.Text;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.S3.Operations;
using Synod.Api.S3.Protocol;
using Synod.Engine.Lifecycle;
using Synod.Engine.Requests;
using Synod.KeyValue.Access;
using Synod.Simulation.WholeNodes;

namespace Synod.Simulation.Tests.RoundTrips;

#pragma warning disable CA2007 // The calls run in simulated time.

/// <summary>The operations of the S3 API on a simulated node.</summary>
internal sealed class S3Calls(NodeMachine member)
{
    private static readonly ConcurrencyLimiter Unlimited = new(new() { PermitLimit = int.MaxValue });

    /// <summary>Returns the body of the answer, or the code of the error.</summary>
    public async Task<string> SendAsync(string method, string target, string body = "")
    {
        using var content = new MemoryStream(Encoding.UTF8.GetBytes(body));
        using var answer = new MemoryStream();
        var http = new DefaultHttpContext
        {
            Request = { Method = method, Body = content, ContentLength = content.Length },
            Response = { Body = answer },
        };
        http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget = target;
        using var call = new S3Call(
            http, member.Process!.Find(StoreName.Objects)!.Blobs!, new(), Unlimited, new(), TimeProvider.System,
            NullLogger.Instance);
        call.Rights = AccessState.Initial.RightsOf(Caller.Anonymous);
        try
        {
            await Router.RunAsync(call);
            return Encoding.UTF8.GetString(answer.ToArray());
        }
        catch (Exception e) when (S3Exception.From(e) is { } error)
        {
            return error.Code;
        }
    }
}
