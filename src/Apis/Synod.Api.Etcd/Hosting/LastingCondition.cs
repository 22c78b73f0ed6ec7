using Synod.Hosting.Http;

namespace Synod.Api.Etcd.Hosting;

/// <summary>Cancels a token when a condition has held for a while, and has a new token once it has ended.</summary>
internal sealed class LastingCondition : IDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly Func<bool> _holds;
    private readonly TimeSpan _grace;
    private readonly TimeProvider _time;
    private readonly ITimer? _timer;
    private CancellationTokenSource _source = new();
    private long? _since;

    public LastingCondition(Func<bool> holds, TimeSpan grace, HttpHost host)
    {
        _holds = holds;
        _grace = grace;
        _time = host.Time;
        if (host.RepeatShort is { } repeat)
        {
            repeat(CheckInterval, Check);
        }
        else
        {
            _timer = _time.CreateTimer(_ => Check(), null, CheckInterval, CheckInterval);
        }
    }

    public CancellationToken Token
    {
        get
        {
            lock (_gate)
            {
                // The timer may not have noticed the end yet.
                if (!_holds())
                {
                    Renew();
                }
                return _source.Token;
            }
        }
    }

    public void Dispose() => _timer?.Dispose();

    private void Check()
    {
        lock (_gate)
        {
            if (!_holds())
            {
                Renew();
            }
            else if (_time.GetElapsedTime(_since ??= _time.GetTimestamp()) >= _grace)
            {
                _ = _source.CancelAsync(); // The calls end on other threads.
            }
        }
    }

    private void Renew()
    {
        _since = null;
        if (_source.IsCancellationRequested)
        {
            // The old source is not disposed, because calls that are ending still use its token. It has no timer that
            // would need disposal.
            _source = new CancellationTokenSource();
        }
    }
}
