using Microsoft.Extensions.Logging;
using Synod.Node.Limits;
using Synod.Registers;

namespace Synod.Node.Stores.Registers;

/// <summary>The memory of one set of registers.</summary>
internal sealed class RegisterShares
{
    /// <summary>After a warning, this part must become free before the next one.</summary>
    private const int SlackDivisor = 16;

    private const int RequestsDivisor = 32;
    private const long RequestBytesMin = 8 << 20;

    private readonly string _part;
    private readonly MemoryShare _data;
    private bool _hasWarned;

    public RegisterShares(string part, MemoryShare data, RegisterOptions options, NodeLimits limits)
    {
        (_part, _data) = (part, data);
        var requests = Math.Min(
            options.RequestBytesMax, Math.Max(limits.Queues.MemoryBytes / RequestsDivisor, RequestBytesMin));
        RequestBytesMax = limits.Ledger.Reserve(part, "queues", requests, requests);
    }

    public long RequestBytesMax { get; }

    /// <summary>Passes the present limit to the registers. Call it between the turns of their core.</summary>
    public void Apply(RegisterNode node, ILogger log)
    {
        if (_data.Used is null)
        {
            Measure(node);
        }
        node.BytesMax = _data.BytesMax;
        var (used, limit) = (node.CountedBytes, node.BytesMaxOfCluster);
        if (used >= limit && !_hasWarned)
        {
            log.StoreIsFull(_part, used, limit, node.BytesMax);
        }
        _hasWarned = used >= (_hasWarned ? limit - (limit / SlackDivisor) : limit);
    }

    private void Measure(RegisterNode node) => _data.Used = () => node.CountedBytes;
}
