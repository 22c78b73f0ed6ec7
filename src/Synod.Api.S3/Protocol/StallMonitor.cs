using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Synod.Api.S3.Protocol;

/// <summary>
/// Disconnects a stalled client that holds memory (decision 0034). It sends no error, because the request may have
/// changed something. Only time spent waiting for the client counts, so a slow disk disconnects no client.
/// </summary>
internal sealed class StallMonitor : IDisposable
{
    /// <summary>The longest stall while other requests need the memory.</summary>
    public const int BlockingSecondsMax = 10;

    /// <summary>Above the idle timeout, so that an idle upload still gets its error.</summary>
    public const int StalledSecondsMax = 70;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Func<bool> _isBlockingOthers;
    private readonly ITimer _timer;
    private readonly ILogger _log;
    private HttpContext? _http;
    private volatile bool _isWaiting;
    private int _stalledSeconds;

    public StallMonitor(HttpContext http, Func<bool> isBlockingOthers, TimeProvider time, ILogger log)
    {
        (_http, _isBlockingOthers, _log) = (http, isBlockingOthers, log);
        _timer = time.CreateTimer(_ => Check(), null, Second, Second);
    }

    public void BeginWait() => _isWaiting = true;

    public void EndWait(bool hasProgressed)
    {
        _isWaiting = false;
        if (hasProgressed)
        {
            Volatile.Write(ref _stalledSeconds, 0);
        }
    }

    public void Dispose()
    {
        _timer.Dispose();
        lock (_gate)
        {
            _http = null; // A late check must not abort the next request, which reuses the context.
        }
    }

    private void Check()
    {
        lock (_gate)
        {
            if (_http is not { } http)
            {
                return;
            }
            var seconds = _isWaiting ? Interlocked.Increment(ref _stalledSeconds) : 0;
            if (seconds >= StalledSecondsMax || (seconds >= BlockingSecondsMax && _isBlockingOthers()))
            {
                _http = null;
                _log.ClientEvicted(http.Connection.RemoteIpAddress, seconds);
                http.Abort();
            }
        }
    }
}
