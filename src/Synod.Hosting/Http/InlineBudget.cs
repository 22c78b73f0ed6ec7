namespace Synod.Hosting.Http;

/// <summary>
/// Limits the time in which one shared thread parses requests of clients. Each request is short, but thousands of
/// connections can have one at once, and the packets of peers wait behind them.
/// </summary>
internal sealed class InlineBudget
{
    public static readonly TimeSpan Period = TimeSpan.FromMilliseconds(40);
    public static readonly TimeSpan UsedMax = Period / 2;

    private TimeSpan _periodEnd;
    private TimeSpan _used;

    public bool IsSpent(TimeSpan now) => _used >= UsedMax && now < _periodEnd;

    public void Add(TimeSpan began, TimeSpan ended)
    {
        if (began >= _periodEnd)
        {
            (_periodEnd, _used) = (began + Period, TimeSpan.Zero);
        }
        _used += ended - began;
        if (_used >= UsedMax)
        {
            _periodEnd = ended + (Period - UsedMax); // The other sockets get this time, however late it is.
        }
    }
}
