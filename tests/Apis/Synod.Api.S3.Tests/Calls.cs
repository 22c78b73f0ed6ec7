using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.S3.Protocol;
using Synod.Blobs;
using Synod.Hosting.Limits;

namespace Synod.Api.S3.Tests;

internal static class Calls
{
    private static readonly ConcurrencyLimiter Unlimited = new(new() { PermitLimit = int.MaxValue });

    public static S3Call Of(
        string method, string target, TimeProvider? time = null, BlobNode? store = null, RateLimiter? batches = null,
        RateLimiter? transfers = null, ByteBudget? answers = null, ILogger? log = null)
    {
        var http = new DefaultHttpContext { Request = { Method = method } };
        http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget = target;
        return new S3Call(
            http, store!, transfers!, batches ?? Unlimited, answers ?? new(long.MaxValue), new(),
            time ?? new ManualTime(), log ?? NullLogger.Instance);
    }
}
