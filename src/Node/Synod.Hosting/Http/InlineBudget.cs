using Synod.Contracts;

namespace Synod.Hosting.Http;

/// <summary>
/// Limits the time in which one shared thread parses requests of clients. Each request is short, but thousands of
/// connections can have one at once, and the packets of peers wait behind them.
/// </summary>
internal sealed class InlineBudget
{
    private TimeSpan _periodEnd;
    private TimeSpan _used;

    /// <summary>While it is false, the caller need not read its clock.</summary>
    public bool MayBeSpent => _used >= ThreadPolicy.ParsingMax;

    public bool IsSpent(TimeSpan now) => MayBeSpent && now < _periodEnd;

    public void Add(TimeSpan began, TimeSpan ended)
    {
        if (began >= _periodEnd)
        {
            (_periodEnd, _used) = (began + ThreadPolicy.ParsingPeriod, TimeSpan.Zero);
        }
        _used += ended - began;
        if (_used >= ThreadPolicy.ParsingMax)
        {
            // The other sockets get this time, however late it is.
            _periodEnd = ended + (ThreadPolicy.ParsingPeriod - ThreadPolicy.ParsingMax);
        }
    }
}
