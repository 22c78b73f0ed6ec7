using Synod.Engine.Core;
using Synod.Node.Stores;
using Synod.Paxos;

namespace Synod.Node.Proofs;

/// <summary>Decides from samples when the ordinary traffic of one store no longer proves its way.</summary>
/// <param name="stepMax">See <see cref="WaitGauge"/>.</param>
internal sealed class WaitingWrites(TimeSpan stepMax)
{
    /// <summary>Requests that come within this time belong to one burst.</summary>
    private static readonly TimeSpan BurstTime = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan WaitMax = TimeSpan.FromMilliseconds(1500);

    private readonly WaitGauge _gauge = new(stepMax);
    private ulong _burstEnd;
    private bool _hasQueue;

    public bool AreLate => _gauge.Wait >= WaitMax;

    public void Take(Instant now, StoreWork work)
    {
        var requests = work.Requests;
        _gauge.Sample(now, requests.Ended, requests.Asked);
        if (_gauge.Wait < BurstTime)
        {
            _burstEnd = requests.Asked;
        }
        // Requests that wait longer than their length explains are behind other traffic, or would time out.
        var explained = BurstTime * work.RequestBytes / LaneProbe.LongBytes;
        _hasQueue = requests.Asked > _burstEnd || _gauge.Wait > explained;
    }

    /// <summary>
    /// One burst may take half a second for each 16 KiB on a narrow line, unless later requests wait behind it.
    /// </summary>
    /// <param name="progress">The longest <see cref="LinkDelay.Progress"/> of the data lanes.</param>
    public bool IsExplainedBy(TimeSpan progress) => !_hasQueue && progress >= BurstTime;
}
