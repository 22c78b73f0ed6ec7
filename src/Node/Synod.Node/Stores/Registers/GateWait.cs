using Synod.Paxos;

namespace Synod.Node.Stores.Registers;

/// <summary>
/// Lets the first times to live of a new cluster wait for its gate, because they get no date before it. A member that
/// is down can keep the gate closed, so all changes together wait only once. Only the registers' actor uses it.
/// </summary>
internal sealed class GateWait(StoreContext context)
{
    /// <summary>Longer than an election, and shorter than the patience of a Redis command.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(2);

    private Instant _endsAt = Instant.Never;

    /// <summary>The first call that returns true begins the wait.</summary>
    public bool Continues()
    {
        var now = context.Machine.Now;
        if (now >= _endsAt || !context.Keys.Node.IsGateDue)
        {
            return false;
        }
        _endsAt = Instant.Min(_endsAt, now + WaitMax);
        return true;
    }
}
