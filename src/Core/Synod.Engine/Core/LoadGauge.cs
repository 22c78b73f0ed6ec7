using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Engine.Core;

/// <summary>
/// Predicts from the recent turns of the core whether the next one is short. See docs/internals/threads.md.
/// </summary>
internal sealed class LoadGauge
{
    private Instant _lightFrom;
    private long _sentBytes;

    public bool IsLight(Instant now) => now >= _lightFrom;

    /// <summary>Notes a turn.</summary>
    /// <param name="now">The instant of the turn.</param>
    /// <param name="items">Its records, decrees and waiting requests.</param>
    /// <param name="sentBytes">The bytes of all packets since the start of the node.</param>
    public void Add(Instant now, int items, long sentBytes)
    {
        var pause = sentBytes - _sentBytes > ThreadPolicy.TurnSentBytesMax ? ThreadPolicy.PauseAfterManyBytes
            : items > ThreadPolicy.TurnItemsMax ? ThreadPolicy.PauseAfterManyItems
            : TimeSpan.Zero;
        _sentBytes = sentBytes;
        if (now + pause > _lightFrom)
        {
            _lightFrom = now + pause;
        }
    }
}
