using Synod.Engine.Core;
using Synod.Paxos;
using Synod.Registers.Core;

namespace Synod.Node.Stores.Registers;

/// <summary>
/// Notices that requests wait for the processor. The core of the registers never waits for a disk or a peer, so only
/// computing makes its turns long.
/// </summary>
internal sealed class BusyWatch
{
    public static readonly TimeSpan BusyAfter = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan RepeatEvery = TimeSpan.FromMinutes(1);

    /// <summary>How long one long turn has followed another. One pause of the process is no reason to report.</summary>
    private readonly WaitGauge _longTurns = new(stepMax: BusyAfter / 2);

    /// <summary>It is at most <see cref="RepeatEvery"/> ahead of the last turn.</summary>
    private Instant _reportFrom;

    /// <summary>It is not after the end of the last turn.</summary>
    private Instant _longTurnEnded;

    /// <summary>Takes the times of a turn. Returns whether the operator must be told now.</summary>
    public bool Take(Instant began, Instant ended)
    {
        Check.That(_reportFrom <= ended + RepeatEvery && _longTurnEnded <= ended);
        // The rounds of one key have short turns between them, which take the answers.
        _longTurns.SampleCondition(ended, began - _longTurnEnded < TurnSlice.Length);
        if (ended - began >= TurnSlice.Length)
        {
            _longTurnEnded = ended;
        }
        if (_longTurns.Wait < BusyAfter || ended < _reportFrom)
        {
            return false;
        }
        _reportFrom = ended + RepeatEvery;
        return true;
    }
}
