using Microsoft.AspNetCore.Http;

namespace Synod.Api.Etcd.Hosting;

/// <summary>
/// Ends a call at its <c>grpc-timeout</c>. The status can wait behind answers that the client does not read, so a call
/// that still runs some time later is aborted.
/// </summary>
internal sealed class CallDeadline : IAsyncDisposable
{
    private readonly CancellationTokenSource _passed = new();
    private readonly HttpContext _http;
    private readonly ITimer _timer;

    public CallDeadline(HttpContext http, TimeSpan timeout, TimeSpan abortAfter, TimeProvider time)
    {
        _http = http;
        _timer = time.CreateTimer(static self => ((CallDeadline)self!).Tick(), this, timeout, abortAfter);
    }

    /// <summary>Cancelled at the deadline.</summary>
    public CancellationToken Token => _passed.Token;

    /// <summary>Waits for a running tick, because Kestrel uses the context again for the next call.</summary>
    public async ValueTask DisposeAsync()
    {
        await _timer.DisposeAsync().ConfigureAwait(false);
        _passed.Dispose();
    }

    private void Tick()
    {
        if (_passed.IsCancellationRequested)
        {
            _http.Abort();
        }
        else
        {
            _passed.Cancel();
        }
    }
}
