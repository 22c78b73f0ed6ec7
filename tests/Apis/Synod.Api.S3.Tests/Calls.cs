using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Api.S3.Protocol;
using Synod.Api.S3.Transfers;
using Synod.Blobs;

namespace Synod.Api.S3.Tests;

internal static class Calls
{
    private static readonly ConcurrencyLimiter Unlimited = new(new() { PermitLimit = int.MaxValue });

    public static S3Call Of(
        string method, string target, TimeProvider? time = null, BlobNode? store = null, RateLimiter? batches = null,
        TransferMemory? memory = null, ILogger? log = null)
    {
        var http = new DefaultHttpContext { Request = { Method = method } };
        http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget = target;
        return new S3Call(
            http, store!, memory ?? new(), batches ?? Unlimited, new(), time ?? new ManualTime(),
            log ?? NullLogger.Instance);
    }
}
