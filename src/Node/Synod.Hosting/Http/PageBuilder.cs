using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Synod.Hosting.Http;

/// <summary>
/// Builds one page that reads many parts of the node. It works beside the request, so that the request ends in time
/// even if a part blocks, such as a gauge or a file system. Any thread may use it.
/// </summary>
#pragma warning disable CA1001 // The semaphore has no handle, and a blocked build can outlast the host.
internal sealed class PageBuilder(TimeProvider time, ILoggerFactory loggers)
#pragma warning restore CA1001
{
    /// <summary>A machine that is only overloaded can need several seconds, and its pages are useful then.</summary>
    private const int SecondsMax = 30;

    private readonly ILogger _log = loggers.CreateLogger("Synod.Hosting");

    /// <summary>One build runs at a time. Otherwise each request would block a further thread of the pool.</summary>
    private readonly SemaphoreSlim _turn = new(1);
    private volatile bool _isLate;

    /// <summary>Builds the content, or answers the request with the status 503.</summary>
    /// <param name="http">The request. The two functions must not use it, because they can outlast it.</param>
    /// <param name="prepare">Runs before the build, for all requests side by side.</param>
    /// <param name="build">Returns the content.</param>
    /// <returns>Null if the request has its answer.</returns>
    public async Task<byte[]?> BuildOrRefuseAsync(HttpContext http, Func<Task> prepare, Func<byte[]> build)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(SecondsMax), time);
        var late = deadline.Token;
        try
        {
            var content = await Task.Run(() => BuildAsync(prepare, build, late), late).WaitAsync(late)
                .ConfigureAwait(false);
            _isLate = false;
            return content;
        }
        catch (OperationCanceledException) when (late.IsCancellationRequested)
        {
            await RefuseAsync(http).ConfigureAwait(false);
            return null;
        }
    }

    private async Task<byte[]> BuildAsync(Func<Task> prepare, Func<byte[]> build, CancellationToken late)
    {
        await prepare().WaitAsync(late).ConfigureAwait(false);
        await _turn.WaitAsync(late).ConfigureAwait(false);
        try
        {
            return build();
        }
        finally
        {
            _turn.Release();
        }
    }

    private Task RefuseAsync(HttpContext http)
    {
        if (!_isLate)
        {
            _isLate = true;
            _log.PageIsLate(http.Request.Path.Value, SecondsMax);
        }
        return PlainPage.Write(
            http, StatusCodes.Status503ServiceUnavailable, PlainPage.Text,
            "The node could not build this page in time. Check its disk and its load.\n");
    }
}
