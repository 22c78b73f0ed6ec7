using Synod.Api.S3.Protocol;
using Synod.Engine.Lifecycle;
using Synod.Hosting;

namespace Synod.Api.S3;

/// <summary>The health pages at the addresses that MinIO's tools and the usual settings of proxies expect.</summary>
internal static class HealthPages
{
    private const string Root = "/minio/health/";

    /// <summary>A signed request means the object with such a name.</summary>
    public static bool AreAsked(S3Call call) => call.Method is "GET" or "HEAD" && !call.IsSigned
        && call.Target.Path is Root + "live" or Root + "ready" or Root + "cluster" or Root + "cluster/read";

    public static async Task ServeAsync(S3Call call, HostedNode node)
    {
        call.Answer.CacheControl = "no-store";
        if (call.Target.Path == Root + "live")
        {
            call.Http.Response.StatusCode = node.OwnState.Phase == NodePhase.Stopped ? 503 : 200;
            return;
        }
        var state = await node.CheckOwnStateAsync();
        if (state.Phase != NodePhase.Ready)
        {
            throw S3Exception.Unavailable($"This node is {state.PhaseText}.");
        }
        await call.Catalog.ReadBucketAsync(""); // Fails without a quorum.
        call.Http.Response.StatusCode = 200;
        if (call.Target["maintenance"] == "true")
        {
            // The caller asks whether it may stop this node.
            var proved = await node.ProveAsync();
            call.Http.Response.StatusCode = proved.FailuresTolerated == 0 ? 412 : 200;
        }
    }
}
